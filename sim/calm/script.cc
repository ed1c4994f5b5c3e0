#include "sim/calm/script.h"

#include <utility>
#include <vector>

#include "sim/calm/steps.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

ScriptedClient::ScriptedClient(Stage& stage, HostId host,
                               const Options& options)
    : stage_(stage),
      host_(host),
      secret_(options.secret),
      first_caller_(options.first_caller) {
  connection_ = stage.clients().Connect(
      stage.world(),
      {.host = host,
       .is_direct = options.machine == 0,
       .has_lifeline = options.has_lifeline},
      {.principal = options.machine == 0 ? 1U : 2U, .machine = options.machine},
      [this](Replied&& replied) {
        const uint64_t id = replied.reply.id;
        stage_.Demand(replies_.emplace(id, std::move(replied.reply)).second,
                      "a request has one reply");
      });
}

uint64_t ScriptedClient::Send(LocalRequest request) {
  if (request.id == 0) request.id = ++last_id_;
  const uint64_t id = request.id;
  if (secret_ != 0) {
    request.secret = secret_;
    request.first_caller = first_caller_;
    request.is_portable = true;
  }
  stage_.clients().connections().Send(stage_.world().now(), connection_,
                                      Side::kAgent, std::move(request));
  return id;
}

AgentReply ScriptedClient::Expect(uint64_t id, Outcome outcome,
                                  absl::Duration within) {
  const std::string claim =
      Say("request ", id, " of a script is answered \"", outcome, "\"");
  if (!stage_.Await(claim, within, [&] { return replies_.contains(id); }))
    return {};
  AgentReply reply = std::move(replies_.extract(id).mapped());
  stage_.Demand(reply.answer.outcome == outcome,
                Say(claim, ", and not \"", reply.answer.outcome, ": ",
                    reply.answer.text, "\""));
  return reply;
}

uint64_t ScriptedClient::ExpectWait(uint64_t id, absl::Duration time) {
  stage_.Wait(time);
  stage_.Demand(!replies_.contains(id),
                Say("request ", id, " of a script waits for ", time));
  return id;
}

LeaseReport ScriptedClient::ExpectNotice(Outcome outcome,
                                         absl::Duration within) {
  const std::vector<LeaseReport> notices =
      Expect(Send(MakeListener(kEpisodeTtl)), Outcome::kOk, within).leases;
  return stage_.Demand(notices.size() == 1 && notices[0].outcome == outcome,
                       Say("there is one notice, \"", outcome, "\""))
             ? notices[0]
             : LeaseReport();
}

void ScriptedClient::StayThroughALeave() {
  constexpr absl::Duration kTimeToMove = absl::Seconds(4);
  constexpr int kGreetings = 8;
  const LocalRequest greeting = {.operation = LocalOperation::kStatus,
                                 .is_greeting = true};
  Ask(greeting);
  stage_.world().Leave(host_);
  for (int i = 0; i < kGreetings; ++i) {
    Send(greeting);
    stage_.Wait(kTimeToMove / kGreetings);
  }
}

bool ScriptedClient::IsIdle() const {
  return !stage_.has_failed() && stage_.clients().custodian(host_).FindStake(
                                     connection_) == ConnectionStake::kNothing;
}

bool ScriptedClient::IsConnected() const {
  return stage_.clients().connections().IsIntact(connection_);
}

void ScriptedClient::Close() {
  stage_.clients().connections().Close(stage_.world().now(), connection_,
                                       Side::kClient);
}

void ScriptedClient::Die() {
  Connections& connections = stage_.clients().connections();
  connections.NoteDeath(stage_.world().now(),
                        connections.ends(connection_).application);
}

LocalRequest MakeAcquire(const std::string& key,
                         const std::string& idempotency_key) {
  return {.operation = LocalOperation::kAcquire,
          .lock = {key, kEpisodeTtl, kEpisodeTtl, "script"},
          .idempotency_key = idempotency_key};
}

LocalRequest About(LocalOperation operation, const std::string& key,
                   FencingToken token) {
  return {.operation = operation, .lock = {key, kEpisodeTtl}, .token = token};
}

LocalRequest MakeListener(absl::Duration wait) {
  return {.operation = LocalOperation::kAwaitNotices, .lock = {.wait = wait}};
}

uint64_t MakeSecret(Stage& stage) { return stage.world().steps() << 16; }

}  // namespace cachalot::sim
