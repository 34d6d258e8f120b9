// The text forms of the node file's storage_* keys.
//
// Pure: no file that a key names is opened here. Errors are kInvalidArgument with a sentence.
#pragma once

#include "config/setters.h"

namespace kronika::config {

inline Status SetStorageUrl(Options& options, std::string_view text) {
  options.storage.location = {};
  if (text.empty()) return {};
  KRONIKA_ASSIGN(options.storage.location, S3Location::Parse(text));
  return {};
}

template <std::string S3Options::* kField>
Status SetStorageEndpoint(Options& options, std::string_view text) {
  KRONIKA_ASSIGN(options.storage.*kField, ParseEndpoint(text));
  return {};
}

// Paths appear in errors, so pasted keys (with '=') and tokens ("eyJ") must not pass for one.
template <std::string S3Options::* kField>
Status SetStorageFile(Options& options, std::string_view text) {
  if (text.find_first_of("=\n") != std::string_view::npos || text.starts_with("eyJ"))
    return RefuseValue("the path of a file is expected, not its content; it cannot have an =");
  return SetPath(options.storage.*kField, text);
}

template <std::string S3Options::* kField>
Status SetStorageText(Options& options, std::string_view text) {
  options.storage.*kField = text;
  return {};
}

}  // namespace kronika::config
