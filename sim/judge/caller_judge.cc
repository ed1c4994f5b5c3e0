#include "sim/judge/caller_judge.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/client/client.h"
#include "engine/consensus/consensus.h"
#include "engine/locks/token_counter.h"
#include "engine/types/cluster_time.h"
#include "engine/types/limits.h"
#include "engine/types/options.h"
#include "sim/checkers/complaint.h"
#include "sim/judge/evidence.h"
#include "sim/judge/mutual_exclusion.h"
#include "sim/world/instant.h"

namespace cachalot::sim {
namespace {

// How long a caller waits for its answer at most.
absl::Duration PatienceFor(const Request& request, const NodeOptions& options) {
  if (const auto* watch = std::get_if<WatchRequest>(&request)) {
    return watch->wait + options.lease.request_timeout;
  }
  const auto* acquire = std::get_if<AcquireRequest>(&request);
  const bool waits = acquire != nullptr && acquire->wait > absl::ZeroDuration();
  if (!waits) return options.lease.request_timeout;
  // The leader may still have to answer when the wait ends.
  return std::min(acquire->wait, limits::WaitMax()) +
         options.lease.request_timeout;
}

// Clusters that were bootstrapped apart cannot agree on their tokens. One pair
// in 1,024 draws the same low bits, and may then grant the same token.
bool SharesTokenBits(const Evidence& evidence, ClusterId cluster) {
  const auto bits = [&evidence](ClusterId id) {
    return evidence.clusters.at(id).table.last_token().number() %
           TokenCounter::kDenseStep;
  };
  for (const ClusterId other : evidence.cluster_order) {
    if (other != cluster && bits(other) == bits(cluster)) return true;
  }
  return false;
}

// Two clusters that were founded apart each have a lock of that key, until one
// of them ends.
std::string NameOfLock(const JudgedStep& step, const std::string& key) {
  if (!step.evidence.options.clusters_apart) return key;
  return absl::StrCat(key, "@", step.process.cluster.ToShortString());
}

// A grant never comes back, so one that can move now could when it was refused.
// Since no promise outlives its grant, a holder keeps its token if it reaches a
// member within its belief.
void NoteRefusedMove(const JudgedStep& step, const std::string& key,
                     const Portable& portable) {
  const auto cluster = step.evidence.clusters.find(step.cluster);
  if (portable.resumes.IsNone() || cluster == step.evidence.clusters.end())
    return;
  ++step.evidence.counters.portable.refusals;
  if (!cluster->second.model.CanResume(key, portable)) return;
  step.Fail(Say("the holder of ", key, " (token ", portable.resumes,
                ") is told that it is not held, but the grant lasts"));
}

}  // namespace

void CallerJudge::NoteRequest(const JudgedStep& step,
                              const RequestSubmitted& submitted) {
  ProcessRecord& process = step.process;
  answers_.ObserveRequest(submitted.request,
                          step.world.reading().fast +
                              PatienceFor(submitted.body, step.node.options()));
  if (const auto* acquire = std::get_if<AcquireRequest>(&submitted.body)) {
    acquires_[submitted.request] = {acquire->key, acquire->demand,
                                    acquire->holding, acquire->also,
                                    acquire->portable};
  }
  const bool reads = std::holds_alternative<ListLocksRequest>(submitted.body) ||
                     std::holds_alternative<GetRequest>(submitted.body) ||
                     std::holds_alternative<WatchRequest>(submitted.body);
  const auto cluster = step.evidence.clusters.find(process.cluster);
  if (reads && cluster != step.evidence.clusters.end()) {
    Reading& reading = readings_[submitted.request];
    reading = {submitted.body, cluster->first, cluster->second.log.last()};
    const Consensus& consensus = step.node.consensus();
    if (consensus.leads()) reading.led = consensus.term();
  }
  if (std::holds_alternative<RenewRequest>(submitted.body)) {
    renewals_.insert(submitted.request);
  }
}

void CallerJudge::NoteAnswer(JudgedStep& step, const AnswerRequest& answer) {
  step.Check(answers_.ObserveAnswer(answer.request));
  if (renewals_.erase(answer.request) == 1) {
    step.beliefs_grew = true;
    has_late_renewals_ |= answer.answer.outcome == Outcome::kUnknown;
  }
  const auto reading = readings_.extract(answer.request);
  if (!reading.empty()) NoteReading(step, reading.mapped(), answer.answer);
  const auto found = acquires_.find(answer.request);
  if (found == acquires_.end()) return;
  Acquiring asked = std::move(found->second);
  acquires_.erase(found);
  if (answer.answer.outcome == Outcome::kNotHeld)
    NoteRefusedMove(step, asked.key, asked.portable);
  if (answer.answer.outcome == Outcome::kOk)
    NoteGrant(step, answer, std::move(asked));
}

void CallerJudge::NoteGrant(JudgedStep& step, const AnswerRequest& answer,
                            Acquiring asked) {
  const ProcessRecord& process = step.process;
  auto [key, demand, holding, also, portable] = std::move(asked);
  ++step.evidence.counters.grants_told;
  if (!demand.IsPlain()) ++step.evidence.counters.shared_grants_told;
  const FencingToken& token = answer.answer.token;
  // Of two who have it together, the later may hear first.
  // A portable grant is told again with each move.
  const bool is_portable = answer.answer.is_portable;
  const bool is_new =
      !is_portable ||
      step.evidence.ClusterOf(step.node).portable_told.insert(token).second;
  const bool has_order = demand.IsPlain() && holding.empty() && is_new &&
                         portable.resumes.IsNone();
  if (has_order) {
    step.Check(step.evidence.observed_tokens.ObserveGrant(
        NameOfLock(step, key), token, step.world.read_at(), step.world.now(),
        process.cluster,
        step.evidence.options.clusters_apart &&
            SharesTokenBits(step.evidence, process.cluster)));
  }
  if (has_order && step.evidence.options.clocks_in_bound) {
    step.Check(tokens_.ObserveGrant(key, token, step.world.read_at(),
                                    step.world.now()));
  }
  step.Check(beliefs_.ObserveGrant(answer.request, key, token,
                                   step.node.client().session(), demand,
                                   std::move(holding), also, is_portable));
  if (!also.empty()) ++step.evidence.counters.several_keys_told;
  if (!answer.answer.values.empty()) ++step.evidence.counters.values_told;
  std::vector<KeyDemand> keys = std::move(also);
  keys.insert(keys.begin(), {std::move(key), demand});
  // Otherwise a grant may be handed out after its end, without its values.
  // So may a portable grant that its holder has released elsewhere.
  const bool is_released =
      is_portable &&
      !step.evidence.ClusterOf(step.node).model.IsHeld(keys[0].key, token);
  if (step.evidence.options.clocks_in_bound && !step.dissolved &&
      !is_released) {
    step.Check(step.evidence.ClusterOf(step.node).stories.CheckGrant(
        keys, answer.answer));
  }
  for (KeyDemand& granted : keys) {
    step.granted.push_back(std::move(granted.key));
  }
  step.beliefs_grew = true;
}

void CallerJudge::NoteReading(const JudgedStep& step, const Reading& reading,
                              const Answer& answer) {
  if (answer.outcome != Outcome::kOk || reading.cluster != step.cluster) return;
  ++step.evidence.counters.reads_told;
  const ClusterRecord& cluster = step.evidence.clusters.at(reading.cluster);
  const Consensus& consensus = step.node.consensus();
  if (consensus.leads() && reading.led == consensus.term()) {
    step.Check(CheckReadIndex(reading.asked, consensus.applied()));
  }
  if (const auto* watch = std::get_if<WatchRequest>(&reading.request)) {
    step.evidence.counters.events_told += answer.news.events.size();
    return step.Check(
        cluster.stories.CheckWatch(*watch, reading.asked, answer.news));
  }
  if (const auto* get = std::get_if<GetRequest>(&reading.request)) {
    if (!get->token.IsNone() || answer.more) return;
    return step.Check(
        cluster.stories.CheckGet(get->key, reading.asked, answer));
  }
  const auto& list = std::get<ListLocksRequest>(reading.request);
  // A lock that is held throughout the read may be attached only after it.
  if (!list.anchor.IsNone())
    return step.Check(cluster.reads.CheckAnswer(reading.asked, answer, {}));
  bool more = false;
  step.Check(cluster.reads.CheckAnswer(
      reading.asked, answer, cluster.table.List(list, ClusterTime(), &more)));
}

void CallerJudge::NoteNotice(const JudgedStep& step,
                             const NotifyHolder& notice) {
  if (!notice.anchor.IsNone()) return;  // the node has no belief in that grant
  LossFacts facts = {.now = step.world.Read(step.host).fast,
                     .has_left = step.process.departure.leaves(),
                     .dissolved = step.dissolved};
  if (const auto* submitted = std::get_if<RequestSubmitted>(&step.event)) {
    const auto* release = std::get_if<ReleaseRequest>(&submitted->body);
    facts.was_released = release != nullptr && release->key == notice.key &&
                         release->token == notice.token;
  }
  const auto cluster = step.evidence.clusters.find(step.cluster);
  facts.was_kicked =
      cluster != step.evidence.clusters.end() &&
      cluster->second.configurations.last().HasKicked(step.process.node);
  facts.is_granted = cluster != step.evidence.clusters.end() &&
                     cluster->second.model.IsHeld(notice.key, notice.token);
  if (facts.is_granted) {
    facts.revoke_reason =
        cluster->second.model.RevokeReasonOf(notice.key, notice.token);
  }
  const bool is_portable = beliefs_.IsPortable(notice.request);
  step.Check(beliefs_.ObserveNotice(notice, facts));
  if (notice.belief == Belief::kSuspect) ++step.evidence.counters.suspicions;
  if (notice.is_wanted) ++step.evidence.counters.recalls_told;
  if (notice.belief != Belief::kLost || is_portable) return;
  if (facts.is_granted && notice.reason != LossReason::kReleased) {
    cluster->second.stories.ObserveLoss(notice.token);
  }
  ++step.evidence.counters.losses;
  if (notice.reason == LossReason::kExpired)
    ++step.evidence.counters.losses_by_expiry;
  if (notice.reason == LossReason::kRevoked)
    ++step.evidence.counters.losses_by_revocation;
}

void CallerJudge::EndStep(JudgedStep& step, bool is_thorough) {
  const FastInstant session_end = step.node.client().session_belief_end();
  if (session_end != session_end_) step.beliefs_grew = true;
  session_end_ = session_end;
  // A renewal that was answered kUnknown may yet succeed.
  has_late_renewals_ &= !beliefs_.held().empty();
  step.beliefs_grew |= has_late_renewals_;
  if (step.beliefs_grew || is_thorough) NoteBeliefs(step);
  for (const std::string& key : step.granted) {
    step.Check(CheckSole(step.evidence, step.world, step.process.cluster, key));
  }
  if (is_thorough)
    step.Check(answers_.CheckDeadlines(step.world.reading().fast));
}

// Drivers know the end of the session's belief by AnnounceSession alone.
void CallerJudge::CheckAnnounced(const JudgedStep& step) const {
  const Client& client = step.node.client();
  if (!client.has_session()) return;
  const AnnounceSession& announced = announced_;
  if (announced.session == client.session() &&
      announced.belief_end == client.session_belief_end()) {
    return;
  }
  step.Fail(Say("believes in session ", client.session().number, " until ",
                client.session_belief_end().nanoseconds(),
                ", and has announced session ", announced.session.number,
                " until ", announced.belief_end.nanoseconds()));
}

// A belief grows only by an answer to a keep-alive or a renewal, and is checked
// then.
void CallerJudge::NoteBeliefs(const JudgedStep& step) {
  ProcessRecord& process = step.process;
  const Client& client = step.node.client();
  const std::vector<Client::Held> all = client.held();
  if (all.size() != beliefs_.held().size()) {
    step.Fail(Say("the node believes in ", all.size(),
                  " locks, its callers in ", beliefs_.held().size()));
  }
  const auto cluster = step.evidence.clusters.find(process.cluster);
  const FastInstant now = step.world.reading().fast;
  // It may tell its holders in parts, as long as it goes on at once.
  const bool is_being_told =
      step.node.options().lease.losses_per_step <
          LeaseOptions().losses_per_step &&
      step.node.NextDeadline().fast <= now + absl::Milliseconds(1);
  for (const Client::Held& held : all) {
    ++step.evidence.counters.beliefs;
    step.Check(beliefs_.ObserveBelief(held.request, held.token,
                                      client.session(), held.belief_end, now,
                                      is_being_told));
    if (!step.evidence.options.clocks_in_bound ||
        cluster == step.evidence.clusters.end())
      continue;
    const RealInstant until =
        RealTimeOf(step.world, step.host, held.belief_end);
    if (held.is_portable || until <= step.world.now()) continue;
    step.Check(cluster->second.leases.CheckBelief(held.key, client.session(),
                                                  held.token, until));
  }
}

}  // namespace cachalot::sim
