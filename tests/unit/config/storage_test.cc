// The storage_* keys of the node file.
#include <gtest/gtest.h>

#include "config/options.h"

namespace kronika::config {
namespace {

TEST(StorageKeys, WithoutABucketAmazonsVariablesDoNotCount) {
  const auto options =
      Load({.yaml = "{node_id: 1, data_dir: d}", .environment = {{"AWS_ENDPOINT_URL", "wrong"}}});
  EXPECT_FALSE(options.value().storage.configured());
  EXPECT_FALSE(LoadStorage({}));
}

TEST(StorageKeys, OtherProgramsVariablesAreNoMistypedUrl) {
  const auto with = [](const std::string& variable) {
    return Load({.yaml = "{node_id: 1, data_dir: d}", .environment = {{variable, "s3://abc"}}});
  };
  EXPECT_TRUE(with("KRONIKA_STORAGE_DIR"));
  EXPECT_TRUE(with("KRONIKA_STORAGE_PORT"));
  EXPECT_FALSE(with("KRONIKA_STORAGE_URI"));
  EXPECT_FALSE(with("KRONIKA_STORGE_URL"));
  EXPECT_TRUE(with("KRONIKA_STORAGE_URL").value().storage.configured());
}

TEST(StorageKeys, WinOverAmazonsVariables) {
  const auto storage = LoadStorage(
      {.yaml = "storage_url: s3://abc/d\nstorage_region: here\nstorage_path_style: false",
       .environment = {{"AWS_REGION", "there"}, {"AWS_ENDPOINT_URL", "http://s"}}});
  EXPECT_EQ(storage.value().region, "here");
  EXPECT_EQ(storage.value().BucketUrl(), "http://abc.s");
}

TEST(StorageKeys, AnErrorNamesTheKeyAndNoSecret) {
  for (const std::string line :
       {"storage_url=s3://id:hidden@abc", "storage_endpoint=https://id:hidden@s",
        "storage_credentials_file=AWS_SECRET_ACCESS_KEY=hidden",
        "storage_web_identity_file=eyJhidden", "storage_instance_metadata=true",
        "storage_role_arn=alone", "storage_region=a:b", "storage_cache_bytes=31MiB"}) {
    const auto storage = LoadStorage({.overrides = {"storage_url=s3://abc", line}});
    ASSERT_FALSE(storage) << line;
    EXPECT_TRUE(storage.error().text.starts_with(line.substr(0, line.find('=')))) << line;
    EXPECT_FALSE(storage.error().Describe().contains("hidden")) << line;
  }
}

}  // namespace
}  // namespace kronika::config
