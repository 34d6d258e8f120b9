// See bucket_arguments.h.
#include "cmd/kronika/storage/bucket_arguments.h"

#include <algorithm>

#include "cmd/daemon/node_file.h"

namespace kronika::cmd {
namespace {

constexpr Option kBucketFlags[] = {
    {.name = "--storage-endpoint",
     .value = "URL",
     .help = "S3 endpoint of the object store; defaults to Amazon S3"},
    {.name = "--storage-region", .value = "REGION", .help = "The bucket's region"},
    {.name = "--storage-path-style",
     .value = "auto|true|false",
     .help = "Whether to use path-style addressing, with the bucket name in the URL path"},
    {.name = "--storage-ca-file",
     .value = "FILE",
     .help = "CA certificate of the object store, if it uses a private CA"},
    {.name = "--storage-credentials-file",
     .value = "FILE",
     .help = "File with the bucket's access keys; defaults to the AWS_* environment variables"},
    {.name = "--storage-timeout-seconds",
     .value = "SECONDS",
     .help = "Timeout for one request, including retries"}};

}  // namespace

std::vector<Option> WithBucketOptions(std::vector<Option> own, std::string_view node_file) {
  own.push_back({.name = node_file,
                 .value = "FILE",
                 .help = "A node configuration file with storage_* keys"});
  own.insert(own.end(), std::begin(kBucketFlags), std::end(kBucketFlags));
  return own;
}

Result<S3Options> BucketOf(const Arguments& arguments, std::string_view url,
                           std::string_view node_file) {
  KRONIKA_ASSIGN(auto sources, ReadNodeSources(arguments, node_file));
  if (!url.empty()) sources.overrides.push_back("storage_url=" + std::string(url));
  for (const Option& flag : kBucketFlags) {
    if (!arguments.Has(flag.name)) continue;
    std::string key(flag.name.substr(2));
    std::ranges::replace(key, '-', '_');
    sources.overrides.push_back(key + '=' + arguments.Text(flag.name));
  }
  auto options = config::LoadStorage(sources);
  if (!options && options.error().where == "--set") options.error().where = "the command line";
  return options;
}

}  // namespace kronika::cmd
