#include "tests/sim/operator/operator_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "tests/sim/brokers/replica_levels.h"

namespace kronika::sim {

using metadata::BrokerState;

namespace {

struct Refusal {
  const OperatorCommand& command;
  const std::string& text;
  const OperatorModel& model;
  const Surroundings& around;
  std::size_t at = 0;  // behind the words that a rule is about

  std::string_view rest() const { return std::string_view(text).substr(at); }
  // "2, 5" and "2,5" behind the words.
  std::vector<BrokerId> ids() const {
    std::vector<BrokerId> out;
    for (std::string_view left = rest();;) {
      BrokerId id;
      const auto parsed = std::from_chars(left.data(), left.data() + left.size(), id.value);
      if (parsed.ec != std::errc{}) return out;
      out.push_back(id);
      left.remove_prefix(static_cast<std::size_t>(parsed.ptr - left.data()));
      if (!left.starts_with(',')) return out;
      left.remove_prefix(left.starts_with(", ") ? 2 : 1);
    }
  }
  BrokerId id() const { return ids().empty() ? kNoBroker : ids().front(); }
  // Of the same command; zero: it has none.
  Uuid directory() const {
    const std::string_view said = rest().substr(0, rest().find('`'));
    const auto at_uuid = said.find("--uuid ");
    if (at_uuid == std::string_view::npos) return {};
    const std::string_view uuid = said.substr(at_uuid + 7);
    return Uuid::Parse(uuid.substr(0, uuid.find(' '))).value_or(Uuid{});
  }

  bool Runs(BrokerId id) const { return around.runs.contains(id); }
  bool IsThere(BrokerId id) const { return model.Find(id) && !model.Is(id, BrokerState::kGone); }
  bool WasAsked(BrokerId id, const Uuid& by) const {
    return std::ranges::any_of(around.asked, [&](const Applicant& applicant) {
      return applicant.broker == id && (by.IsZero() || applicant.directory == by);
    });
  }
  // Somebody is away or drained, or members are about to change.
  bool IsUnwell() const {
    for (const auto& [id, member] : model.members()) {
      if (id == command.broker || member.state == BrokerState::kGone) continue;
      if (!Runs(id) || !around.ran.contains(id) || member.state != BrokerState::kServing)
        return true;
    }
    return MembersChange(*around.before) || MembersChange(*around.after);
  }
};

struct Rule {
  std::string_view words;
  bool (*holds)(const Refusal&);
};

constexpr Rule kCommands[] = {
    {"`kronika broker replace ",
     [](const Refusal& said) {
       if (said.directory().IsZero()) return said.IsThere(said.id());
       return said.IsThere(said.id()) && said.WasAsked(said.id(), said.directory());
     }},
    {"`kronika broker add ",
     [](const Refusal& said) {
       return !said.model.Find(said.id()) && said.WasAsked(said.id(), said.directory());
     }},
    {"`kronika broker undrain ",
     [](const Refusal& said) {
       return said.model.Is(said.id(), BrokerState::kDrained) ||
              said.model.Is(said.id(), BrokerState::kLeaving);
     }},
    {"`kronika format --config FILE --from FOUNDING --add ",
     [](const Refusal& said) { return !said.model.Find(said.id()); }},
    {"`kronika format --config FILE --from FOUNDING --replace ",
     [](const Refusal& said) { return said.IsThere(said.id()); }},
    {"`kronika partition move t --to ",
     [](const Refusal& said) {
       return said.ids() == said.model.Others(said.command.broker, *said.around.after);
     }},
};

constexpr Rule kCauses[] = {
    {"Start the offline brokers first: broker ",
     [](const Refusal& said) {
       return std::ranges::none_of(said.ids(), [&](BrokerId id) { return said.Runs(id); });
     }},
    {"Start broker ", [](const Refusal& said) { return !said.Runs(said.id()); }},
    {" is alive: ", [](const Refusal& said) { return said.Runs(said.command.broker); }},
    {"there is no broker ", [](const Refusal& said) { return !said.model.Find(said.id()); }},
    {" was decommissioned",
     [](const Refusal& said) {
       const std::string_view before = std::string_view(said.text).substr(0, said.at);
       bool is_so = false;
       said.around.after->brokers.ForEach([&](BrokerId id, const metadata::Broker& broker) {
         is_so = is_so || (broker.state == BrokerState::kGone &&
                           before.ends_with(fmt::format("broker {} was decommissioned", id.value)));
       });
       return is_so;
     }},
    {" is being decommissioned",
     [](const Refusal& said) { return said.model.Is(said.command.broker, BrokerState::kLeaving); }},
    {" has no replicas left, and its decommissioning",
     [](const Refusal& said) { return said.model.Is(said.command.broker, BrokerState::kLeaving); }},
    {"start it, and repeat this command",
     [](const Refusal& said) {
       return std::ranges::none_of(said.around.asks, [&](const Applicant& applicant) {
         return applicant.broker == said.command.broker && !applicant.stale &&
                (said.command.directory.IsZero() || applicant.directory == said.command.directory);
       });
     }},
    {"two data directories are requesting to join as broker ",
     [](const Refusal& said) {
       return std::ranges::count(said.around.asked, said.id(), &Applicant::broker) > 1;
     }},
    {" was formatted again without --replace",
     [](const Refusal& said) {
       return said.around.asked.contains({said.command.broker, said.command.directory, true});
     }},
    {", and cannot be used for another broker",
     [](const Refusal& said) {
       const BrokerId owner = said.model.OwnerOf(said.command.directory);
       return owner != kNoBroker && owner != said.command.broker;
     }},
    {"too few for the replicas of ",
     [](const Refusal& said) {
       return said.model.Others(said.command.broker, *said.around.after).size() < 3;
     }},
    {"Add a broker first", [](const Refusal& said) { return said.IsUnwell(); }},
    {"voters of the metadata quorum are being reassigned",
     [](const Refusal& said) { return said.IsUnwell(); }},
    {" no majority", [](const Refusal& said) { return said.IsUnwell(); }},
    {"another broker's state changed", [](const Refusal& said) { return said.IsUnwell(); }},
    {"did not report which brokers it can reach",
     [](const Refusal& said) { return said.IsUnwell(); }},
};

}  // namespace

std::string WrongAdvice(const OperatorCommand& command, const std::string& refusal,
                        const OperatorModel& model, const Surroundings& around) {
  std::size_t named = 0;
  std::string wrong;
  const auto judge = [&](const Rule& rule) {
    const auto at = refusal.find(rule.words);
    if (at == std::string::npos) return;
    ++named;
    if (!rule.holds({command, refusal, model, around, at + rule.words.size()}))
      wrong = fmt::format("'{}' is not so", rule.words);
  };
  std::ranges::for_each(kCommands, judge);
  std::ranges::for_each(kCauses, judge);
  return named == 0 ? "it names neither a cause nor a command" : wrong;
}

}  // namespace kronika::sim
