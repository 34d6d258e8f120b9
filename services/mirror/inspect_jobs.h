// The work behind each request of inspect_messages.h and switch_messages.h.
//
// On a thread of InspectService; blocks. Nothing is written to a source.
#pragma once

#include <memory>
#include <string>

#include "client/net/cluster.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/image/image.h"
#include "services/mirror/control/session.h"
#include "services/mirror/inspect_messages.h"
#include "services/mirror/link_target.h"
#include "services/mirror/switch_messages.h"

namespace kronika::mirror::inspect {

struct JobContext {
  metadata::ImagePtr image;
  metadata::ConfigMap topic_defaults;
  std::string profiles_dir;
  client::ClientOptions local;  // reaches this cluster with the caller's permissions
  client::ClientOptions own;    // reaches it in the cluster's own name, to read what a link reads
  metadata::Caller caller;
  std::shared_ptr<LinkTarget> target;
};

// After kUnavailable or kNotLeader, the request is worth repeating.
Result<CheckResponse> RunJob(const JobContext& context, const CheckRequest& request);
Result<VerifyRequest::Response> RunJob(const JobContext& context, const VerifyRequest& request);
Result<EndsRequest::Response> RunJob(const JobContext& context, const EndsRequest& request);
Result<bool> RunJob(const JobContext& context, const KeepRequest& request);
Result<MarkersRequest::Response> RunJob(const JobContext& context, const MarkersRequest& request);
Result<CompareResponse> RunJob(const JobContext& context, const CompareRequest& request);
Result<bool> RunJob(const JobContext& context, const AdoptRequest& request);
Result<GrantsRequest::Response> RunJob(const JobContext& context, const GrantsRequest& request);
Result<RevokeRequest::Response> RunJob(const JobContext& context, const RevokeRequest& request);
Result<DoubtsResponse> RunJob(const JobContext& context, const DoubtsRequest& request);
Result<Site> RunJob(const JobContext& context, const SiteRequest& request);
Result<LinkClients> RunJob(const JobContext& context, const ClientsRequest& request);

// Why `link` cannot mirror these topics into the cluster of `image`. Pure.
std::vector<std::string> FindNameConflicts(const metadata::Image& image,
                                           const metadata::MirrorLink& link,
                                           const std::vector<std::string>& topics);

}  // namespace kronika::mirror::inspect
