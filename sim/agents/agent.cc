#include "sim/agents/agent.h"

#include <algorithm>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "engine/agent/access.h"
#include "engine/base/check.h"
#include "engine/base/checksum.h"
#include "engine/base/overloaded.h"
#include "engine/node/node.h"

namespace cachalot::sim {

namespace {

// A recount is slow. It follows each turn with a message of a client, and one
// in so many others.
constexpr uint64_t kRecountEvery = 8;

// Stands in for SHA-256: no simulated client looks for a collision.
uint64_t Digest(absl::string_view name, uint64_t secret) {
  return Checksum(absl::StrCat(secret, " ", name)) | 1;
}

CustodianOptions WithDigest(CustodianOptions options) {
  options.functions.value.digest = Digest;
  return options;
}

AccessChanged MakeRules() {
  using enum Right;
  const KeyPattern all = {.is_prefix = true};
  return {.rules = {{{kUserName}, {kAcquire, kForce, kAdminister}, all},
                    {{kCertificateName}, {kAcquire, kForce, kAdminister}, all},
                    {{kRestrictedName},
                     {kAcquire, kForce},
                     {kUnrestrictedPrefix, true}}},
          .trusts_local_users = true};
}

}  // namespace

Agent::Agent(HostId host, const CustodianOptions& options, Judge* judge)
    : host_(host),
      judge_(judge),
      custodian_(WithDigest(options)),
      remote_max_(options.limits.remote_connections * 8 / 7 + 1) {
  Step(Now(), MakeRules());
}

void Agent::Embed(const World& world, Chance chance) {
  embedder_.emplace(world, host_, chance, judge_, step_);
  due_ = world.now();
}

void Agent::Receive(const World& world, Incoming&& incoming) {
  inbox_.push_back(std::move(incoming));
  has_work_ = true;
  due_ = world.now();
}

EmbeddedCaller& Agent::Call(const World& world) {
  has_work_ = true;
  due_ = world.now();
  return caller_;
}

void Agent::Step(const Now& now, AgentEvent&& event) {
  audit_.Before(custodian_, now, event);
  spare_ = custodian_.Step(now, std::move(event), std::move(spare_));
  audit_.After(custodian_, now, spare_);
  for (AgentAction& action : spare_) {
    std::visit(
        Overloaded{
            [this](RequestSubmitted& submitted) {
              submissions_.push_back(std::move(submitted));
            },
            [this](RequestWithdrawn withdrawn) {
              withdrawals_.push_back(withdrawn.request);
            },
            [this](LeaveRequested how) { leaves_.push_back(how); },
            [this](SendReply& send) { replies_.push_back(std::move(send)); },
            [this](SendGreeting& send) {
              greetings_.push_back(std::move(send));
            },
            [](PassToDriver&) { CHECK(false) << "no client asks the driver"; },
            [this](ForgetClient forget) { closed_.erase(forget.connection); },
            [this](TellEmbedder& tell) {
              undelivered_.push_back(std::move(tell.event));
            },
            [](LogChange&) {}, [](LogDenial&) {}},
        action);
  }
}

void Agent::DeliverToEmbedder(const World& world) {
  if (undelivered_.empty()) return;
  for (EmbedderEvent& event : std::exchange(undelivered_, {})) {
    if (caller_.Owns(event)) {
      caller_.Hear(std::move(event), notices_);
    } else {
      embedder_.value().Hear(world, event);
    }
  }
}

void Agent::Stepped(const World& world, const Actions& actions) {
  if (embedder_.has_value()) embedder_->FollowClock(world);
  bool has_news = false;
  for (const Action& action : actions) {
    if (const auto* session = std::get_if<AnnounceSession>(&action)) {
      Step(world.Read(host_), *session);
      if (session->session != SessionId())
        cluster_ = world.node(host_)->identity().cluster;
      if (embedder_.has_value()) embedder_->OnSession(*session);
      has_news = true;
    } else if (const auto* answer = std::get_if<AnswerRequest>(&action)) {
      const auto own = own_numbers_.find(answer->request);
      if (own == own_numbers_.end()) {
        notices_.push_back(
            {host_, *answer});  // a test has asked the node itself
        continue;
      }
      const RequestId number = own->second;
      world_numbers_.erase(number);
      Step(world.Read(host_), AnswerRequest{number, answer->answer});
      const Custody* const granted = custodian_.FindGrant(answer->answer.token);
      if (granted == nullptr || granted->request != number) {
        own_numbers_.erase(own);
      }
      has_news = has_work_ = true;
    } else if (const auto* notice = std::get_if<NotifyHolder>(&action)) {
      if (!notice->anchor.IsNone()) {
        Step(world.Read(host_), *notice);
        has_news = has_work_ = true;
      }
      const auto own = own_numbers_.find(notice->request);
      if (own == own_numbers_.end()) continue;
      NotifyHolder translated = *notice;
      translated.request = own->second;
      if (notice->belief == Belief::kLost) {
        own_numbers_.erase(own);
        // The Custodian must have waited for the holder before the leave.
        const bool has_left = is_leaving() &&
                              !custodian_.leave().awaits_holders() &&
                              notice->reason == LossReason::kLeft;
        if (embedder_.has_value() && !has_left)
          embedder_->EndUse(world, notice->token);
      }
      Step(world.Read(host_), translated);
      has_news = has_work_ = true;
    } else if (const auto* standing = std::get_if<AnnounceStanding>(&action)) {
      standing_ = *standing;
    } else if (const auto* refused = std::get_if<LeaveRefused>(&action)) {
      Step(world.Read(host_), *refused);
      has_work_ = true;
    }
    DeliverToEmbedder(world);
  }
  if (has_news && has_had_clients_) TellPromises(world);
  ReportAudit(world);
  // The clocks may have jumped, or the process may have been resumed.
  due_ = has_work_ ? world.now() : FindDue(world);
}

RealInstant Agent::FindDue(const World& world) const {
  const RealInstant due = world.clock(host_).When(custodian_.NextDeadline());
  return embedder_.has_value()
             ? std::min(due, std::max(embedder_->due(), world.now()))
             : due;
}

// The most that the agent would promise now, whether or not its holder asks.
void Agent::TellPromises(const World& world) {
  const CustodyTable& grants = custodian_.grants();
  for (const FencingToken token : grants.ListTokens()) {
    const Custody& custody = *grants.Find(token);
    // A grant that no client has heard of may be undone at any time.
    if (!custody.is_portable() || custody.promised_end == FastInstant())
      continue;
    judge_->NoteAgentPromise(world, host_, cluster_, custody.key, token,
                             grants.PromisableEnd(custody));
  }
}

void Agent::ReportAudit(const World& world) {
  if (Complaint complaint = audit_.TakeComplaint())
    judge_->Complain(world, host_, *std::move(complaint));
}

void Agent::BeginLeave(const World& world, const LeaveRequested& how,
                       bool hands_over) {
  const bool was_kicked = standing_.was_kicked;
  Step(world.Read(host_),
       LeaveBegun{
           {.reason = was_kicked ? LossReason::kKicked : LossReason::kLeft,
            .hands_over = hands_over,
            .lets_clients_move = !hands_over && !was_kicked},
           how});
  has_work_ = true;
  due_ = world.now();
}

void Agent::RunTurn(World& world) {
  due_ = RealInstant::Never();
  if (world.IsPaused(host_)) return;
  has_work_ = false;
  const Now now = world.Read(host_);
  const bool recounts = ++turns_ % kRecountEvery == 0 || !inbox_.empty();
  std::vector<Incoming> inbox = std::exchange(inbox_, {});
  for (size_t i = 0; i < inbox.size(); ++i) {
    const bool has_hung_up = absl::c_any_of(
        absl::MakeSpan(inbox).subspan(i), [&](const Incoming& later) {
          return later.connection == inbox[i].connection &&
                 std::holds_alternative<Closed>(later.what);
        });
    Handle(world, now, std::move(inbox[i]), has_hung_up);
  }
  if (embedder_.has_value() && embedder_->due() <= world.now()) {
    DeliverToEmbedder(world);
    embedder_->Act(world);
    DeliverToEmbedder(world);
  }
  Step(now, TurnEnded());
  DeliverToEmbedder(world);
  Submit(world);
  if (recounts) {
    custodian_.CheckInvariants();
    audit_.Recount(custodian_);
  }
  ReportAudit(world);
  for (const LeaveRequested& how : std::exchange(leaves_, {}))
    world.LeaveNow(host_, how);
  due_ = FindDue(world);
}

void Agent::Handle(const World& world, const Now& now, Incoming&& incoming,
                   bool has_hung_up) {
  const ConnectionId id = incoming.connection;
  if (std::holds_alternative<Opened>(incoming.what))
    return Accept(now, incoming);
  if (std::holds_alternative<Died>(incoming.what)) {
    return Step(now, ClientDied{id});
  }
  const ClientConnection* const client = custodian_.FindClient(id);
  if (client == nullptr || !client->is_open)
    return;  // this agent has closed it
  if (std::holds_alternative<Closed>(incoming.what)) return Close(now, id);
  Step(now, RequestReceived{.connection = id,
                            .request = ToClientRequest(std::get<LocalRequest>(
                                std::move(incoming.what))),
                            .has_hung_up = has_hung_up});
  Greet(world);
}

void Agent::Accept(const Now& now, const Incoming& incoming) {
  const ConnectionId id = incoming.connection;
  if (incoming.identity.is_remote()) {
    if (remote_.size() == remote_max_) {
      const ConnectionId chosen = custodian_.ChooseToClose(
          /*is_remote=*/true, [](ConnectionId) { return false; });
      if (chosen == ConnectionId()) return closes_.push_back(id);
      Close(now, chosen);
    }
    remote_.insert(id);
  }
  has_had_clients_ = true;
  Step(now, ClientConnected{id, incoming.identity, {}, {incoming.name}});
  if (incoming.has_lifeline) Step(now, LifelineReceived{id});
  if (!incoming.is_direct) Step(now, ProxyDetected{id});
}

void Agent::Close(const Now& now, ConnectionId id) {
  closes_.push_back(id);
  remote_.erase(id);
  closed_.insert(id);
  Step(now, ClientDisconnected{id});
}

void Agent::Greet(const World& world) {
  const Node& node = *world.node(host_);
  for (SendGreeting& send : std::exchange(greetings_, {})) {
    AgentReply reply = {.id = send.id, .answer = {.outcome = Outcome::kOk}};
    reply.greeting.Make() = {
        .version = kAgentProtocolVersion,
        .member = node.id(),
        .member_name = HostName(host_),
        .cluster = node.identity().cluster,
        .cluster_name = node.options().cluster,
        .has_leader = standing_.has_leader,
        .has_session = standing_.has_session && !is_leaving(),
        .caller = std::move(send.caller),
        .scopes = std::move(send.scopes)};
    replies_.push_back({send.connection, std::move(reply)});
  }
}

void Agent::Submit(World& world) {
  const std::vector<RequestId> withdrawals = std::exchange(withdrawals_, {});
  for (RequestSubmitted& submitted : std::exchange(submissions_, {})) {
    const RequestId number =
        world.SubmitToNode(host_, std::move(submitted.body));
    own_numbers_[number] = submitted.request;
    world_numbers_[submitted.request] = number;
  }
  for (const RequestId own : withdrawals) {
    const auto number = world_numbers_.find(own);
    if (number != world_numbers_.end())
      world.WithdrawFromNode(host_, number->second);
  }
  for (const ConnectionId id : closed_)
    CHECK(custodian_.FindClient(id) != nullptr) << "connection " << id;
}

}  // namespace cachalot::sim
