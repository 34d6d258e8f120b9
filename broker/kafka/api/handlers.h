// The handlers, one per advertised API; each is defined in the file of broker/kafka/api or
// broker/kafka/records that has its key in the name.
//
// A handler that is given Services runs on the main loop, and one that is given RecordServices on
// any loop that serves clients. Serve() decodes the body and hands the request to the handler. An
// error means that the body does not decode: `path` is then unused, and the dispatcher closes the
// connection. The compiler refuses an advertised API that is missing here
// (proto/kafka/request_list.h).
#pragma once

#include "base/buffer.h"
#include "base/result.h"
#include "broker/kafka/request/request.h"
#include "broker/kafka/request/services.h"
#include "proto/kafka/advertised.h"
#include "proto/kafka/api_table.h"

namespace kronika::broker {

// ApiVersions in a version that is not served: version 0 with error 35 and the row of ApiVersions
// (KIP-511).
void AnswerUnknownApiVersions(ReplyPath path);

}  // namespace kronika::broker

namespace kronika::kafka {

#define KRONIKA_HANDLES_WITH(Api, Type)                                                           \
  template <>                                                                                     \
  struct Handler<Api##Request> {                                                                  \
    using Given = broker::Type;                                                                   \
    static constexpr ApiKey kKey = ApiKey::k##Api;                                                \
    static Status Serve(const Given& services, const broker::RequestContext& context, Slice body, \
                        broker::ReplyPath& path);                                                 \
  }
#define KRONIKA_HANDLES(Api) KRONIKA_HANDLES_WITH(Api, Services)

KRONIKA_HANDLES_WITH(Produce, RecordServices);
KRONIKA_HANDLES_WITH(Fetch, RecordServices);
KRONIKA_HANDLES(ListOffsets);
KRONIKA_HANDLES(Metadata);
KRONIKA_HANDLES(OffsetCommit);
KRONIKA_HANDLES(OffsetFetch);
KRONIKA_HANDLES(FindCoordinator);
KRONIKA_HANDLES(JoinGroup);
KRONIKA_HANDLES(Heartbeat);
KRONIKA_HANDLES(LeaveGroup);
KRONIKA_HANDLES(SyncGroup);
KRONIKA_HANDLES(DescribeGroups);
KRONIKA_HANDLES(ListGroups);
KRONIKA_HANDLES(SaslHandshake);
KRONIKA_HANDLES(ApiVersions);
KRONIKA_HANDLES(CreateTopics);
KRONIKA_HANDLES(DeleteTopics);
KRONIKA_HANDLES(DeleteRecords);
KRONIKA_HANDLES(InitProducerId);
KRONIKA_HANDLES(OffsetForLeaderEpoch);
KRONIKA_HANDLES(AddPartitionsToTxn);
KRONIKA_HANDLES(AddOffsetsToTxn);
KRONIKA_HANDLES(EndTxn);
KRONIKA_HANDLES(WriteTxnMarkers);
KRONIKA_HANDLES(TxnOffsetCommit);
KRONIKA_HANDLES(DescribeConfigs);
KRONIKA_HANDLES(AlterReplicaLogDirs);
KRONIKA_HANDLES(DescribeLogDirs);
KRONIKA_HANDLES(SaslAuthenticate);
KRONIKA_HANDLES(DeleteGroups);
KRONIKA_HANDLES(ElectLeaders);
KRONIKA_HANDLES(DescribeAcls);
KRONIKA_HANDLES(CreateAcls);
KRONIKA_HANDLES(DeleteAcls);
KRONIKA_HANDLES(AlterConfigs);
KRONIKA_HANDLES(CreatePartitions);
KRONIKA_HANDLES(CreateDelegationToken);
KRONIKA_HANDLES(RenewDelegationToken);
KRONIKA_HANDLES(ExpireDelegationToken);
KRONIKA_HANDLES(DescribeDelegationToken);
KRONIKA_HANDLES(IncrementalAlterConfigs);
KRONIKA_HANDLES(AlterPartitionReassignments);
KRONIKA_HANDLES(ListPartitionReassignments);
KRONIKA_HANDLES(OffsetDelete);
KRONIKA_HANDLES(DescribeClientQuotas);
KRONIKA_HANDLES(AlterClientQuotas);
KRONIKA_HANDLES(DescribeUserScramCredentials);
KRONIKA_HANDLES(AlterUserScramCredentials);
KRONIKA_HANDLES(UpdateFeatures);
KRONIKA_HANDLES(DescribeCluster);
KRONIKA_HANDLES(DescribeProducers);
KRONIKA_HANDLES(DescribeQuorum);
KRONIKA_HANDLES(DescribeTransactions);
KRONIKA_HANDLES(ListTransactions);
KRONIKA_HANDLES(ConsumerGroupHeartbeat);
KRONIKA_HANDLES(ConsumerGroupDescribe);
KRONIKA_HANDLES(GetTelemetrySubscriptions);
KRONIKA_HANDLES(PushTelemetry);
KRONIKA_HANDLES(ListConfigResources);
KRONIKA_HANDLES(DescribeTopicPartitions);
KRONIKA_HANDLES(ShareGroupHeartbeat);
KRONIKA_HANDLES(ShareGroupDescribe);
KRONIKA_HANDLES(ShareFetch);
KRONIKA_HANDLES(ShareAcknowledge);
KRONIKA_HANDLES(StreamsGroupHeartbeat);
KRONIKA_HANDLES(StreamsGroupDescribe);
KRONIKA_HANDLES(DescribeShareGroupOffsets);
KRONIKA_HANDLES(AlterShareGroupOffsets);
KRONIKA_HANDLES(DeleteShareGroupOffsets);

#undef KRONIKA_HANDLES
#undef KRONIKA_HANDLES_WITH

}  // namespace kronika::kafka
