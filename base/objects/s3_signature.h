// Signs a request to S3 with AWS Signature Version 4 (decision 0051).
//
// Pure; any thread.
#pragma once

#include <chrono>
#include <string_view>

#include "base/objects/http_client.h"
#include "base/objects/s3_options.h"

namespace kronika {

// Adds Host, x-amz-date, the session token and Authorization, which covers all headers. The request
// is signed as it is sent, so it must be canonical already: the URL is percent-encoded, its query
// is sorted, no header repeats or has extra blanks, and x-amz-content-sha256 is among them.
void SignS3Request(HttpRequest& request, const S3Keys& keys, std::string_view region,
                   std::chrono::system_clock::time_point now);

}  // namespace kronika
