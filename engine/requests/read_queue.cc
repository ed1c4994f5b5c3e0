#include "engine/requests/read_queue.h"

#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// After so many locks, members or waiters no other list is begun in a turn.
constexpr size_t kListedPerTurn = 4 * limits::kListLocksMax;
// To look at so many events takes about as long as to list one lock.
constexpr size_t kEventsPerListed = 32;

void LookUp(const NodeCore& core, const ListLocksRequest& what,
            ReadResult& result) {
  Answer answer =
      core.table().ListInOrder(what, core.consensus.TimeAt(core.now.slow));
  result.locks = std::move(answer.locks);
  result.waiters = std::move(answer.waiters);
  result.more = answer.more;
}

void LookUp(const NodeCore& core, const ListMembersRequest&,
            ReadResult& result) {
  result.members = core.Members();
}

void LookUp(const NodeCore& core, const ListWaitersRequest& what,
            ReadResult& result) {
  result.holder =
      core.table().Find(what.key, core.consensus.TimeAt(core.now.slow));
  result.waiters = core.table().ListWaiters(
      what, core.consensus.TimeAt(core.now.slow), &result.more);
}

void LookUp(NodeCore& core, const GetRequest& what, ReadResult& result) {
  Answer answer = core.replica.GetLock(what, core.identity.cluster,
                                       core.consensus.TimeAt(core.now.slow));
  result.locks = std::move(answer.locks);
  result.waiters = std::move(answer.waiters);
  result.more = answer.more;
  if (!answer.values.empty()) result.value = std::move(answer.values.front());
  result.news = std::move(answer.news);
  result.voter_clocks = core.voter_clocks.Read(
      core.now.fast, core.consensus.configuration().voters);
  result.voter_clocks.push_back(
      static_cast<int64_t>(core.WallClock(core.now.fast)));
  if (what.with_events) {
    core.turn.listed += core.replica.history().CountFrom({}) / kEventsPerListed;
  }
}

void LookUp(NodeCore& core, const WatchRequest& what, ReadResult& result) {
  result.news = core.replica.history().Read(
      what, core.identity.cluster, core.consensus.TimeAt(core.now.slow));
  core.turn.listed +=
      1 + (result.news.missed
               ? 0
               : core.replica.history().CountFrom(what.from.place) /
                     kEventsPerListed);
}

}  // namespace

void ReadQueue::AddRead(NodeCore& core, NodeId from, Read&& read) {
  // Asked again: the answer to the first is on its way.
  if (!open_reads_.emplace(from, read.number).second) return;
  reads_[++last_read_] = {from, std::move(read)};
  core.consensus.RequestRead(last_read_);
}

// A few lists at a time: many may have been confirmed together.
void ReadQueue::AnswerReads(NodeCore& core) {
  watches_.Notice(core.now.slow, core.replica.history());
  // Half of a turn: busy watches must not keep other reads waiting.
  while (watches_.has_due() && core.turn.listed < kListedPerTurn / 2) {
    Watches::Watch watch = watches_.TakeDue();
    CarryOutRead(core, watch.from, {watch.number, std::move(watch.request)});
  }
  if (watches_.has_due()) core.GoOnNextTurn();
  if (reads_.empty()) return;
  for (const uint64_t lost : core.consensus.TakeLostReads()) TakeOpenRead(lost);
  for (const uint64_t ready : core.consensus.TakeReads()) {
    ready_reads_.push_back(ready);
  }
  while (!ready_reads_.empty()) {
    if (core.turn.listed >= kListedPerTurn) return core.GoOnNextTurn();
    const auto [from, read] = TakeOpenRead(ready_reads_.front());
    ready_reads_.pop_front();
    CarryOutRead(core, from, read);
  }
}

void ReadQueue::CarryOutRead(NodeCore& core, NodeId from, const Read& read) {
  // Its caller asks the next leader, and must not take this node for it.
  if (read.IsWatch() && !core.consensus.leads()) return;
  ReadResult result{.number = read.number};
  std::visit(
      [&](const auto& what) {
        // Orders are carried out and not looked up.
        if constexpr (requires { LookUp(core, what, result); })
          LookUp(core, what, result);
      },
      read.what);
  core.turn.listed += result.locks.size() + result.members.size() +
                      result.waiters.size() + result.news.events.size();
  const auto* const watch = std::get_if<WatchRequest>(&read.what);
  if (watch != nullptr && watch->wait > absl::ZeroDuration() &&
      result.news.events.empty() && !result.news.missed) {
    if (watches_.Add(core.now.slow, {from, read.number, *watch})) return;
    result.outcome = Outcome::kBusy;
    result.text = absl::StrCat(
        "too many watches wait at the leader, which takes ",
        limits::kWatchesMax, ": watch a prefix instead of many keys");
  }
  core.AnswerRead(from, std::move(result));
}

// REQUIRES: `number` is one of reads_.
std::pair<NodeId, Read> ReadQueue::TakeOpenRead(uint64_t number) {
  const auto found = reads_.find(number);
  CHECK(found != reads_.end()) << "read " << number << " was answered before";
  std::pair<NodeId, Read> taken = std::move(found->second);
  reads_.erase(found);
  open_reads_.erase({taken.first, taken.second.number});
  return taken;
}

void ReadQueue::DropWatches() { watches_ = Watches(); }

void ReadQueue::CheckInvariants() const {
  CHECK(open_reads_.size() == reads_.size());
  watches_.CheckInvariants();
}

}  // namespace cachalot
