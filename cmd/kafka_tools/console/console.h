// What the console producer and consumers share: properties from files and options,
// options with an older name, and topics that are made by asking for them.
//
// Main thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include "cmd/cli/client_arguments.h"
#include "cmd/kafka_tools/tool.h"

namespace kronika::cmd {

// Properties that are taken one by one, so that what is left is known to have no effect. A value
// that cannot be used gives the default, and its error waits for Finish().
class ToolProperties {
 public:
  // The file of the option `file`, and over it the KEY=VALUE of each option `pairs`.
  static Result<ToolProperties> Read(const Arguments& arguments, std::string_view file,
                                     std::string_view pairs);

  // The value of `option`, if it is given, replaces that of `name`.
  void Override(const Arguments& arguments, std::string_view option, std::string_view name);
  std::optional<std::string> Take(std::string_view name);
  bool TakeFlag(std::string_view name, bool otherwise);
  // From 0; a number above INT32_MAX means no limit, and becomes INT32_MAX.
  std::int64_t TakeNumber(std::string_view name, std::int64_t otherwise);
  client::Milliseconds TakeTime(std::string_view name, std::int64_t otherwise_ms) {
    return client::Milliseconds(TakeNumber(name, otherwise_ms));
  }
  // One of `choices`; the first is the default.
  std::string TakeChoice(std::string_view name, const std::vector<std::string_view>& choices);
  // A value of `name` is an error.
  void Refuse(std::string_view name, std::string_view why);
  // --bootstrap-server and the properties of every client.
  Result<client::ClientOptions> TakeClientOptions(const Arguments& arguments);
  // The first error; without one, warns of the properties that were not taken.
  Status Finish() const;

 private:
  void Complain(std::string text);

  config::Properties left_;
  Status status_;
};

inline constexpr std::string_view kNoJavaClasses = "this tool cannot load Java classes";

struct RenamedOption {
  std::string_view old_name;
  std::string_view name;
};
// The two tools word the same things differently.
enum class ConsoleWording : std::uint8_t { kProducer, kConsumer };
// `arguments` with the values of old names under the new ones; prints Kafka's notices.
std::expected<Arguments, WrongUse> WithNewNames(Arguments arguments,
                                                const std::vector<RenamedOption>& renamed,
                                                ConsoleWording wording);

// Asks for `topic` as Java's clients do: a cluster with auto.create.topics.enable makes it. An
// error of the topic that may heal is no error here.
Status AskToCreateTopic(client::Cluster& cluster, const std::string& topic);

}  // namespace kronika::cmd
