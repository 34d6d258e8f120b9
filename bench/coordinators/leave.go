// The time from a member's decision to leave until other members own all its partitions (KIP-848).
//
// A member has a connection of its own and sends only heartbeats: when the coordinator asks for them,
// and at once to acknowledge an assignment. A run fails if a partition ever has two owners. Members
// learn of a change by their next heartbeat, so the rate of heartbeats at rest is reported, too.
package main

import (
	"context"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	rebalanceTimeoutMs = 300_000
	leavingEpoch       = -1
	lookEvery          = 20 * time.Millisecond // no measured time depends on it
)

type member struct {
	id    string
	leave chan struct{}
	epoch int32
	owned []int32
}

type group struct {
	name       string
	partitions int
	lock       sync.Mutex // for the rest, and for the members' epochs and partitions
	members    []*member
	owners     map[int32]*member
	changed    time.Time // when a partition last got an owner
}

func (g *group) note(m *member, epoch int32, owned []int32) {
	g.lock.Lock()
	defer g.lock.Unlock()
	for _, partition := range m.owned {
		delete(g.owners, partition)
	}
	for _, partition := range owned {
		if other := g.owners[partition]; other != nil {
			log.Fatalf("%s: partition %d went to %s while %s had it", g.name, partition, m.id, other.id)
		}
		g.owners[partition] = m
		if !slices.Contains(m.owned, partition) {
			g.changed = time.Now()
		}
	}
	m.epoch, m.owned = epoch, owned
}

// Waits until the members own all partitions and have one epoch; returns when the last one was assigned.
func (g *group) awaitStable(ctx context.Context) time.Time {
	for ; ; time.Sleep(lookEvery) {
		check(ctx.Err(), "waiting for "+g.name+" to become stable")
		g.lock.Lock()
		owned, alike, changed := 0, true, g.changed
		for _, m := range g.members {
			owned += len(m.owned)
			alike = alike && len(m.owned) > 0 && m.epoch == g.members[0].epoch
		}
		g.lock.Unlock()
		if alike && owned == g.partitions {
			return changed
		}
	}
}

func (g *group) heartbeatOf(m *member) kmsg.ConsumerGroupHeartbeatRequest {
	request := kmsg.NewConsumerGroupHeartbeatRequest()
	request.Group, request.MemberID, request.MemberEpoch = g.name, m.id, m.epoch
	return request
}

// Takes over what the answer says, and returns the next heartbeat with the time until it is due.
func (g *group) follow(m *member, answer *kmsg.ConsumerGroupHeartbeatResponse) (kmsg.ConsumerGroupHeartbeatRequest, time.Duration) {
	before, owned := m.owned, m.owned
	var topics []kmsg.ConsumerGroupHeartbeatRequestTopic
	if answer.Assignment != nil {
		owned, topics = nil, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		for _, topic := range answer.Assignment.Topics {
			owned = slices.Sorted(slices.Values(topic.Partitions))
			topics = append(topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: topic.TopicID, Partitions: owned})
		}
	}
	g.note(m, answer.MemberEpoch, owned)
	request := g.heartbeatOf(m)
	request.Topics = topics
	if !slices.Equal(before, owned) {
		return request, 0
	}
	return request, time.Duration(answer.HeartbeatIntervalMillis) * time.Millisecond
}

func (g *group) runMember(ctx context.Context, o options, m *member, heartbeats *atomic.Int64) {
	client := o.newClient()
	defer client.Close()
	request := g.heartbeatOf(m)
	request.RebalanceTimeoutMillis = rebalanceTimeoutMs
	request.SubscribedTopicNames = []string{o.topic}
	request.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for {
		answer, err := request.RequestWith(ctx, client)
		if err == nil {
			err = kerr.ErrorForCode(answer.ErrorCode)
		}
		if kerr.IsRetriable(err) {
			time.Sleep(100 * time.Millisecond)
			continue
		}
		if m.epoch == leavingEpoch && (err == nil || err == kerr.UnknownMemberID) {
			return
		}
		check(err, "a heartbeat to "+g.name)
		heartbeats.Add(1)
		var pause time.Duration
		request, pause = g.follow(m, answer)
		select {
		case <-time.After(pause):
		case <-m.leave:
			g.note(m, leavingEpoch, nil)
			request = g.heartbeatOf(m)
		}
	}
}

// Returns milliseconds. The group is at rest before, and the leave falls anywhere between two heartbeats.
func (g *group) timeOneLeave(ctx context.Context, o options, chance *rand.Rand) float64 {
	time.Sleep(time.Second + time.Duration(chance.Int64N(int64(o.heartbeat))))
	begin := time.Now()
	g.lock.Lock()
	close(g.members[0].leave)
	g.members = g.members[1:]
	g.lock.Unlock()
	return g.awaitStable(ctx).Sub(begin).Seconds() * 1000
}

func meanAndStandardError(samples []float64) (mean, standardError float64) {
	count, squares := float64(len(samples)), 0.0
	for _, sample := range samples {
		mean += sample / count
	}
	for _, sample := range samples {
		squares += (sample - mean) * (sample - mean)
	}
	return mean, math.Sqrt(squares / max(count-1, 1) / count)
}

func runLeaves(ctx context.Context, o options) figures {
	var heartbeats atomic.Int64
	var members, timers sync.WaitGroup
	chance := rand.New(rand.NewPCG(1, 1))
	groups := make([]*group, o.groups)
	for i := range groups {
		g := &group{name: fmt.Sprint(o.topic, "-", i), partitions: o.partitions, owners: map[int32]*member{}}
		groups[i] = g
		for range o.members {
			m := &member{id: fmt.Sprintf("%016x", chance.Uint64()), leave: make(chan struct{})}
			g.members = append(g.members, m)
			delay := time.Duration(chance.Int64N(int64(o.heartbeat)))
			members.Go(func() { time.Sleep(delay); g.runMember(ctx, o, m, &heartbeats) })
		}
	}
	for _, g := range groups {
		g.awaitStable(ctx)
	}
	time.Sleep(time.Second)
	heartbeats.Store(0)
	time.Sleep(o.heartbeat)
	atRest := float64(heartbeats.Load()) / o.heartbeat.Seconds()
	samples := make([]float64, o.groups*o.leaves)
	for i, g := range groups {
		timers.Go(func() {
			chance := rand.New(rand.NewPCG(2, uint64(i)))
			for leave := range o.leaves {
				samples[i*o.leaves+leave] = g.timeOneLeave(ctx, o, chance)
			}
		})
	}
	timers.Wait()
	// Sessions that ran out later would be work during the next load.
	for _, g := range groups {
		for _, m := range g.members {
			close(m.leave)
		}
	}
	members.Wait()
	mean, standardError := meanAndStandardError(samples)
	return figures{"leave_ms": mean, "leave_error_ms": standardError, "heartbeats_per_s": atRest}
}
