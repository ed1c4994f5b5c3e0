#include "sim/run/late_commands.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/locks/lock_table.h"
#include "engine/types/command.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"
#include "sim/checkers/complaint.h"
#include "sim/model/lock_model.h"

namespace cachalot::sim {
namespace {

constexpr size_t kRecentCommands = 48;
constexpr int kLateEntries = 48;

// The commands at the end of a log, and the values of their fields.
class CommandPool {
 public:
  CommandPool(const Consensus& consensus, const LockTable& table,
              Random* random)
      : random_(*random) {
    for (LogIndex index = consensus.last_index();
         index >= consensus.first_index() && commands_.size() < kRecentCommands;
         index = index.Previous()) {
      const Entry& entry = *consensus.Find(index);
      if (entry.kind != EntryKind::kCommands) continue;
      const std::vector<LockCommand> batch =
          DecodeCommands(entry.payload.view()).value();
      for (const LockCommand& command : batch) Add(command);
    }
    bool has_more = false;
    locks_ = table.List({}, table.time(), &has_more);
  }

  bool empty() const { return commands_.empty(); }

  LockCommand Draw() {
    LockCommand command = Pick(commands_);
    if (random_.Chance(1, 3)) return command;
    std::visit(
        [this](auto& body) {
          Redirect(body);
          if (random_.Chance(1, 3)) ExceedALimit(body);
        },
        command);
    return command;
  }

 private:
  template <typename Item>
  const Item& Pick(const std::vector<Item>& items) {
    return items[random_.Below(items.size())];
  }
  bool Seldom() { return random_.Chance(1, 8); }

  void Add(const LockCommand& command) {
    commands_.push_back(command);
    std::visit(
        [this](const auto& body) {
          if constexpr (requires { body.sequence; }) {
            Sequence& last = last_sequences_[body.session];
            last = std::max(last, body.sequence);
          }
        },
        command);
  }

  // Makes it a new request, which may be about a lock that is held now.
  void Redirect(auto& body) {
    if constexpr (requires { body.sequence; }) {
      if (!locks_.empty() && random_.Chance(1, 2)) {
        const LockInfo& lock = Pick(locks_);
        if (!Seldom()) body.key = lock.key;
        if (!Seldom()) body.session = lock.holder;
        if constexpr (requires { body.token; }) body.token = lock.token;
        body.first_outstanding = Sequence(1);
      }
      Sequence& last = last_sequences_[body.session];
      body.sequence = last = last.Next();
    }
  }

  void ExceedALimit(auto& body) {
    const auto exceed = [this](auto& text, size_t bytes_max) {
      if (Seldom())
        text = std::decay_t<decltype(text)>(
            std::string(bytes_max + random_.Below(2), 'x'));
    };
    if constexpr (requires { body.ttl; }) {
      if (Seldom())
        body.ttl = limits::TtlMax() + absl::Nanoseconds(random_.Below(2));
    }
    if constexpr (requires { body.key; })
      exceed(body.key, limits::kKeyBytesMax);
    if constexpr (requires { body.value; }) {
      exceed(body.value, limits::kValueBytesMax);
      if (Seldom()) body.number = limits::kWriteNumberMax + 1;
    }
    if constexpr (requires { body.reason; })
      exceed(body.reason, limits::kReasonBytesMax);
    if constexpr (requires { body.acquire; }) {
      if (Seldom())
        body.acquire =
            Sequence(body.sequence.value() +
                     random_.Below(2) * limits::kRequestsPerSessionMax);
    }
    if constexpr (requires { body.also; }) {
      exceed(body.owner, limits::kOwnerBytesMax);
      if (Seldom())
        body.also.push_back(
            {Pick(std::vector<std::string>{body.key, "", "other"})});
      if (Seldom() && !body.also.empty())
        body.also.push_back(body.also.front());
      body.is_cached |= Seldom();
      if (Seldom()) body.portable.holder = 0;
    }
    if constexpr (requires { body.name; }) {
      body.session.number += random_.Below(2 * limits::kSessionsPerNodeMax);
      exceed(body.name, limits::kNameBytesMax);
      if (Seldom()) body.session = {};
    }
  }

  Random& random_;
  std::vector<LockCommand> commands_;
  std::vector<LockInfo> locks_;
  std::map<SessionId, Sequence> last_sequences_;
};

Complaint ApplyLate(CommandPool& pool, LockTable table, LockModel model,
                    Random& random) {
  for (int i = 0; i < kLateEntries; ++i) {
    const LogIndex index = table.applied().Next();
    const ClusterTime time =
        table.time() +
        absl::Milliseconds(random.Below(random.Chance(1, 16) ? 5000 : 20));
    // An expiry that was decided for a later time may be overtaken.
    const absl::Duration lead = absl::Seconds(random.Below(2));
    const size_t expiries = 1 + random.Below(4);
    const Expire due = table.Due(time + lead, expiries);
    std::vector<LockCommand> commands = {pool.Draw()};
    if (random.Chance(1, 4)) commands.emplace_back(due);
    const std::vector<Reply> replies = table.Apply(index, time, commands);
    if (Complaint complaint = CheckReplies(
            index, model.Apply(index, time, commands).replies, replies))
      return Say("kind ", commands[0].index(), ": ", *complaint);
  }
  table.CheckInvariants();
  const auto decoded = LockTable::Decode(table.Encode());
  if (!decoded.ok() || decoded->Fingerprint() != table.Fingerprint())
    return Say("the table does not survive a snapshot: ", decoded.status());
  return model.Compare(table);
}

}  // namespace

void LateCommands::Tick(World& world) {
  Random random(world.hash(), "late-commands");
  const Node* const node =
      world.node(HostId(1 + random.Below(world.host_count())));
  if (node == nullptr || !random.Chance(1, 2)) return;
  const Judge& judge = simulation_.judge();
  const ClusterId cluster = node->identity().cluster;
  if (!std::ranges::contains(judge.clusters(), cluster)) return;
  CommandPool pool(node->consensus(), judge.table(cluster), &random);
  if (pool.empty()) return;
  if (const Complaint complaint =
          ApplyLate(pool, judge.table(cluster), judge.model(cluster), random))
    simulation_.Complain("after late commands, " + *complaint);
}

}  // namespace cachalot::sim
