#include "sim/recovery/departures.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/member.h"
#include "engine/types/request.h"
#include "sim/world/instant.h"

namespace cachalot::sim {
namespace {

// In a healed world a machine must leave within this time plus some elections.
// Far less than leave_timeout: no leaver may need to wait for a timeout.
constexpr absl::Duration LeavingMax() { return absl::Milliseconds(700); }
constexpr int kElectionsWhileLeaving = 2;
constexpr int kRoundsOfLeaving = 3;

}  // namespace

void Departures::CheckLiveness(Simulation& simulation) {
  // The members then leave without asking their agents.
  while (clients_.HasPromises(world_) && !simulation_.has_failed()) {
    simulation_.Wait(absl::Milliseconds(200));
  }
  Chance chance(choices_, "departure");
  std::vector<HostId> members;
  for (const HostId host : world_.hosts()) {
    if (world_.node(host) != nullptr) members.push_back(host);
  }
  chance.Shuffle(members);
  for (int round = 0; round < kRoundsOfLeaving && members.size() > 1; ++round) {
    const bool several = chance.Happens(Rate::Percent(30));
    const uint64_t count = several ? 1 + chance.Below(members.size() - 1) : 1;
    const auto first = members.end() - static_cast<ptrdiff_t>(count);
    // A portable grant outlives a leaver, and moves to a member that stays.
    const bool moves = moves_ != nullptr &&
                       TakesPortableGrants(simulation, *first) &&
                       TakesPortableGrants(simulation, members.front());
    if (moves) moves_->MoveTo(*first);
    LeaveTogether({first, members.end()}, chance);
    if (moves) {
      moves_->MoveTo(members.front());
      moves_->Release(members.front());
    }
    members.erase(first, members.end());
    progress_.Demand();
  }
  KickTheDead();
  LeaveTogether(members, chance);
}

// The last members do not leave while a failed one may return with its log.
void Departures::KickTheDead() {
  if (!victim_.has_value() || !progress_.IsGone(*victim_)) return;
  for (const HostId host : world_.hosts()) {
    const Node* const node = world_.node(host);
    if (node == nullptr) continue;
    for (const MemberInfo& member : node->Members()) {
      if (member.state != MemberState::kFailed ||
          member.address != HostAddress(*victim_))
        continue;
      world_.Submit(host, KickRequest{member.id});
    }
  }
  simulation_.Wait(absl::Seconds(2));
}

// The world is healed, so no leaver may need to wait for a timeout.
void Departures::LeaveTogether(const std::vector<HostId>& leavers,
                               Chance& chance) {
  // A save that has met a full disk waits as long as it would have without the
  // healing.
  for (const HostId host : world_.hosts()) {
    const RealInstant has_room = world_.disk(host).full_until();
    if (has_room > world_.now()) simulation_.RunUntil(has_room);
  }
  AwaitLogs();
  if (simulation_.has_failed()) return;
  const absl::Duration spread = chance.Happens(Rate::Percent(50))
                                    ? absl::Milliseconds(100)
                                    : absl::ZeroDuration();
  for (const HostId leaver : leavers) {
    simulation_.Wait(chance.Between(absl::ZeroDuration(), spread));
    progress_.NoteGone(leaver);
    // No application is left for its agent to wait for.
    if (world_.node(leaver) != nullptr) world_.LeaveNow(leaver, {});
  }
  // A new voter may need a round trip for each entry of the log. As long as the
  // shortest log still grows towards the longest, nobody waits for nothing.
  const bool sends_little = SendsLittle(world_);
  const LogIndex longest = FindLogLengths().second;
  LogIndex shortest;
  const absl::Duration bound =
      kElectionsWhileLeaving *
          world_.node_options(HostId(1)).consensus.election_timeout +
      LeavingMax() * (sends_little ? 5 : 1);
  RealInstant deadline = world_.now() + bound;
  const auto runs = [this](HostId host) {
    return world_.node(host) != nullptr;
  };
  while (world_.now() < deadline && std::ranges::any_of(leavers, runs)) {
    simulation_.RunUntil(
        std::min(deadline, world_.now() + absl::Milliseconds(20)));
    if (simulation_.has_failed()) return;
    const LogIndex now_shortest = std::min(FindLogLengths().first, longest);
    if (sends_little && now_shortest > shortest) {
      shortest = now_shortest;
      deadline = world_.now() + bound;
      // A member rightly stays if its successor needs longer than leave_timeout
      // for the log. The operator then repeats the command.
      for (const HostId leaver : leavers) {
        if (runs(leaver) && world_.node(leaver)->client().has_session())
          world_.LeaveNow(leaver, {});
      }
    }
  }
  for (const HostId leaver : leavers) {
    if (world_.node(leaver) == nullptr) continue;
    simulation_.Complain(
        absl::StrCat("has not left a healed world within ",
                     absl::FormatDuration(bound), ": ", progress_.Describe()),
        leaver);
  }
}

// Where little is sent at a time, or links are slow, who lags far behind gets
// the log in more time than a leaver has. Nobody waits once the shortest log
// grows no more.
void Departures::AwaitLogs() {
  if (!SendsLittle(world_)) return;
  const LogIndex longest = FindLogLengths().second;
  LogIndex before;
  for (LogIndex shortest = FindLogLengths().first;
       before < shortest && shortest < longest && !simulation_.has_failed();
       shortest = FindLogLengths().first) {
    before = shortest;
    simulation_.Wait(absl::Seconds(2));
  }
}

// The last entries of the shortest and of the longest log.
std::pair<LogIndex, LogIndex> Departures::FindLogLengths() const {
  std::pair<LogIndex, LogIndex> lengths(LogIndex(UINT64_MAX), LogIndex());
  for (const HostId host : world_.hosts()) {
    const Node* const node = world_.node(host);
    if (node == nullptr) continue;
    const LogIndex last = node->consensus().last_index();
    lengths = {std::min(lengths.first, last), std::max(lengths.second, last)};
  }
  return lengths;
}

}  // namespace cachalot::sim
