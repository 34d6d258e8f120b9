// The calls that any broker serves, each declared once (peer_call.h). Those that only the
// controller serves are in operations.h. Kinds and bytes never change once they are released.
//
// A payload's type is defined in the folder that serves the call. Where it is a Slice, that folder
// encodes it itself, and the comment says what it holds.
#pragma once

#include <tuple>
#include <vector>

#include "broker/rpc/peer_call.h"

namespace kronika::broker {

struct CheckQuestion;
struct CheckReport;
struct ClockDoubtResponse;
struct ConfirmPayload;
struct DeadLetterRequest;
struct DeadLetterResponse;
struct DigestAnswer;
struct DigestQuestion;
struct MarkersPayload;
struct RangeAnswer;
struct RangeQuestion;
struct RelayedRequest;
struct ShareQuestion;
struct StateDigest;
struct StateDigestRequest;
struct Testimony;
struct WhoAmIRequest;

namespace rpc {

// LiveBrokers from the controller, or nothing from another broker → EncodeAbilities().
using AnnounceLive = PeerCall<7, Slice, Slice>;
// Kind 8 is retired. A joining broker asks for its incarnation in the metadata group.
using WhoAmI = PeerCall<10, WhoAmIRequest, Incarnation>;
// The response has -1 for a partition that the broker does not lead.
using HighWatermarks = PeerCall<11, std::vector<PartitionId>, std::vector<std::int64_t>>;
// The leader begins to transfer leadership to the preferred replicas.
using ElectPreferred = PeerCall<12, std::vector<PartitionId>, std::vector<TransferAnswer>>;
using Stopping = PeerCall<13, Nothing, Nothing>;
using Testify = PeerCall<21, BrokerId, Testimony>;
// The payloads of CallKind::kRegister, which a peer forwards for a broker that is not known yet.
using Introduce = PeerCall<22, Slice, Slice>;
// The groups led there that keep a quorum without these brokers.
using LedWithout = PeerCall<25, std::vector<BrokerId>, std::vector<GroupId>>;
// A service's Kafka request → the response's frame.
using Relay = PeerCall<40, RelayedRequest, Slice>;

// coordinator/transaction/peer_payloads.h has the responses.
using ConfirmTransactions = PeerCall<41, ConfirmPayload, Slice>;
using WriteMarkers = PeerCall<42, MarkersPayload, Slice>;

// Comparison and repair of replicas, in scrub/.
using Digest = PeerCall<43, DigestQuestion, DigestAnswer>;
using FetchRange = PeerCall<44, RangeQuestion, RangeAnswer>;
using Check = PeerCall<45, CheckQuestion, CheckReport>;
using ConfirmVoter = PeerCall<46, GroupId, Nothing>;
using DigestState = PeerCall<72, StateDigestRequest, StateDigest>;

// coordinator/share/share_payloads.h has the responses.
using OpenShare = PeerCall<50, ShareQuestion, Slice>;
using ChangeShares = PeerCall<51, ShareQuestion, Slice>;
using DescribeShares = PeerCall<52, ShareQuestion, Slice>;
using WriteDeadLetters = PeerCall<53, DeadLetterRequest, DeadLetterResponse>;

// These carry the messages of the same names in proto/controller.proto.
using FitnessReport = PeerCall<59, Slice, Slice>;
using LoadReport = PeerCall<60, Nothing, Slice>;
using StorageReport = PeerCall<61, Nothing, Slice>;

// See replicas/clock_watch.h.
using ClockDoubt = PeerCall<70, Nothing, ClockDoubtResponse>;
// A follower sends its leader a CatalogOffer (tiering/catalog_repair.h).
using OfferCatalog = PeerCall<71, Slice, Nothing>;

// A link's name, or nothing → MirrorShare (mirror/report_gatherer.cc).
using ReportMirrors = PeerCall<80, Slice, Slice>;
// A caller and its PromotionRequest, to the controller's broker → PromotionResponse.
using PromoteMirror = PeerCall<81, Slice, Slice>;
// Nothing → the metadata::SiteSwitch that the broker has applied.
using ReportSwitch = PeerCall<82, Slice, Slice>;
// As HighWatermarks, whose response is followed by the log start offsets in the same order.
using OffsetRanges = PeerCall<92, std::vector<PartitionId>, std::vector<std::int64_t>>;
// The groups whose replica there is fenced, or in an offline data directory; sorted.
using FencedGroups = PeerCall<96, Nothing, std::vector<GroupId>>;
// A checksum, perhaps with its Outage (leadership/outage_exchange.h). kNotFound asks for it.
using ReportOutage = PeerCall<97, Slice, Nothing>;
// The index of the metadata that the broker has applied.
using AppliedIndex = PeerCall<98, Nothing, Index>;

// operations.cc checks that no kind is used twice.
using All =
    std::tuple<AnnounceLive, WhoAmI, HighWatermarks, ElectPreferred, Stopping, Testify, Introduce,
               LedWithout, Relay, ConfirmTransactions, WriteMarkers, Digest, FetchRange, Check,
               ConfirmVoter, DigestState, OpenShare, ChangeShares, DescribeShares, WriteDeadLetters,
               FitnessReport, LoadReport, StorageReport, ClockDoubt, PromoteMirror, ReportMirrors,
               ReportSwitch, OfferCatalog, OffsetRanges, FencedGroups, ReportOutage, AppliedIndex>;

}  // namespace rpc
}  // namespace kronika::broker
