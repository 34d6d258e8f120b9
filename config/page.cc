// The config tables as a page of the manual, docs/reference/configs.md.
#include <fmt/format.h>

#include "config/options.h"
#include "metadata/configs/group_configs.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/refused_configs.h"

namespace kronika::config {
namespace {

using metadata::ConfigDefinition;
using metadata::ConfigEffect;

constexpr std::string_view kNodeFile = R"(# Configure

## The node file

A broker reads its node file, in YAML, when it starts. `KRONIKA_<KEY>` in the environment and
`--set KEY=VALUE` win over the file. With them, `kronika format` and `kronika start` need no file.

```sh
kronika config example >kronika.yaml
kronika config check kronika.yaml
```

A `server.properties` of Apache Kafka serves as a node file, too: the start lists what it ignores,
with the reason. Keys that Kafka does not have are written there as `kronika.KEY=VALUE`.

| key | default | values | what it does |
|---|---|---|---|
)";

constexpr std::string_view kTopics = R"(
## Configs with Kafka's names

Every config that can be set, what it does here, and what is refused. The tables behind this page
also give the help, the example node file and the answers of DescribeConfigs. A value of the wrong
kind, an unknown name, and a value that asks for something that is not done are refused with the
reason.

* `kronika topic create -c KEY=VALUE`, `kronika topic alter` and Kafka's `kafka-configs.sh` set a
  topic's.
* `kronika config set KEY=VALUE` sets a broker's while the cluster runs, for all brokers or with
  `--broker ID` for one. It wins over the node file (`broker_defaults`, and `topic_defaults` by the
  topics' names), and `--reset KEY` takes it back.
* `kronika config list` shows what was set for every broker, with `--all` the defaults, too, and
  `kronika config get KEY` single ones.

## Topics

"No effect" is taken because tools send it, and reads back as it was set. The default of all topics
is the broker config that is named, and counts at once.

| config | default | effect | what it does | set for all topics by |
|---|---|---|---|---|
)";

constexpr std::string_view kGroups = R"(
## Groups

`kronika group config GROUP KEY=VALUE` and `kafka-configs.sh --group GROUP` set
[a group's configs](groups.md#configs-of-a-group). [Queues](queues.md) explains those of share
groups, and the two that their topics can have: `errors.deadletterqueue.group.enable` and
`kronika.delivery.headers`.

| config | default | effect | what it does |
|---|---|---|---|
)";

constexpr std::string_view kBrokers = R"(
## Brokers

| config | default | changes | what it does |
|---|---|---|---|
)";

constexpr std::string_view kRefused = R"(
## Refused while the cluster runs

| config | the answer |
|---|---|
)";

// A bar would end the cell.
std::string Cell(std::string_view text) {
  std::string out;
  for (const char letter : text) out += letter == '|' ? std::string("\\|") : std::string(1, letter);
  return out;
}

std::string_view Word(const ConfigDefinition& config) {
  switch (config.effect) {
    case ConfigEffect::kHonoured:
      return "works";
    case ConfigEffect::kNoOp:
      return "no effect";
  }
  return "";
}

std::string Default(const auto& definition) {
  const std::string_view value = definition.default_value;
  return value.empty() ? "(empty)" : fmt::format("`{}`", value);
}

std::string What(const ConfigDefinition& config) {
  const bool only = !config.one_of.empty() && config.one_of.find(',') == std::string_view::npos;
  return Cell(config.documentation) +
         (only ? fmt::format(" Any value but `{}` is refused.", config.one_of) : "");
}

}  // namespace

std::string ConfigPage() {
  std::string out(kNodeFile);
  for (const auto& key : OptionTable()) {
    out += fmt::format("| `{}` | {} | {}: {} | {} |\n", key.name, Default(key), key.type,
                       Cell(key.range), Cell(key.documentation));
  }
  out += kTopics;
  for (const auto& config : metadata::TopicConfigs()) {
    out += fmt::format("| `{}` | {} | {} | {} | `{}` |\n", config.name, Default(config),
                       Word(config), What(config), config.synonym);
  }
  out += kGroups;
  for (const auto& config : metadata::GroupConfigs())
    out += fmt::format("| `{}` | {} | {} | {} |\n", config.name, Default(config), Word(config),
                       What(config));
  out += kBrokers;
  for (const auto& config : metadata::BrokerConfigs()) {
    out += fmt::format("| `{}` | {} | {} | {} |\n", config.name, Default(config),
                       metadata::IsDynamicBrokerConfig(config.name) ? "at once" : "node file",
                       What(config));
  }
  out += kRefused;
  for (const auto& config : metadata::RefusedConfigs())
    out += fmt::format("| `{}` | {} |\n", config.name, Cell(config.why));
  return out;
}

}  // namespace kronika::config
