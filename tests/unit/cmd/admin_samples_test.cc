// The sample reports that the commands' mock admin port serves, in each of their forms.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "broker/api/json.h"
#include "broker/api/released_text.h"
#include "broker/rpc/report_payload.h"
#include "cmd/kronika/admin/admin_api.h"

namespace kronika::cmd::admin_samples_test {
namespace {

std::string ContentOf(const std::filesystem::path& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

// Each sample whose name begins with `kind` has its frozen lines, and survives a trip to a peer.
template <class T>
void ExpectSamplesUnchanged(std::string_view kind) {
  int samples = 0;
  for (const auto& file : std::filesystem::directory_iterator("tests/clients/admin_api/released")) {
    std::filesystem::path path = file.path();
    if (!path.filename().string().starts_with(kind) || path.extension() != ".json") continue;
    ++samples;
    T report;
    ASSERT_TRUE(ReadReport(ContentOf(path), report)) << path;
    EXPECT_EQ(api::ToText(report), ContentOf(path.replace_extension(".txt"))) << path;
    const auto sent = broker::ReadPayload<T>(AsBytes(broker::WritePayload(report)), "malformed");
    ASSERT_TRUE(sent) << path;
    EXPECT_EQ(api::ToJson(*sent), api::ToJson(report)) << path;
  }
  EXPECT_GT(samples, 0) << kind;
}

TEST(AdminSamples, KeepTheirTextFormats) {
  ExpectSamplesUnchanged<api::Addition>("addition");
  ExpectSamplesUnchanged<api::BalancePlan>("balance");
  ExpectSamplesUnchanged<api::Brokers>("brokers");
  ExpectSamplesUnchanged<api::StopVerdict>("can-stop");
  ExpectSamplesUnchanged<api::ReplicaCheck>("check");
  ExpectSamplesUnchanged<api::Founding>("founding");
  ExpectSamplesUnchanged<api::ClaimLosses>("losses");
  ExpectSamplesUnchanged<api::StateSummary>("state");
  ExpectSamplesUnchanged<api::Storage>("storage");
}

}  // namespace
}  // namespace kronika::cmd::admin_samples_test
