// The value of sasl.jaas.config: `MODULE required name="value" ...;`. Pure.
#pragma once

#include <string>
#include <string_view>

#include "config/properties.h"

namespace kronika::config {

// The options of its one module. kInvalidArgument, which quotes nothing of `text`.
Result<Properties> ParseJaas(std::string_view text);

// The options of Java's Krb5LoginModule; each is empty if it is absent or switched off.
struct KerberosJaas {
  std::string principal;
  std::string keytab;
  std::string ticket_cache;
  std::string service_name;
};
Result<KerberosJaas> ParseKerberosJaas(std::string_view text);

}  // namespace kronika::config
