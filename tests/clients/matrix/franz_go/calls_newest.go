//go:build newest

// The calls that the kadm of go1.19.mod does not have.
package main

import (
	"encoding/base64"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func (a asked) topicID() kadm.TopicID {
	return kadm.TopicID(must(base64.RawURLEncoding.DecodeString(a.ID)))
}

func resources(kind kadm.ConfigResourceType) any {
	told := must(adm.ListConfigResources(ctx, kind))
	return each(must(told.Resources, told.Err), func(resource kadm.ConfigResource) any { return resource.Name })
}

func init() {
	newProtocol = kgo.ServerSideBalancer()
	calls["describe_new_group"] = func(a asked) any {
		told := must(adm.DescribeConsumerGroups(ctx, a.Group))[a.Group]
		return []any{told.State, told.AssignorName, each(must(told.Members, told.Err), func(m kadm.ConsumerGroupMember) any {
			return []any{m.MemberID, m.ClientID, m.Assignment.Sorted()[0].Partitions}
		})}
	}
	calls["list_new_groups"] = func(asked) any { return must(adm.ListGroupsByType(ctx, []string{"consumer"})).Groups() }
	calls["update_features"] = func(a asked) any {
		return done(must(adm.UpdateFeatures(ctx, false, kadm.FeatureUpdate{Feature: a.Name, MaxVersionLevel: a.Level, UpgradeType: 1})).Error())
	}
	calls["list_config_resources"] = func(a asked) any { return resources(kadm.ConfigResourceType(a.Kind)) }
	calls["list_client_metrics"] = func(asked) any { return resources(kadm.ConfigResourceClientMetrics) }
	calls["find_largest_timestamp"] = func(a asked) any { return offsetOf(a, adm.ListMaxTimestampOffsets) }
	calls["list_tiered_offsets"] = func(a asked) any {
		if a.Time == -4 {
			return offsetOf(a, adm.ListLocalLogStartOffsets)
		}
		return offsetOf(a, adm.ListLatestRemoteOffsets)
	}
	calls["list_groups:by type"] = func(asked) any { return must(adm.ListGroupsByType(ctx, []string{"classic"})).Groups() }
	calls["list_group_offsets:by id"] = func(a asked) any { return must(adm.FetchOffsetsByID(ctx, a.Group))[a.topicID()][0].At }
	calls["set_group_offsets:by id"] = func(a asked) any {
		return done(adm.CommitAllOffsetsByID(ctx, a.Group, kadm.OffsetsByID{a.topicID(): a.offsets()[a.Topic]}))
	}
}
