// DescribeUserScramCredentials and AlterUserScramCredentials (keys 50 and 51), version 0.
//
// A salted password is enough to log in. So it is taken only over TLS, and it does not leave this
// file: the controller and the log get the verifier. Source: KIP-554.
//
// Fields of Kronika's own carry verifiers into a backup and back, only over TLS (decision 0035).
#include <map>

#include "broker/kafka/api/access_changes.h"
#include "broker/kafka/api/serve.h"
#include "proto/kafka/alter_user_scram_credentials.h"
#include "proto/kafka/describe_user_scram_credentials.h"

namespace kronika::broker {
namespace {

using AlterRequest = kafka::AlterUserScramCredentialsRequest;
using AlterResponse = kafka::AlterUserScramCredentialsResponse;
using DescribeRequest = kafka::DescribeUserScramCredentialsRequest;
using DescribeResponse = kafka::DescribeUserScramCredentialsResponse;

constexpr std::size_t kUsersPerRequestMax = 1000;  // their keys are computed on the loop

template <class Response>
auto& AddResult(Response& response, std::string_view user, const AccessOutcome& outcome) {
  auto& out = response.results.emplace_back();
  out.user = user;
  out.error_code = outcome.error;
  out.error_message.reset();
  if (outcome.error != KafkaError::kNone) out.error_message = outcome.text;
  return out;
}

void DescribeUser(const metadata::Image& image, std::string_view user, bool with_verifiers,
                  DescribeResponse& response) {
  auto& out = AddResult(response, user, {});
  for (const ScramMechanism mechanism : kScramMechanisms) {
    const ScramVerifier* verifier = image.FindVerifier(user, mechanism);
    if (!verifier) continue;
    auto& credential = out.credential_infos.emplace_back();
    credential.mechanism = std::to_underlying(mechanism);
    credential.iterations = verifier->iterations;
    if (!with_verifiers) continue;
    credential.salt = Slice::CopyOf(verifier->salt);
    credential.stored_key = Slice::CopyOf(verifier->stored_key.Reveal());
    credential.server_key = Slice::CopyOf(verifier->server_key.Reveal());
  }
  if (!out.credential_infos.empty()) return;
  out.error_code = KafkaError::kResourceNotFound;
  out.error_message = "Attempt to describe a user credential that does not exist";
}

void AnswerDescribe(const Services& services, const RequestContext& context,
                    Allowed<DescribeRequest> request, Reply<DescribeResponse> reply) {
  if (request->with_verifiers && !context.encrypted) {
    return reply(MakeErrorResponse(
        *request, KafkaError::kUnacceptableCredential,
        "SCRAM credentials can be exported only over TLS: connect to an SSL or SASL_SSL listener"));
  }
  const auto image = services.metadata->Image();
  // Unless rights are enforced, the gate lets everybody through.
  const bool checked =
      image->rights == metadata::RightsMode::kEnforce || context.caller->super_user;
  if (request->with_verifiers && !checked) {
    return reply(MakeErrorResponse(*request, KafkaError::kClusterAuthorizationFailed,
                                   "only a super user can export SCRAM credentials while ACLs are "
                                   "not enforced; use --no-access to skip users"));
  }
  std::map<std::string_view, int> mentions;
  if (request->users) {
    for (const auto& user : *request->users) ++mentions[user.name];
  }
  if (mentions.empty())
    image->users.ForEach([&](const auto& key, const auto&) { mentions[key.first] = 1; });
  DescribeResponse response;
  response.error_message.reset();
  for (const auto& [user, count] : mentions) {
    if (count == 1) {
      DescribeUser(*image, user, request->with_verifiers, response);
    } else {
      AddResult(response, user, {KafkaError::kDuplicateResource, "The user is named twice."});
    }
  }
  reply(response);
}

// Without a salted password the keys are the request's. CheckAccessChange refuses missing ones.
metadata::VerifierSet ReadUpsertion(const AlterRequest::Upsertion& in) {
  const ScramMechanism mechanism{in.mechanism};
  metadata::VerifierSet out{.user = std::string(in.name),
                            .verifier = {.mechanism = mechanism,
                                         .salt = std::string(in.salt.text()),
                                         .iterations = in.iterations,
                                         .stored_key = Secret(in.stored_key.text()),
                                         .server_key = Secret(in.server_key.text())}};
  if (metadata::CheckUser(out.user, mechanism) ||
      in.salted_password.size() != ScramKeyBytes(mechanism))
    return out;
  out.verifier =
      MakeVerifier(mechanism, Secret(in.salted_password.text()), in.salt.text(), in.iterations);
  return out;
}

// What holds for every user of the request.
AccessOutcome CheckRequest(bool encrypted, std::size_t users) {
  if (!encrypted) {
    return {KafkaError::kUnacceptableCredential,
            "user credentials can be changed only over TLS: connect to an SSL or SASL_SSL "
            "listener, and do not reuse a password that was sent over this connection"};
  }
  if (users > kUsersPerRequestMax)
    return {KafkaError::kInvalidRequest,
            fmt::format("one request may change {} users at most", kUsersPerRequestMax)};
  return {};
}

void AnswerAlter(const Services& services, const RequestContext& context,
                 Allowed<AlterRequest> request, Reply<AlterResponse> reply) {
  std::map<std::string_view, int> mentions;
  for (const auto& deletion : request->deletions) ++mentions[deletion.name];
  for (const auto& upsertion : request->upsertions) ++mentions[upsertion.name];
  AlterResponse response;
  const AccessOutcome whole = CheckRequest(context.encrypted, mentions.size());
  if (whole.error != KafkaError::kNone) {
    for (const auto& mention : mentions) AddResult(response, mention.first, whole);
    return reply(response);
  }
  for (const auto& [user, count] : mentions) {
    if (count == 1) continue;
    AddResult(response, user,
              {KafkaError::kDuplicateResource,
               "A user credential cannot be altered twice in the same request"});
  }
  std::vector<metadata::AccessChange> changes;
  std::vector<std::string> users;  // of the changes
  for (const auto& deletion : request->deletions) {
    if (mentions[deletion.name] > 1) continue;
    users.emplace_back(deletion.name);
    changes.emplace_back(
        metadata::VerifierRemoved{users.back(), ScramMechanism{deletion.mechanism}});
  }
  for (const auto& upsertion : request->upsertions) {
    if (mentions[upsertion.name] > 1) continue;
    users.emplace_back(upsertion.name);
    changes.emplace_back(ReadUpsertion(upsertion));
  }
  if (users.empty()) return reply(response);
  ForwardAccessChanges(
      services, *context.caller, std::move(changes),
      [response = std::move(response), users = std::move(users),
       reply = std::move(reply)](const std::vector<AccessOutcome>& outcomes) mutable {
        for (std::size_t i = 0; i < users.size(); ++i) AddResult(response, users[i], outcomes[i]);
        reply(response);
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeUserScramCredentials, &broker::AnswerDescribe)
KRONIKA_SERVE_WITH(AlterUserScramCredentials, &broker::AnswerAlter)
