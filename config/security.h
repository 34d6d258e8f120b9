// The node file's keys for TLS and login: their text forms, and the checks that see several keys.
//
// Pure: no file that a key names is opened here. Errors are kInvalidArgument with a sentence.
#pragma once

#include "config/options.h"
#include "config/problems.h"

namespace kronika::config {

Status CheckListenerName(std::string_view name);

Status SetAllowInsecure(Options& options, std::string_view text);
Status SetListenerProtocols(Options& options, std::string_view text);
Status SetClientAuth(Options& options, std::string_view text);
Status SetPrincipalRules(Options& options, std::string_view text);
Status SetSaslMechanisms(Options& options, std::string_view text);
Status SetOauthAlgorithms(Options& options, std::string_view text);
Status SetSuperUsers(Options& options, std::string_view text);

// Also completes sasl_mechanisms, and with GSSAPI raises the default size limit before login.
void CheckSecurity(Options& options, Problems& problems);

}  // namespace kronika::config
