#include "sim/audit/request_audit.h"

#include <set>
#include <variant>

#include "absl/strings/match.h"
#include "engine/agent/protocol.h"
#include "engine/record/steps.h"

namespace cachalot::sim {
namespace {

// All fields that an agent reads.
std::string ToBytes(ClientRequest request) {
  if (auto* const acquire = request.as<AcquireLock>())
    acquire->lock.releases_itself = acquire->terms.hears_revocation;
  // Each lease has its own.
  if (auto* const batch = request.as<RenewBatch>()) batch->terms.ttl = {};
  std::string bytes;
  AppendAgentEvent(Now(), MakeRequestEvent({}, std::move(request)), bytes);
  return bytes;
}

Complaint CheckEncoding(const ClientRequest& request) {
  LocalRequest encoded = ToLocalRequest(ClientRequest(request));
  const int operation = static_cast<int>(encoded.operation);
  if (ToBytes(ToClientRequest(std::move(encoded))) == ToBytes(request))
    return std::nullopt;
  return Say("would read another request from the encoding of operation ",
             operation);
}

const std::vector<KeyDemand>* FindOtherKeys(const ClientRequest& request) {
  if (const auto* const acquire = request.as<AcquireLock>())
    return &acquire->lock.also;
  if (const auto* const cancel = request.as<CancelAcquire>())
    return &cancel->also;
  const auto* const grant = request.as<GrantRequest>();
  return grant == nullptr ? nullptr : &grant->also;
}

}  // namespace

std::optional<bool> RequestAudit::MustDeny(const ClientRequest& request) const {
  if (request.is<RenewBatch, AwaitNotices, WithdrawWait, ListMembersRequest,
                 StatusRequest>()) {
    return false;
  }
  if (IsAnchor(request.key()) || request.is<ListLocksRequest>())
    return std::nullopt;
  bool is_allowed = absl::StartsWith(request.key(), restriction_.prefix);
  if (const std::vector<KeyDemand>* const others = FindOtherKeys(request)) {
    for (const KeyDemand& other : *others) {
      if (IsAnchor(other.key)) return std::nullopt;
      is_allowed &= absl::StartsWith(other.key, restriction_.prefix);
    }
  }
  return !is_allowed;
}

Complaint RequestAudit::Before(const AgentEvent& event) {
  must_deny_.reset();
  if (const auto* const connected = std::get_if<ClientConnected>(&event)) {
    connections_[connected->connection].is_restricted =
        connected->names.front() == restriction_.name;
  } else if (const auto* const gone = std::get_if<ClientDisconnected>(&event)) {
    connections_.erase(gone->connection);
  }
  const auto* const received = std::get_if<RequestReceived>(&event);
  if (received == nullptr || received->connection == kEmbedder)
    return std::nullopt;
  const ClientRequest& request = received->request;
  Connection& connection = connections_.at(received->connection);
  connection.open.emplace(request.id,
                          request.is<AwaitNotices, GrantRequest::AwaitLoss>());
  must_deny_ = connection.is_restricted ? MustDeny(request) : false;
  is_batch_ = request.is<RenewBatch>();
  return CheckEncoding(request);
}

Complaint RequestAudit::After(const AuditedStep& step) {
  Complaint complaint;
  bool has_denied = false;
  bool has_logged = false;
  for (const AgentAction& action : step.actions) {
    has_logged |= std::holds_alternative<LogDenial>(action);
    if (const auto* const send = std::get_if<SendReply>(&action)) {
      has_denied |= send->reply.is_denied;
      complaint =
          Either(complaint, TakeAnswer(send->connection, send->reply.id));
    } else if (const auto* const greet = std::get_if<SendGreeting>(&action)) {
      complaint = Either(complaint, TakeAnswer(greet->connection, greet->id));
      complaint = Either(complaint, CheckScopes(*greet));
    }
  }
  if (!must_deny_.has_value()) return complaint;
  if (has_denied != *must_deny_) {
    return has_denied ? "denies a request that a rule allows"
                      : "admits a request that no rule allows";
  }
  if (has_logged != has_denied && !is_batch_)
    return "logs other denials than it sends";
  return complaint;
}

Complaint RequestAudit::TakeAnswer(ConnectionId connection, uint64_t id) {
  const auto found = connections_.find(connection);
  if (found == connections_.end() || !found->second.open.extract(id).empty())
    return std::nullopt;
  return Say("answers request ", id, ", which is not open");
}

Complaint RequestAudit::CheckScopes(const SendGreeting& greeting) const {
  const bool is_restricted = connections_.at(greeting.connection).is_restricted;
  if (greeting.scopes == std::vector{is_restricted ? restriction_.prefix : ""})
    return std::nullopt;
  return Say("greets ", greeting.caller, " with other scopes than its rules");
}

Complaint RequestAudit::Recount(
    const std::vector<const NodeCall*>& calls) const {
  std::set<std::pair<ConnectionId, uint64_t>> served;
  for (const NodeCall* const call : calls)
    served.emplace(call->origin.to.connection, call->origin.to.id);
  for (const auto& [number, connection] : connections_) {
    for (const auto& [id, awaits_notice] : connection.open) {
      if (!awaits_notice && !served.contains({number, id}))
        return Say("has dropped request ", id, " without an answer");
    }
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
