// The errors of the REST API, with Confluent's codes. The first three digits are the HTTP status.
//
// Pure; any thread.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "client/registry/registry_transport.h"

namespace kronika::registry {

enum class Code : int {
  kBadRequest = 400,
  kForbidden = 40301,
  kNoSuchPath = 404,
  kSubjectNotFound = 40401,
  kVersionNotFound = 40402,
  kSchemaNotFound = 40403,
  kSubjectSoftDeleted = 40404,
  kSubjectNotSoftDeleted = 40405,
  kVersionSoftDeleted = 40406,
  kVersionNotSoftDeleted = 40407,
  kNoSubjectConfig = 40408,
  kNoSubjectMode = 40409,
  kMethodNotAllowed = 405,
  kIncompatible = 409,
  kUnsupportedMediaType = 415,
  kUnprocessable = 422,
  kInvalidSchema = 42201,
  kInvalidVersion = 42202,
  kInvalidConfig = 42203,
  kInvalidMode = 42204,
  kNotPermitted = 42205,
  kReferenceExists = 42206,
  kIdMismatch = 42207,
  kInvalidSubject = 42208,
  kTooLarge = 42209,
  kInvalidRuleSet = 42210,
  kContextNotEmpty = 42211,
  kStoreFailed = 50001,
  kTimedOut = 50002,
  kBusy = 503,
};

struct ApiError {
  Code code;
  std::string message;
};

template <class T>
using ApiResult = std::expected<T, ApiError>;
using ApiStatus = ApiResult<void>;
using Reply = client::RegistryReply;

inline std::unexpected<ApiError> Reject(Code code, std::string message) {
  return std::unexpected(ApiError{code, std::move(message)});
}

// {"error_code":40401,"message":"..."}
Reply ErrorReply(const ApiError& error);

}  // namespace kronika::registry
