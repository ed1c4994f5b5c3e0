// What earlier builds have written stays readable. `journal.format1` is a
// journal of the first format, with a snapshot of a table, an entry with every
// command, and a memory. A later format gets a file of its own, and so do the
// fields of portable grants (`journal.format4.portable`):
//
//   tools/bazel run //tests/engine/storage:kept_format_test -- --write

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/shared_bytes.h"
#include "engine/locks/lock_table.h"
#include "engine/storage/journal.h"
#include "engine/types/address.h"
#include "engine/types/cluster_time.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/memory.h"
#include "engine/types/saved_state.h"
#include "engine/wire/codec.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

constexpr char kCluster[] = "orders";

std::string PathOf(uint32_t format, bool has_portable = false) {
  return absl::StrCat("tests/engine/storage/journal.format", format,
                      format == 4 && has_portable ? ".portable" : "");
}

Configuration Voters() {
  return {.voters = {{.id = {1, 1}, .address = Address::V4(10, 0, 0, 1, 7946)},
                     {.id = {1, 2}, .address = Address::V4(10, 0, 0, 2, 7946)}},
          .kicked = {{9, 9}},
          .session_ttl_max = absl::Seconds(30)};
}

// They leave a value, a delay, a cached lock, and a waiter for two keys.
std::vector<LockCommand> CommandsOfFormat3() {
  const FencingToken third(3 << 16);
  Acquire both = Wait(kAlice, 2, "a");
  both.also = {{"b", {.mode = LockMode::kShared}}};
  both.delay_ms = 500;
  both.owner = "job";
  Acquire waits = both;
  waits.sequence = Sequence(5);
  waits.session = kBob;
  Acquire cached = Try(kCarol, 2, "c");
  cached.is_cached = true;
  return {both,
          SetValue{kAlice, Sequence(3), {}, "a", third, SharedBytes("v"), true},
          Release{kAlice, Sequence(4), {}, "a", third, "bob", true}, waits,
          cached};
}

// They leave a holder with a client, a waiter with other permits, and one that
// keeps its turn.
std::vector<LockCommand> CommandsOfFormat4() {
  Acquire null = Try(kAlice, 6, "d");
  null.demand = {.mode = LockMode::kNull};
  null.client = SharedBytes("ann@db1 pid 7");
  Acquire other = Wait(kBob, 6, "d");
  other.is_fair = true;
  Acquire converts = Wait(kAlice, 7, "d");
  converts.holding = {FencingToken(6 << 16)};
  converts.is_fair = true;
  Acquire permits = Wait(kCarol, 7, "d");
  permits.demand = {.permits = 4, .takes = 1};
  permits.is_fair = true;
  return {null, Try(kCarol, 6, "d"), other, converts, permits};
}

// They leave a parked session, a grant that has moved, and a portable waiter.
std::vector<LockCommand> PortableCommands() {
  const auto portable = [](Acquire acquire, Portable whose) {
    acquire.portable = whose;
    acquire.promise = absl::Seconds(30);
    return acquire;
  };
  const SessionId dave = {{0, 4}, 1};
  Renew renew = Extend(kBob, 10, "f", FencingToken(1), absl::Seconds(90));
  renew.promise = absl::Seconds(30);
  Release release = Free(kBob, 11, "e", FencingToken(1));
  release.holder = 7;
  return {
      OpenSession{.session = dave, .ttl = absl::Seconds(10), .name = "dave"},
      portable(Try(dave, 1, "e"), {7, 1}),
      CloseSession{dave},
      portable(Try(kAlice, 8, "f"), {7, 2}),
      portable(Try(kBob, 8, "f"), {7, 2}),
      portable(Wait(kCarol, 8, "f"), {8, 1}),
      portable(Try(kBob, 9, "e"), {7, 0, FencingToken(1)}),
      renew,
      release};
}

std::vector<LockCommand> EveryCommand(uint32_t format, bool has_portable) {
  std::vector<LockCommand> commands = {
      BeginTerm{.grace = absl::Seconds(3), .token_base = FencingToken(99)},
      OpenSession{.session = {{1, 7}, 2},
                  .ttl = absl::Seconds(10),
                  .name = "dave",
                  .token_floor = FencingToken(12)},
      KeepAlive{.session = kAlice, .renewal = 5},
      Wait(kAlice, 20, "x"),
      Extend(kAlice, 21, "x", FencingToken(5), absl::Seconds(9)),
      Free(kAlice, 22, "x", FencingToken(5)),
      TakeBack(kAlice, 23, "x", 20),
      TakeAway(kBob, 24, "x", "maintenance"),
      Expire{.sessions = {{kCarol, 1}}, .locks = {{"y", FencingToken(6)}}},
      WelcomeCluster{.number = 3, .token_floor = FencingToken(77)},
      EndCluster{.successor = {5, 6},
                 .number = 4,
                 .address = Address::V4(10, 0, 0, 3, 7946)},
      CloseSession{kAlice}};
  if (format >= 3) {
    for (LockCommand& more : CommandsOfFormat3()) commands.push_back(more);
  }
  if (format >= 4) {
    for (LockCommand& more : CommandsOfFormat4()) commands.push_back(more);
  }
  if (has_portable) {
    for (LockCommand& more : PortableCommands()) commands.push_back(more);
  }
  return commands;
}

class KeptFormatTest : public LockTableTest {
 protected:
  KeptFormatTest() {
    Apply({Try(kAlice, 1, "printer"), Wait(kBob, 1, "printer"),
           Try(kCarol, 1, "scanner")});
    Apply({TakeAway(kBob, 2, "scanner", "maintenance")});
  }

  SavedState State() const {
    const LogIndex last = table_.applied();
    return {
        .identity = {.node = {1, 1},
                     .cluster = {2, 2},
                     .token_base = FencingToken(99),
                     .quarantine = absl::Seconds(30)},
        .term = Term(4),
        .vote = {1, 2},
        .snapshot = Snapshot{.index = last,
                             .term = Term(3),
                             .time = table_.time(),
                             .configuration = Voters(),
                             .table = absl::Cord(table_.Encode())},
        .first = last.Next(),
        .entries = {{.term = Term(4),
                     .time = table_.time() + absl::Seconds(1),
                     .payload = SharedBytes(EncodeCommands(
                         EveryCommand(kJournalFormat, has_portable_)))},
                    {.term = Term(4),
                     .time = table_.time() + absl::Seconds(2),
                     .kind = EntryKind::kConfiguration,
                     .payload = SharedBytes(EncodeConfiguration(Voters()))}},
        .memory = Memory{.starts = 3,
                         .cluster = {2, 2},
                         .votes = {.ids = {{1, 1}}, .voters = {{1, 1}, {1, 2}}},
                         .tokens_seen = FencingToken(1234)},
        .incoming = SnapshotPart{.from = {1, 2},
                                 .snapshot = {.index = LogIndex(99),
                                              .configuration = Voters(),
                                              .table = absl::Cord("half")},
                                 .total = 8},
        .witnessed = {{{1, 2}, 5 << 16, {Term(4), LogIndex(7), true}}}};
  }

  void ExpectRead(uint32_t format) {
    std::ifstream file(PathOf(format, has_portable_), std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(file), {}};
    const absl::StatusOr<JournalContents> contents =
        ReadJournalFile(kCluster, /*file=*/1, bytes);
    ASSERT_TRUE(contents.ok()) << contents.status();
    const SavedState& found = contents->state;
    const SavedState expected = State();
    EXPECT_EQ(found.identity, expected.identity);
    EXPECT_EQ(found.term, expected.term);
    EXPECT_EQ(found.vote, expected.vote);
    EXPECT_EQ(found.memory, expected.memory);
    if (format >= 2) {
      EXPECT_EQ(found.incoming, expected.incoming);
      EXPECT_EQ(found.witnessed, expected.witnessed);
    }
    ASSERT_TRUE(found.snapshot.has_value());
    EXPECT_EQ(found.snapshot->configuration, Voters());
    const absl::StatusOr<LockTable> table =
        LockTable::Decode(found.snapshot->table);
    ASSERT_TRUE(table.ok()) << table.status();
    EXPECT_EQ(table->Fingerprint(), table_.Fingerprint());
    ASSERT_EQ(found.entries.size(), 2u);
    EXPECT_EQ(found.entries[0].time, expected.entries[0].time);
    EXPECT_EQ(DecodeCommands(found.entries[0].payload.view()).value(),
              EveryCommand(format, has_portable_));
    EXPECT_EQ(DecodeConfiguration(found.entries[1].payload.view()).value(),
              Voters());
  }

  void AddPortableGrants() {
    Apply(PortableCommands());
    has_portable_ = true;
  }

  bool has_portable_ = false;
};

TEST_F(KeptFormatTest, EveryFormatIsRead) {
  for (uint32_t format = 1; format <= kJournalFormat; ++format) {
    SCOPED_TRACE(PathOf(format));
    if (format == 3) Apply(CommandsOfFormat3());
    if (format == 4) Apply(CommandsOfFormat4());
    ExpectRead(format);
    if (format != 4) continue;
    AddPortableGrants();
    ExpectRead(format);
  }
  EXPECT_EQ(Find("e").holder_name, "dave");
  EXPECT_EQ(HolderOf("f"), kBob);
  EXPECT_EQ(Find("f").waiters, 1u);
  EXPECT_EQ(table_.Get({"d"}, time_).waiters.size(), 3u);
  EXPECT_EQ(table_.Get({"a"}, time_).values.size(), 1u);
}

// Writes the file of the present format.
class WriteFormat : public KeptFormatTest {
 public:
  void TestBody() override {
    Apply(CommandsOfFormat3());
    Apply(CommandsOfFormat4());
    AddPortableGrants();
    Journal journal(kCluster, State(), /*last_file=*/0, /*salt=*/7);
    std::ofstream(PathOf(kJournalFormat, has_portable_), std::ios::binary)
        << journal.Add({}).bytes << std::string(kJournalRoomBytes, '\0');
  }
};

}  // namespace
}  // namespace cachalot

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  if (argc > 1 && std::string(argv[argc - 1]) == "--write") {
    const char* const workspace = std::getenv("BUILD_WORKSPACE_DIRECTORY");
    if (workspace == nullptr) {
      std::cerr << "run it with tools/bazel run\n";
      return 2;
    }
    std::filesystem::current_path(workspace);
    cachalot::WriteFormat().TestBody();
    return 0;
  }
  return RUN_ALL_TESTS();
}
