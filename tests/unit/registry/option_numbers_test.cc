// Protobuf schemas in the registry whose imports give one number to different options.
#include <fmt/format.h>

#include "base/text/base64.h"
#include "tests/unit/registry/registry_world.h"

namespace kronika::registry::option_numbers_test {
namespace {

// The imports a and b give the numbers 50000 and 50002 to different options.
class RegistrySharedNumbers : public RegistryWorld {
 protected:
  // Serialized file options.
  static constexpr std::string_view kMessageInX = "\x82\xb5\x18\2\x08\1";  // (a.x).k = 1
  static constexpr std::string_view kNumberInX = "\x80\xb5\x18\1";         // (b.x) = 1
  static constexpr std::string_view kNumberInN = "\x90\xb5\x18\2";         // (a.n) = 2

  RegistrySharedNumbers() {
    const std::string extend =
        "import 'google/protobuf/descriptor.proto'; extend google.protobuf.FileOptions";
    Register("a",
             "package a;" + extend +
                 "{ optional O x = 50000; optional int32 n = 50002; }"
                 "message O { optional int32 k = 1; }",
             R"("schemaType":"PROTOBUF")");
    Register("b", "package b;" + extend + "{ optional int32 x = 50000; optional int32 m = 50002; }",
             R"("schemaType":"PROTOBUF")");
  }

  static std::string Text(std::string_view options) {
    return fmt::format("import 'a'; import 'b'; {}", options);
  }
  static std::string Descriptor(std::string_view options) {
    return ToBase64(fmt::format("\x1a\1{}\x1a\1{}\x42{}{}", 'a', 'b',
                                static_cast<char>(options.size()), options));
  }
  int Post(const std::string& target, std::string_view text) {
    const std::string code =
        Ask("POST", target, BodyOf(text, R"("schemaType":"PROTOBUF","references":[
        {"name":"a","subject":"a","version":1},{"name":"b","subject":"b","version":1}])"));
    return std::stoi(outcome.reply.status == 200 ? Member("id") : code);
  }
};

TEST_F(RegistrySharedNumbers, ADescriptorDoesNotGetTheIdOfOtherOptions) {
  const std::string add = "/subjects/s/versions";
  EXPECT_EQ(Post(add, Text("")), 3);
  EXPECT_EQ(Post(add, Text("option (b.m) = 2;")), 4);
  EXPECT_EQ(Post(add, Descriptor(kMessageInX)), 5);
  EXPECT_EQ(Post(add, Descriptor(kNumberInN)), 6);
  EXPECT_EQ(Post(add, Descriptor(kNumberInX)), 42201);
  // Release 0.4.0 stored this descriptor without its option.
  EXPECT_EQ(Post("/subjects/s", Descriptor(kNumberInX)), 3);
  Set("/config/s", R"({"validateNewSchemas":false})");
  EXPECT_EQ(Post(add, Descriptor(kNumberInX)), 42201);
}

TEST_F(RegistrySharedNumbers, EveryFormFindsTheOptionOfTheFirstImport) {
  // As release 0.4.0 stored it.
  EXPECT_EQ(Post("/subjects/s/versions", Text("option (a.x) = { k: 1 };")), 3);
  for (const std::string target : {"/subjects/s", "/subjects/s/versions"}) {
    EXPECT_EQ(Post(target, Text("option (a.x).k = 1;")), 3);
    EXPECT_EQ(Post(target, Descriptor(kMessageInX)), 3);
  }
  EXPECT_EQ(Post("/subjects/s", Text("option (b.x) = 1;")), 40403);
  EXPECT_EQ(Post("/subjects/t/versions", Text("package a; option (x) = { k: 1 };")), 4);
  EXPECT_EQ(Post("/subjects/t", Text("package a; option (x).k = 1;")), 4);
  EXPECT_EQ(Post("/subjects/u/versions", Text("package b; option (m) = 2;")), 5);
  EXPECT_EQ(Post("/subjects/u", Text("package b; option (a.n) = 2;")), 40403);
}

}  // namespace
}  // namespace kronika::registry::option_numbers_test
