// How a broker connects to a link's source. A profile is the client.properties file NAME.properties
// in the node file's mirror_profiles_dir, so that no secret enters the metadata.
//
// Any thread but the loop: these functions block. The file is read at each call.
#pragma once

#include <string>

#include "base/result.h"
#include "client/net/cluster.h"
#include "metadata/image/mirror.h"

namespace kronika::mirror {

// If the profile has bootstrap.servers, the link may name only those addresses. kNotFound, kIo,
// kInvalidArgument; no error quotes a secret.
Result<client::ClientOptions> SourceOptions(const std::string& profiles_dir,
                                            const metadata::MirrorLink& link);

// kFenced, with both ids: another cluster answers at the link's addresses (safety rule M2).
Status CheckSourceCluster(client::Cluster& source, const metadata::MirrorLink& link);
Status CheckSourceClusterId(std::string_view id, const metadata::MirrorLink& link);

}  // namespace kronika::mirror
