// Reads the text forms of the node file's kerberos_* keys.
#pragma once

#include "config/options.h"
#include "config/setters.h"

namespace kronika::config {

template <std::string KerberosOptions::* kField>
Status SetKerberosText(Options& options, std::string_view text) {
  options.kerberos.*kField = text;
  return {};
}

inline Status SetKerberosKeytab(Options& options, std::string_view text) {
  return SetKeyPath(options.kerberos.keytab, text);
}

inline Status SetKerberosRules(Options& options, std::string_view text) {
  KRONIKA_ASSIGN(options.kerberos.rules, KerberosRules::Parse(text));
  return {};
}

}  // namespace kronika::config
