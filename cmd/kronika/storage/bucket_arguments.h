// How a command is told of a bucket: by a node file, by s3://BUCKET/PREFIX with flags, or by both.
//
// Main thread. Each flag is a key of the node file, and wins over it and over KRONIKA_<KEY>.
#pragma once

#include "base/objects/s3_options.h"
#include "cmd/cli/command.h"

namespace kronika::cmd {

inline constexpr Option kBucketUrlOption{
    .name = "URL",
    .help = "s3://BUCKET/PREFIX; defaults to storage_url of the node configuration file"};

// `own`, then the option that names a node file, and the --storage-* flags.
std::vector<Option> WithBucketOptions(std::vector<Option> own,
                                      std::string_view node_file = "--config");
// Complete options for an S3Client. `url` may be empty. The errors are those of LoadNodeFile().
Result<S3Options> BucketOf(const Arguments& arguments, std::string_view url,
                           std::string_view node_file = "--config");

}  // namespace kronika::cmd
