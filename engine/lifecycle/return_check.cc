#include "engine/lifecycle/return_check.h"

#include "absl/container/btree_set.h"
#include "absl/time/time.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// Two seconds in all, in which TCP repeats a lost SYN.
constexpr absl::Duration kReturnRoundInterval = absl::Milliseconds(250);
constexpr int kReturnRounds = 8;

std::vector<Address> ListKnownAddresses(const NodeCore& core,
                                        const Memory& memory) {
  absl::btree_set<Address> known(memory.peers.begin(), memory.peers.end());
  known.insert(core.options.seeds.begin(), core.options.seeds.end());
  for (const Voter& voter : core.consensus.configuration().voters)
    known.insert(core.AddressOf(voter.id).value_or(voter.address));
  known.erase(core.options.address);
  known.erase(Address());
  return {known.begin(), known.end()};
}

}  // namespace

void ReturnCheck::Fire(NodeCore& core, const Memory& memory) {
  if (core.IsInService() ||
      (state_ == State::kBegun && !core.consensus.leads())) {
    state_ = State::kDue;
    awaited_.clear();
  } else if (state_ == State::kDue && core.consensus.leads() &&
             core.phase == Phase::kMember) {
    state_ = State::kBegun;
    awaited_ = ListKnownAddresses(core, memory);
    rounds_left_ = kReturnRounds;
    number_ = core.random.Below(limits::kNumberMax) | 1;
    next_round_ = core.now.slow;
  }
  if (next_round_ <= core.now.slow) {
    if (rounds_left_-- == 0) awaited_.clear();
    for (const Address& address : awaited_) core.IntroduceTo(address);
    next_round_ = core.now.slow + kReturnRoundInterval;
  }
  core.is_returning = !awaited_.empty();
  if (!core.is_returning) next_round_ = SlowInstant::Never();
}

void ReturnCheck::OnIntroduction(NodeCore& core, NodeId from,
                                 const Origin& origin) const {
  if (awaited_.empty()) return;
  core.out.Send({.to = from,
                 .address = origin.source,
                 .channel = Outgoing::Channel::kSameStream,
                 .message = Ping{.probe = number_}});
}

void ReturnCheck::OnAck(const Ack& ack, const Origin& origin) {
  if (ack.probe != number_) return;
  std::erase(awaited_, origin.source);
  std::erase(awaited_, origin.claimed);
}

}  // namespace cachalot
