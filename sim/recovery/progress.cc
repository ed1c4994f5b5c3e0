#include "sim/recovery/progress.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/consensus/consensus.h"
#include "engine/node/node.h"
#include "engine/types/action.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "sim/judge/placement.h"
#include "sim/recovery/excuse.h"
#include "sim/world/fault.h"
#include "sim/world/instant.h"

namespace cachalot::sim {
namespace {

// How long each node waits for the lock in the healed world.
constexpr absl::Duration FinalLockWait() { return absl::Seconds(10); }

}  // namespace

bool SendsLittle(const World& world) {
  return world.node_options(HostId(1)).consensus.portions != Portions() ||
         world.network().options().bytes_per_second != 0;
}

void Progress::Hear(World& /*world*/, const Notice& notice) {
  if (std::holds_alternative<LeaveCompleted>(notice.what)) {
    final_requests_.erase(notice.host);
  }
  const auto* answer = std::get_if<AnswerRequest>(&notice.what);
  if (answer == nullptr) return;
  const auto found = final_requests_.find(notice.host);
  if (found == final_requests_.end()) return;
  if (found->second != answer->request) return;
  final_requests_.erase(found);
  if (answer->answer.outcome != Outcome::kOk) return;
  final_holders_.insert(notice.host);
  world_.Submit(notice.host, ReleaseRequest{"the-last", answer->answer.token});
}

// Only a run that makes no progress can be excused.
void Progress::CheckLiveness(Simulation& /*simulation*/) {
  simulation_.Wait(absl::Seconds(2));
  if (Await() || simulation_.has_failed()) return;
  if (operator_.RepeatInterruptedBootstrap()) {
    StartAll();
    Demand();
    return;
  }
  std::string excuse =
      FindExcuse(options_.survives_power_failures, world_, judge_);
  if (operator_.CanRecover() || options_.recovers_by_itself ||
      (excuse.empty() && !operator_.HasEndedCluster())) {
    ComplainOfStall();
    return;
  }
  if (excuse.empty()) world_.fault_counts().AddAll(Fault::kEndedCluster);
  operator_.Rebuild(/*restores=*/false);
  Demand();
  simulation_.set_excuse(std::move(excuse));
}

bool Progress::Await() {
  final_requests_.clear();
  final_holders_.clear();
  const RealInstant deadline = world_.now() + options_.timeout;
  while (!simulation_.has_failed() && world_.now() < deadline) {
    if (LockEverywhere() && HasConverged()) return true;
    operator_.JoinNewcomers();
    operator_.ResolveSplits();
    operator_.OrderRecovery(gone_);
    operator_.AnswerWaits(gone_);
    simulation_.Wait(absl::Milliseconds(200));
    StartAll();  // including those that left before the world was healed
  }
  return false;
}

void Progress::Demand() {
  if (!Await() && !simulation_.has_failed()) ComplainOfStall();
}

void Progress::ComplainOfStall() {
  simulation_.Complain(absl::StrCat("no progress within ",
                                    absl::FormatDuration(options_.timeout),
                                    " of a healed world: ", Describe()));
}

void Progress::StartAll() {
  for (const HostId host : world_.hosts()) {
    if (!gone_.contains(host) && world_.node(host) == nullptr) {
      final_requests_.erase(host);  // it has ended with its process
      world_.Start(host);
    }
  }
}

// Each machine asks for one lock, holds it and releases it. True once all have
// held it.
bool Progress::LockEverywhere() {
  for (const HostId host : world_.hosts()) {
    if (final_holders_.contains(host) || world_.node(host) == nullptr) continue;
    const auto asked = final_requests_.find(host);
    if (asked != final_requests_.end()) continue;
    AcquireRequest request;
    request.key = "the-last";
    request.ttl = absl::Seconds(5);
    request.wait = FinalLockWait();
    final_requests_[host] = world_.Submit(host, std::move(request));
  }
  return final_holders_.size() == world_.host_count() - gone_.size();
}

// True if all are in one cluster and know each other, every voter has applied
// all committed entries, and no session of a missing machine is in the table.
// Followers learn a little later what is committed, and where keep-alives
// follow each other quickly there is always something: so they need only have
// what was committed at the last call.
bool Progress::HasConverged() {
  ClusterId cluster;
  for (const HostId host : world_.hosts()) {
    const Node* node = world_.node(host);
    if (node != nullptr) cluster = node->identity().cluster;
  }
  if (cluster.IsNone()) return false;
  const LogIndex now = judge_.committed(cluster);
  LogIndex& before = committed_before_.emplace(cluster, now).first->second;
  const LogIndex committed = std::exchange(before, now);
  for (const HostId host : world_.hosts()) {
    if (gone_.contains(host)) continue;
    const Node* node = world_.node(host);
    if (node == nullptr) return false;
    if (node->identity().cluster != cluster || node->is_leaving() ||
        clients_.IsLeaving(host)) {
      return false;
    }
    if (node->has_pending_values() && node->has_table_copy()) return false;
    if (!judge_.configuration(cluster).Contains(node->id())) continue;
    if (node->consensus().applied() < committed) return false;
  }
  return FindMisplacedVote(world_, judge_.configuration(cluster)).empty() &&
         judge_.Unsettled(world_).empty();
}

std::string Progress::Describe() const {
  std::string text;
  for (const HostId host : world_.hosts()) {
    const Node* node = world_.node(host);
    absl::StrAppend(&text, text.empty() ? "" : "; ", HostName(host), " ");
    if (node == nullptr) {
      absl::StrAppend(&text, gone_.contains(host) ? "is gone" : "does not run");
      continue;
    }
    const Consensus& consensus = node->consensus();
    absl::StrAppend(&text, RoleName(consensus.role()), " in term ",
                    consensus.term().value(), ", applied ",
                    consensus.applied().value(), " of ",
                    consensus.last_index().value(),
                    node->identity().cluster.IsNone() ? ", no cluster" : "",
                    node->client().has_session() ? "" : ", no session",
                    final_holders_.contains(host) ? "" : ", got no lock");
  }
  absl::StrAppend(&text, "; ", judge_.Unsettled(world_));
  if (!judge_.clusters().empty()) {
    absl::StrAppend(&text, "; ",
                    FindMisplacedVote(world_, judge_.configuration(
                                                  judge_.clusters().back())));
  }
  return text;
}

}  // namespace cachalot::sim
