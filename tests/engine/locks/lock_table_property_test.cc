// LockTable against random histories: beside the judge's model of its rules,
// through its bytes and back, and with every message sent twice.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/base/random.h"
#include "engine/locks/lock_history.h"
#include "engine/locks/lock_table.h"
#include "engine/types/cluster_time.h"
#include "engine/types/command.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/limits.h"
#include "engine/types/request.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/model/lock_model.h"
#include "tests/engine/locks/command_generator.h"
#include "tests/engine/locks/print_reply.h"

namespace cachalot {
namespace {

using sim::LockModel;

constexpr uint64_t kSeeds = 320;
// Those above kSeeds use shared leases.
constexpr uint64_t kAllSeeds = kSeeds + 160;
constexpr uint64_t kEntries = 100;

// One history: what is drawn besides the commands.
class History {
 public:
  explicit History(uint64_t seed)
      : generator(seed, seed > kSeeds), random(seed, "history") {}

  // To the next entry.
  void Advance() {
    index = LogIndex(index.value() + 1 + random.Below(2));
    time = time + random.Between(absl::ZeroDuration(), absl::Seconds(1));
  }
  // Now and then so far that closed sessions are forgotten.
  void AdvanceFar() {
    Advance();
    if (random.Chance(1, 100)) time = time + absl::Hours(30);
  }

  CommandGenerator generator;
  Random random;
  LogIndex index;
  ClusterTime time;
};

const char* const kKeysAndPrefixes[] = {"",  "a/", "a/1", "a/3",
                                        "b", "b/", "b/2", "c"};

const char* AnyOf(Random& random, absl::Span<const char* const> words) {
  return words[random.Below(words.size())];
}

void ExpectSamePages(const LockTable& table, const LockModel& model,
                     ClusterTime time, Random& random) {
  bool table_has_more = false;
  bool model_has_more = false;
  const ListLocksRequest page{.prefix = AnyOf(random, kKeysAndPrefixes),
                              .after = AnyOf(random, kKeysAndPrefixes),
                              .limit = static_cast<uint32_t>(random.Below(4))};
  // To read on in the middle of a lock.
  ListLocksRequest rest;
  const std::vector<LockInfo> all = table.List(rest, time, &table_has_more);
  if (!all.empty()) {
    const LockInfo& last = all[random.Below(all.size())];
    rest = {.after = last.key, .after_token = last.token};
  }
  for (const ListLocksRequest& asked : {ListLocksRequest(), page, rest}) {
    EXPECT_EQ(table.List(asked, time, &table_has_more),
              model.List(asked, time, &model_has_more));
    EXPECT_EQ(table_has_more, model_has_more);
  }
  const ListWaitersRequest waiters{
      .key = AnyOf(random, kKeysAndPrefixes),
      .skip = static_cast<uint32_t>(random.Below(3)),
      .limit = static_cast<uint32_t>(random.Below(3))};
  EXPECT_EQ(table.ListWaiters(waiters, &table_has_more),
            model.ListWaiters(waiters, &model_has_more));
  EXPECT_EQ(table_has_more, model_has_more);
}

void ExpectSame(const LockTable& table, const LockModel& model,
                History& history) {
  EXPECT_EQ(model.Compare(table), std::nullopt);
  Random& random = history.random;
  const ClusterTime later =
      history.time + random.Between(absl::ZeroDuration(), absl::Seconds(5));
  const size_t limit = random.Below(6);
  EXPECT_EQ(table.Due(later, limit), model.Due(later, limit));
  ExpectSamePages(table, model, later, random);
}

// The entry's commands, with what is due as a leader would find it.
std::vector<LockCommand> Draw(History& history, const LockTable& table) {
  std::vector<LockCommand> commands = history.generator.NextEntry();
  if (history.random.Chance(1, 3)) {
    Expire due = table.Due(history.time, 1 + history.random.Below(4));
    if (!due.empty()) commands.push_back(std::move(due));
  }
  return commands;
}

// Counts what happened, so that histories in which nothing happens show.
struct Seen {
  uint64_t granted = 0;
  uint64_t granted_after_wait = 0;
  uint64_t held_together = 0;  // locks with several holders
  uint64_t sessions_expired = 0;
  uint64_t moved = 0;
  uint64_t adopted = 0;
  uint64_t replaced = 0;
  std::map<LockModel::End, uint64_t> ended;

  void Add(const LockModel::Effects& effects) {
    granted += effects.granted;
    granted_after_wait += effects.granted_after_wait;
    sessions_expired += effects.sessions_expired;
    moved += effects.moved;
    adopted += effects.adopted;
    replaced += effects.replaced;
    for (const LockModel::Ended& grant : effects.ended) ++ended[grant.how];
  }
};

uint64_t CountHeldTogether(const LockTable& table, ClusterTime time) {
  bool more = false;
  uint64_t count = 0;
  std::string key;
  for (const LockInfo& lock : table.List({}, time, &more)) {
    if (lock.key == key) ++count;
    key = lock.key;
  }
  return count;
}

TEST(LockTablePropertyTest, DoesWhatTheModelDoes) {
  Seen seen;
  uint64_t on_shared_leases = 0;
  for (uint64_t seed = 1; seed <= kAllSeeds; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    History history(seed);
    LockTable table;
    LockModel model;
    LockHistory events(64);
    for (uint64_t i = 0; i < kEntries && !testing::Test::HasFailure(); ++i) {
      history.AdvanceFar();
      const std::vector<LockCommand> commands = Draw(history, table);
      const WatchRequest all = {.is_prefix = true,
                                .from = {.place = events.end()}};
      const std::vector<Reply> replies =
          table.Apply(history.index, history.time, commands, &events);
      const LockModel::Effects& effects =
          model.Apply(history.index, history.time, commands);
      EXPECT_EQ(sim::CheckReplies(history.index, effects.replies, replies),
                std::nullopt);
      history.generator.Learn(replies);
      table.CheckInvariants();
      ExpectSame(table, model, history);
      std::vector<LockEvent> watched = effects.events;
      std::erase_if(watched,
                    [](const auto& event) { return IsAnchor(event.key); });
      EXPECT_EQ(events.Read(all, {}, history.time).events, watched);
      for (const Reply& reply : replies) {
        on_shared_leases += reply.shared != nullptr &&
                            reply.shared->size > reply.shared->missing.size();
      }
      seen.Add(effects);
      seen.held_together += CountHeldTogether(table, history.time);
    }
  }
  EXPECT_GT(on_shared_leases, kAllSeeds - kSeeds);
  EXPECT_GT(seen.granted, kSeeds * 16);
  EXPECT_GT(seen.granted_after_wait, kSeeds / 2);
  EXPECT_GT(seen.held_together, kSeeds * 2);
  EXPECT_GT(seen.sessions_expired, kSeeds * 4);
  EXPECT_GT(seen.moved, kSeeds / 2);
  EXPECT_GT(seen.adopted, kSeeds / 8);
  EXPECT_GT(seen.replaced, kSeeds / 32);
  EXPECT_GT(seen.ended[LockModel::End::kReleased], kSeeds * 2);
  EXPECT_GT(seen.ended[LockModel::End::kExpired], kSeeds * 2);
  EXPECT_GT(seen.ended[LockModel::End::kWithdrawn], kSeeds * 2);
  EXPECT_GT(seen.ended[LockModel::End::kSessionOver], kSeeds * 2);
}

// A caller that takes locks one after the other, keeps them while it waits for
// the next, and gives them up some time.
class Caller {
 public:
  Caller(uint64_t number, uint64_t keys, Random& random)
      : session_{NodeId{0, number}, 1}, keys_(keys), random_(random) {}

  OpenSession Open() const {
    return {.session = session_, .ttl = limits::TtlMax(), .name = "caller"};
  }
  bool waits() const { return waits_; }
  bool has_locks() const { return !held_.empty(); }

  LockCommand Next() {
    const bool takes = held_.empty() || random_.Chance(2, 3);
    if (!takes || held_.size() == limits::kHoldingMax) return GiveUp();
    asked_ = {.session = session_,
              .sequence = Sequence(++sequence_),
              .key = absl::StrCat(random_.Below(keys_)),
              .ttl = limits::TtlMax(),
              .waits = true};
    if (random_.Chance(1, 2)) {
      asked_.demand.mode = LockMode::kShared;
    } else if (random_.Chance(1, 2)) {
      asked_.demand.mode = static_cast<LockMode>(random_.Below(kLockModes));
    }
    for (const auto& [token, key] : held_) asked_.holding.push_back(token);
    const std::string other = absl::StrCat(random_.Below(keys_));
    if (other != asked_.key && random_.Chance(1, 3)) {
      asked_.also = {
          {other, {.mode = static_cast<LockMode>(random_.Below(3))}}};
    }
    return asked_;
  }

  LockCommand GiveUp() {
    const auto given = std::next(
        held_.begin(), static_cast<ptrdiff_t>(random_.Below(held_.size())));
    const Release release = {.session = session_,
                             .sequence = Sequence(++sequence_),
                             .key = given->second,
                             .token = given->first};
    held_.erase(given);
    return release;
  }

  void Hear(const Reply& reply) {
    if (reply.session != session_ || reply.sequence != asked_.sequence) return;
    waits_ = reply.kind == Reply::Kind::kQueued;
    if (!waits_ && reply.outcome == Outcome::kOk) {
      held_[reply.token] = asked_.key;
    }
  }

 private:
  SessionId session_;
  uint64_t keys_;  // how many it takes locks of
  Random& random_;
  uint64_t sequence_ = 0;
  Acquire asked_;
  bool waits_ = false;
  std::map<FencingToken, std::string> held_;
};

// Whoever is refused because of a deadlock goes on, and so do all others. The
// model lets everybody go on who can to see who is stuck: so nobody is refused
// who is not.
TEST(LockTablePropertyTest, WhoKeepsLocksWhileHeWaitsIsNeverStuck) {
  uint64_t deadlocks = 0;
  uint64_t granted_after_wait = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    Random random(seed, "callers");
    LockTable table;
    LockModel model;
    std::vector<Caller> callers;
    LogIndex index;
    const auto apply = [&](const LockCommand& command) {
      index = index.Next();
      const std::vector<Reply> replies =
          table.Apply(index, ClusterTime(), {&command, 1});
      const LockModel::Effects& effects =
          model.Apply(index, ClusterTime(), {&command, 1});
      ASSERT_EQ(sim::CheckReplies(index, effects.replies, replies),
                std::nullopt);
      ASSERT_EQ(model.Compare(table), std::nullopt);
      table.CheckInvariants();
      granted_after_wait += effects.granted_after_wait;
      for (const Reply& reply : replies) {
        deadlocks += reply.outcome == Outcome::kDeadlock;
        for (Caller& caller : callers) caller.Hear(reply);
      }
    };
    // Some are served by a later entry, for which the leader is to ask.
    const auto apply_all = [&](const LockCommand& command) {
      apply(command);
      for (Expire due = table.Due(ClusterTime(), 10); !due.empty();
           due = table.Due(ClusterTime(), 10)) {
        apply(due);
      }
    };
    apply(BeginTerm{.frees_per_entry =
                        static_cast<uint32_t>(1 + random.Below(3))});
    const uint64_t keys = 1 + random.Below(4);
    for (uint64_t i = 1; i <= 8; ++i) {
      callers.emplace_back(i, keys, random);
      apply(callers.back().Open());
    }
    for (uint64_t step = 0; step < 200; ++step) {
      std::vector<Caller*> free;
      for (Caller& caller : callers) {
        if (!caller.waits()) free.push_back(&caller);
      }
      if (free.empty()) {
        // Some can be served yet.
        const Expire due = table.Due(ClusterTime(), 10);
        ASSERT_FALSE(due.empty()) << "all wait for each other";
        apply(due);
        continue;
      }
      const LockCommand next = free[random.Below(free.size())]->Next();
      random.Chance(1, 2) ? apply(next) : apply_all(next);
    }
    // In the end each gets what he waits for.
    for (bool somebody_has = true; std::exchange(somebody_has, false);) {
      for (Caller& caller : callers) {
        if (caller.waits() || !caller.has_locks()) continue;
        apply_all(caller.GiveUp());
        somebody_has = true;
      }
    }
    EXPECT_EQ(table.lock_count(), 0);
  }
  EXPECT_GT(deadlocks, kSeeds * 4);
  EXPECT_GT(granted_after_wait, kSeeds * 4);
}

TEST(LockTablePropertyTest, BytesAndBackChangeNothingThatFollows) {
  for (uint64_t seed = 1; seed <= kAllSeeds; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    History history(seed);
    LockTable table;
    LockTable restored;
    for (uint64_t i = 0; i < kEntries && !testing::Test::HasFailure(); ++i) {
      history.AdvanceFar();
      const std::vector<LockCommand> commands = Draw(history, table);
      const std::vector<Reply> replies =
          table.Apply(history.index, history.time, commands);
      EXPECT_EQ(replies, restored.Apply(history.index, history.time, commands));
      history.generator.Learn(replies);
      const std::string bytes = table.Encode();
      EXPECT_TRUE(bytes == restored.Encode());
      EXPECT_EQ(table.Due(history.time, 10), restored.Due(history.time, 10));
      if (!history.random.Chance(1, 8)) continue;
      absl::StatusOr<LockTable> decoded = LockTable::Decode(bytes);
      ASSERT_TRUE(decoded.ok()) << decoded.status();
      restored = *std::move(decoded);
      restored.CheckInvariants();
      EXPECT_EQ(table.Fingerprint(), restored.Fingerprint());
    }
  }
}

// Commands are applied between the pieces, of which each has a lock or a few.
TEST(LockTablePropertyTest, IsEncodedAsItWasWhenThatBegan) {
  uint64_t changed_meanwhile = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    History history(seed);
    LockTable table;
    std::string at_start;
    for (uint64_t i = 0; i < kEntries && !testing::Test::HasFailure(); ++i) {
      if (!table.is_encoding()) {
        table.StartEncoding();
        at_start = table.Encode();
      }
      const std::optional<absl::Cord> encoded =
          table.EncodeMore(1 + history.random.Below(3));
      if (encoded.has_value()) {
        const absl::StatusOr<LockTable> decoded = LockTable::Decode(*encoded);
        ASSERT_TRUE(decoded.ok()) << decoded.status();
        EXPECT_TRUE(decoded->Encode() == at_start);
        changed_meanwhile += table.Encode() != at_start;
      }
      history.AdvanceFar();
      history.generator.Learn(
          table.Apply(history.index, history.time, Draw(history, table)));
    }
  }
  EXPECT_GT(changed_meanwhile, kSeeds);
}

TEST(LockTablePropertyTest, ACopyGoesItsOwnWay) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    History history(seed);
    LockTable table;
    for (uint64_t i = 0; i < kEntries && !testing::Test::HasFailure(); ++i) {
      history.AdvanceFar();
      const std::vector<LockCommand> commands = Draw(history, table);
      LockTable copy = table;
      const uint64_t before = table.Fingerprint();
      const std::vector<Reply> replies =
          copy.Apply(history.index, history.time, commands);
      copy.CheckInvariants();
      EXPECT_EQ(table.Fingerprint(), before);
      EXPECT_EQ(table.Apply(history.index, history.time, commands), replies);
      EXPECT_EQ(table.Fingerprint(), copy.Fingerprint());
      history.generator.Learn(replies);
      if (history.random.Chance(1, 2)) table = std::move(copy);
    }
  }
}

// Whether the same command may come again at any time. Not the leader's own:
// they look at the time. Not what was refused for want of a session or of room
// among the memos: it leaves no trace, and its sender knows it.
bool MayComeAgain(const LockCommand& command,
                  const std::vector<Reply>& replies) {
  // A part that came before its turn takes effect when it is sent again.
  if (const auto* part = std::get_if<RestoreValues>(&command))
    return part->first == 0;
  if (std::holds_alternative<Expire>(command)) return false;
  if (std::holds_alternative<BeginTerm>(command)) return false;
  const SessionId sender = std::visit(
      [](const auto& body) {
        if constexpr (requires { body.session; }) return body.session;
        return SessionId();
      },
      command);
  return std::none_of(replies.begin(), replies.end(), [&](const Reply& reply) {
    return reply.session == sender &&
           (reply.kind == Reply::Kind::kSessionGone ||
            reply.outcome == Outcome::kBusy ||
            reply.outcome == Outcome::kInvalid);
  });
}

TEST(LockTablePropertyTest, DuplicatesChangeNothing) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    History history(seed);
    LockTable table;
    LockTable doubled;
    std::vector<LockCommand> sent;
    for (uint64_t i = 0; i < kEntries && !testing::Test::HasFailure(); ++i) {
      history.Advance();
      std::vector<LockCommand> commands = Draw(history, table);
      const std::vector<Reply> replies =
          table.Apply(history.index, history.time, commands);
      history.generator.Learn(replies);
      for (const LockCommand& command : commands) {
        if (MayComeAgain(command, replies)) sent.push_back(command);
      }
      for (uint64_t n = sent.empty() ? 0 : history.random.Below(4); n > 0;
           --n) {
        commands.push_back(sent[history.random.Below(sent.size())]);
      }
      doubled.Apply(history.index, history.time, commands);
      EXPECT_TRUE(table.Encode() == doubled.Encode());
    }
  }
}

}  // namespace
}  // namespace cachalot
