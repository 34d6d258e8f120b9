// `kronika kubernetes`: one request to the API server, as the pod's service account. It is for the
// chart's scripts (deploy/image/pod), since the image has no other HTTPS client. Main thread.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

CommandList KubernetesCommands();

}  // namespace kronika::cmd
