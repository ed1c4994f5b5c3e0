#include "sim/agents/application.h"

#include <algorithm>
#include <set>
#include <variant>

#include "absl/strings/str_cat.h"
#include "sim/clients/history.h"

namespace cachalot::sim {

namespace {

// The very agent that has a grant may come back with another cluster's disk.
// A release that goes to any other foreign agent is the holder's fault.
void NoteStrayRelease(const Application::Witnesses& witnesses,
                      const AgentChooser::Link* link,
                      const ClientRequest& request) {
  if (!request.is<GrantRequest::Release>() || request.token().IsNone() ||
      link == nullptr)
    return;
  const Greeting agent = link->greeting.value_or(Greeting());
  for (const ClusterId cluster : witnesses.judge->clusters()) {
    if (agent.cluster.IsNone() || cluster == agent.cluster) continue;
    const LockTable& table = witnesses.judge->table(cluster);
    const Answer held =
        table.Get({absl::StrCat(request.key()), request.token()}, table.time());
    for (const LockInfo& lock : held.locks) {
      if (lock.holder_name == agent.member_name)
        witnesses.answers->NoteOutOfReach(lock.owner);
    }
  }
}

// Most simulated locks are released before a quarter of their lease has passed.
absl::Duration RenewalInterval(const ApplicationOptions& options,
                               absl::Duration ttl) {
  return options.shares_early() ? std::min(ttl / 4, absl::Milliseconds(200))
                                : ttl / 4;
}

}  // namespace

Application::Application(ApplicationId id, ApplicationOptions options,
                         const Witnesses& witnesses)
    : id_(id),
      options_(std::move(options)),
      witnesses_(witnesses),
      holder_({.agents = options_.has_one_name ? 1 : options_.agents.size(),
               .role = options_.role,
               // As with `lock`, a script's token alone proves its grant.
               .secret = options_.role == HolderRole::kScript ? 0 : id.value(),
               .salt = id.value() << 32,
               .sharing = options_.sharing}) {}

FastInstant Application::Read(const World& world) const {
  return FastInstant::FromNanoseconds(options_.clock.At(world.now()));
}

RealInstant Application::When(FastInstant instant) const {
  return instant == FastInstant::Never()
             ? RealInstant::Never()
             : options_.clock.When(instant.nanoseconds());
}

std::string Application::Label(RequestId request) const {
  return absl::StrCat("holder ", id_.value(), ".", request.value());
}

HostId Application::Resolve(size_t agent) {
  if (options_.has_one_name) agent = next_address_++ % options_.agents.size();
  return options_.agents[agent];
}

std::vector<RequestId> Application::ListAcquires() const {
  std::vector<RequestId> requests;
  requests.reserve(acquires_.size());
  for (const auto& [request, acquiring] : acquires_)
    requests.push_back(request);
  return requests;
}

// --- What the program does ---------------------------------------------------

RequestId Application::Submit(const World& world, Request&& body) {
  last_request_ = last_request_.Next();
  ++unanswered_;
  holder_.Submit(Read(world), last_request_, std::move(body));
  due_ = world.now();
  return last_request_;
}

RequestId Application::Acquire(const World& world, AcquireRequest request) {
  request.owner = Label(last_request_.Next());
  if (witnesses_.workload != nullptr) {
    witnesses_.workload->NoteOutsideAcquire(world.now(), request);
  }
  acquires_[last_request_.Next()] = {request, world.now(), !cluster_.IsNone()};
  return Submit(world, std::move(request));
}

RequestId Application::Search(const World& world, ClientRequest request,
                              absl::Duration timeout) {
  search_.emplace(Read(world), std::move(request), timeout, holder_);
  due_ = world.now();
  return last_request_ = last_request_.Next();
}

void Application::Withdraw(const World& world, RequestId request) {
  holder_.Withdraw(Read(world), request);
  due_ = world.now();
}

void Application::Write(const World& world, FencingToken token,
                        const std::string& key) {
  const Lease* const lease = holder_.Find(token);
  const std::string value = witnesses_.answers->NoteWrite(
      held_.at(token).belief.cluster, key, token,
      lease != nullptr && lease->orders_writes, world.now());
  writes_[Submit(world, SetValueRequest{key, token, value, /*stays=*/true})] =
      value;
}

void Application::Release(const World& world, FencingToken token) {
  Held held = std::move(held_.extract(token).mapped());
  EndBelief(world, held, world.now());
  witnesses_.answers->NoteUnwanted(id_.value(), Label(held.request),
                                   "was released");
  witnesses_.answers->NoteUndoing(Label(held.request), held.belief.cluster,
                                  token);
  Submit(world, ReleaseRequest{held.belief.keys[0].key, token});
}

void Application::Revoke(const World& world, const std::string& key) {
  Submit(world, RevokeRequest{.key = key, .reason = "simulated"});
}

void Application::Quit(const World& world) {
  while (!held_.empty()) Release(world, held_.begin()->first);
  for (const RequestId request : ListAcquires()) Withdraw(world, request);
}

void Application::Close(const World& world) {
  holder_.Close(Read(world), LossReason::kClosed);
  due_ = world.now();
}

void Application::TakeOver(const World& world) {
  holder_.TakeOver(Read(world), FastInstant());
  due_ = world.now();
}

void Application::SendRaw(const World& world, LocalRequest request) {
  const AgentChooser::Link* const link = holder_.chooser().active();
  if (link == nullptr) return;
  request.secret = id_.value();
  holder_.output().sends.push_back(
      {link->id, ToClientRequest(std::move(request))});
  due_ = world.now();
}

void Application::Run(const World& world, Program* program) {
  program_ = program;
  due_ = std::max(world.now(), paused_until_);
}

// --- Its driver --------------------------------------------------------------

void Application::Receive(const World& world, LinkId link, HostId host,
                          Arrival&& what) {
  inbox_.push_back({link, host, std::move(what)});
  due_ = std::max(world.now(), paused_until_);
}

void Application::Pause(RealInstant until) {
  due_ = paused_until_ = std::max(paused_until_, until);
}

void Application::Die(const World& world, bool is_proven) {
  for (auto& [token, held] : held_) {
    EndBelief(world, held, is_proven ? world.now() : held.belief.until);
  }
  witnesses_.answers->Forget(id_.value());
}

void Application::RunTurn(const World& world) {
  for (Incoming& incoming : std::exchange(inbox_, {})) {
    Handle(world, std::move(incoming));
    Hear(world);
  }
  RunTimers(world);
  if (program_ != nullptr) program_->RunTurn();
  AdvanceSearch(world);
  holder_.OnTime(Read(world));
  Hear(world);
  holder_.CheckInvariants();
  NoteCancellations();
  NoteSharedRenewals();
  for (const auto& [link, request] : holder_.output().sends)
    NoteStrayRelease(witnesses_, holder_.chooser().Find(link), request);
  due_ = When(holder_.NextDeadline());
  if (program_ != nullptr) due_ = std::min(due_, program_->due());
  if (search_.has_value()) due_ = std::min(due_, When(search_->NextDeadline()));
  for (const auto& [token, held] : held_) {
    due_ = std::min({due_, held.renew_at, held.stop_at, held.belief.until});
  }
}

// The idempotency key begins with the salt plus the number of the request.
void Application::NoteCancellations() {
  for (const auto& [link, request] : holder_.output().sends) {
    const auto* const cancel = request.as<CancelAcquire>();
    if (cancel == nullptr || cluster_.IsNone()) continue;
    const std::string& key = cancel->idempotency_key;
    const RequestId number(std::stoull(key, nullptr, 16) - (id_.value() << 32));
    witnesses_.answers->NoteUndoing(
        Label(number), cluster_,
        witnesses_.judge->table(cluster_).last_token());
  }
}

void Application::NoteSharedRenewals() {
  for (const auto& [link, request] : holder_.output().sends) {
    const auto* const renew = request.as<GrantRequest::Renew>();
    if (renew == nullptr || renew->shared == nullptr) continue;
    std::set<FencingToken> wanted;
    for (const auto& [token, held] : held_) {
      if (held.stop_at == RealInstant::Never()) wanted.insert(token);
    }
    witnesses_.judge->shared_renewals().ObserveSending(
        request.token(), renew->shared->number, std::move(wanted));
  }
}

void Application::Handle(const World& world, Incoming&& incoming) {
  const FastInstant now = Read(world);
  if (std::holds_alternative<Opened>(incoming.what)) {
    const bool is_local = incoming.host == options_.home;
    return holder_.OnConnected(
        now, incoming.link,
        {.addresses = options_.has_one_name ? options_.agents.size() : 1,
         .caller = is_local ? kUserName : kCertificateName});
  }
  if (std::holds_alternative<Closed>(incoming.what)) {
    return holder_.OnDisconnected(now, incoming.link, "closed");
  }
  auto& [reply, cluster] = std::get<Replied>(incoming.what);
  host_ = incoming.host;
  cluster_ = cluster;
  holder_.OnReply(now, incoming.link, std::move(reply));
}

void Application::AdvanceSearch(const World& world) {
  if (!search_.has_value()) return;
  std::optional<Answer> result = search_->Advance(Read(world), holder_);
  if (!result.has_value()) return;
  search_.reset();
  listener_({host_, AnswerRequest{last_request_, *std::move(result)}});
}

void Application::RunTimers(const World& world) {
  for (auto next = held_.begin(); next != held_.end();) {
    auto& [token, held] = *next++;
    if (std::min(held.stop_at, held.belief.until) <= world.now()) {
      ++losses_;
      Release(world, token);
    } else if (held.renew_at <= world.now()) {
      held.renew_at = world.now() + RenewalInterval(options_, held.ttl);
      Submit(world, RenewRequest{held.belief.keys[0].key, token, held.ttl,
                                 /*is_routine=*/true});
    }
  }
}

// --- What it is told ---------------------------------------------------------

void Application::Hear(const World& world) {
  HolderOutput& out = holder_.output();
  for (AnswerRequest& answered : std::exchange(out.answers, {})) {
    if (search_.has_value()) {
      search_->OnAnswer(std::move(answered.answer));
      AdvanceSearch(world);
      continue;
    }
    OnAnswer(world, answered);
    if (listener_) listener_({host_, answered});
  }
  for (const LeaseNotice& notice : std::exchange(out.notices, {})) {
    OnNotice(world, notice.change);
    if (listener_) listener_({host_, notice.change});
  }
}

void Application::OnAnswer(const World& world, const AnswerRequest& answered) {
  const Answer& answer = answered.answer;
  if (unanswered_-- == 0) {
    witnesses_.judge->Complain(world, host_,
                               Label(answered.request) + " is answered twice");
  }
  if (const auto write = writes_.extract(answered.request)) {
    const Complaint complaint =
        witnesses_.answers->NoteWriteAnswer(write.mapped(), answer.outcome);
    if (complaint.has_value()) {
      witnesses_.judge->Complain(world, host_, *complaint);
    }
  }
  const auto acquire = acquires_.extract(answered.request);
  if (acquire.empty()) return;
  if (answer.outcome == Outcome::kOk) {
    return Believe(world, answered.request, acquire.mapped(), answer);
  }
  last_refusal_ = answer;
  if (!acquire.mapped().can_be_cancelled) return;
  witnesses_.answers->NoteUnwanted(
      id_.value(), Label(answered.request),
      Say("was answered \"", answer.outcome, "\""));
}

void Application::Believe(const World& world, RequestId number,
                          const Acquiring& acquiring, const Answer& answer) {
  const AcquireRequest& request = acquiring.request;
  ++grants_;
  Held& held = held_[answer.token];
  held = {.belief = {.who = absl::StrCat("holder ", id_.value()),
                     .cluster = cluster_,
                     .token = answer.token,
                     .keys = {{request.key, request.demand}},
                     .holding = request.holding,
                     .until = When(answer.lease_end)},
          .request = number,
          .ttl = request.ttl};
  held.belief.keys.append_range(request.also);
  if (options_.role == HolderRole::kLibrary) {
    held.renew_at = acquiring.began + RenewalInterval(options_, request.ttl);
  }
  witnesses_.judge->NoteHolderBelief(world, host_, held.belief);
  if (witnesses_.workload == nullptr) return;
  witnesses_.workload->RecordOutside(cluster_, {.client = held.belief.who,
                                                .kind = OperationKind::kLock,
                                                .key = request.key,
                                                .called = acquiring.began,
                                                .returned = world.now(),
                                                .outcome = Outcome::kOk,
                                                .demand = request.demand,
                                                .holding = request.holding,
                                                .token = answer.token});
}

// A loss shortens no promise: the program may be too busy to hear of it.
void Application::OnNotice(const World& world, const NotifyHolder& notice) {
  const auto found = held_.find(notice.token);
  if (found == held_.end()) return;
  Held& held = found->second;
  if (notice.reason != LossReason::kNone) {
    held.stop_at = std::min(held.stop_at, world.now() + options_.stops_within);
    held.renew_at = RealInstant::Never();
  }
  const RealInstant until = When(notice.lease_end);
  if (notice.belief == Belief::kLost || until <= held.belief.until) return;
  held.belief.until = until;
  witnesses_.judge->NoteHolderBelief(world, host_, held.belief);
}

void Application::EndBelief(const World& world, Held& held, RealInstant at) {
  HolderBelief& belief = held.belief;
  belief.until = std::min(belief.until, at);
  witnesses_.judge->NoteHolderBelief(world, host_, belief);
  if (witnesses_.workload == nullptr) return;
  witnesses_.workload->RecordOutside(belief.cluster,
                                     {.client = belief.who,
                                      .kind = OperationKind::kLost,
                                      .key = belief.keys[0].key,
                                      .called = belief.until,
                                      .token = belief.token});
}

}  // namespace cachalot::sim
