// See broker_routes.h.
#include "broker/admin/broker_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace kronika::broker::admin {
namespace {

using metadata::StateChange;

constexpr std::string_view kBrokers = "/v1/brokers/";

template <class T>
bool ParseWhole(std::string_view text, T& out) {
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), out);
  return parsed.ec == std::errc{} && parsed.ptr == text.data() + text.size();
}

// "N/verb?name=value&...", as it stands behind "/v1/brokers/".
class Question {
 public:
  explicit Question(const HttpRequest& request) : caller_(request.caller) {
    std::string_view words = request.target.substr(kBrokers.size());
    const std::size_t mark = std::min(words.find('?'), words.size());
    query_ = words.substr(std::min(mark + 1, words.size()));
    words = words.substr(0, mark);
    if (!ParseWhole(words.substr(0, words.rfind('/')), broker_.value) || broker_.value < 1)
      broker_ = kNoBroker;
  }

  const metadata::Caller& caller() const { return caller_; }
  BrokerId broker() const { return broker_; }  // kNoBroker: no id was given

  std::optional<std::string_view> Value(std::string_view name) const {
    for (std::string_view rest = query_; !rest.empty();) {
      const std::string_view pair = rest.substr(0, rest.find('&'));
      if (pair.starts_with(name) && pair.substr(name.size()).starts_with('='))
        return pair.substr(name.size() + 1);
      rest.remove_prefix(std::min(pair.size() + 1, rest.size()));
    }
    return std::nullopt;
  }

  // False if it is there and no number.
  bool ReadNumber(std::string_view name, std::uint32_t& out) const {
    const auto value = Value(name);
    return !value || ParseWhole(*value, out);
  }

 private:
  const metadata::Caller& caller_;
  std::string_view query_;
  BrokerId broker_ = kNoBroker;
};

HttpAnswer Refused(std::string_view why) {
  return {.status = 400, .body = std::string(why) + "\n"};
}

std::string_view OrNone(const std::string& text) {
  return text.empty() ? std::string_view("-") : text;
}

std::string LineOf(const BrokerEntry& broker) {
  const auto yes = [](bool is) { return is ? "yes" : "no"; };
  return fmt::format("{} {} {} {} {} {} {} {} {}\n", broker.id.value, OrNone(broker.address),
                     broker.state, yes(broker.alive), yes(broker.votes), broker.replicas,
                     broker.leads, broker.directory.ToString(), OrNone(broker.rack));
}

HttpAnswer State(const Question& question, const Source& source) {
  const auto state = source.StateOf(question.broker());
  if (!state) {
    return {.status = 404, .body = fmt::format("there is no broker {}\n", question.broker().value)};
  }
  std::string out =
      fmt::format("state {}\nleads {}\nreplicas {}\nbytes {}\nstuck {}\nalone {}\n", state->state,
                  state->leads, state->replicas, state->bytes, state->stuck, state->alone);
  for (const auto& reason : state->reasons) out += reason + "\n";
  return {.body = std::move(out)};
}

HttpAnswer Add(const Question& question, const Source& source) {
  AdditionRequest wish{.broker = question.broker()};
  if (const auto named = question.Value("uuid")) {
    const auto directory = Uuid::Parse(*named);
    if (!directory) return Refused("uuid: a directory's UUID is expected");
    wish.directory = *directory;
  }
  return source.AddBroker(wish, question.caller());
}

HttpAnswer Replace(const Question& question, const Source& source) {
  const auto directory = Uuid::Parse(question.Value("uuid").value_or(""));
  if (!directory) return Refused("uuid: a directory's UUID is expected");
  ReplacementRequest wish{.broker = question.broker(), .directory = *directory};
  if (!question.ReadNumber("accept_loss", wish.losses_accepted))
    return Refused("accept_loss: a number of partitions is expected");
  return source.ReplaceBroker(wish, question.caller());
}

template <StateChange kChange>
HttpAnswer Change(const Question& question, const Source& source) {
  StateRequest wish{.broker = question.broker(), .change = kChange};
  if (!question.ReadNumber("accept_offline", wish.offline_accepted))
    return Refused("accept_offline: a number of partitions is expected");
  return source.ChangeState(wish, question.caller());
}

HttpAnswer AboutOne(const HttpRequest& request, const Source& source,
                    HttpAnswer (*answer)(const Question&, const Source&)) {
  const Question question(request);
  if (question.broker() == kNoBroker) return Refused("a broker's id is expected, from 1 on");
  return answer(question, source);
}

}  // namespace

HttpAnswer AnswerBrokers(const HttpRequest&, const Source& source) {
  return {.later = [&source](Tell tell) {
    source.Brokers([tell = std::move(tell)](const Result<std::vector<BrokerEntry>>& brokers) {
      if (!brokers) return tell({.status = 503, .body = brokers.error().text + "\n"});
      HttpAnswer out;
      for (const auto& broker : *brokers) out.body += LineOf(broker);
      tell(std::move(out));
    });
  }};
}

HttpAnswer AnswerState(const HttpRequest& request, const Source& source) {
  return AboutOne(request, source, &State);
}

HttpAnswer AnswerAdd(const HttpRequest& request, const Source& source) {
  return AboutOne(request, source, &Add);
}

HttpAnswer AnswerReplace(const HttpRequest& request, const Source& source) {
  return AboutOne(request, source, &Replace);
}

HttpAnswer AnswerDrain(const HttpRequest& request, const Source& source) {
  return AboutOne(request, source, &Change<StateChange::kDrain>);
}

HttpAnswer AnswerUndrain(const HttpRequest& request, const Source& source) {
  return AboutOne(request, source, &Change<StateChange::kUndrain>);
}

HttpAnswer AnswerDecommission(const HttpRequest& request, const Source& source) {
  return AboutOne(request, source, &Change<StateChange::kDecommission>);
}

}  // namespace kronika::broker::admin
