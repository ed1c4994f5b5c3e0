// What the members and clients of the latest release send and log, and the log
// entries of every release, are still understood.

#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "engine/wire/codec.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/local/protocol.h"
#include "io/telemetry/log_event.h"
#include "tests/runner/from_hex.h"

namespace cachalot {
namespace {

// The lines of a fixture, in any folder, each split at its first space.
std::vector<std::pair<std::string, std::string>> Lines(const char* fixture) {
  std::vector<std::pair<std::string, std::string>> lines;
  for (const auto& release :
       std::filesystem::directory_iterator("tests/released")) {
    std::ifstream file(release.path() / fixture);
    for (std::string line; std::getline(file, line);) {
      lines.push_back(absl::StrSplit(line, absl::MaxSplits(' ', 1)));
    }
  }
  EXPECT_FALSE(lines.empty()) << fixture << " was not found";
  return lines;
}

// Equal bytes show that no field was dropped on the way.
template <typename Value, typename Encoder>
void ExpectWhole(const std::string& hex, const absl::StatusOr<Value>& decoded,
                 Encoder encode) {
  ASSERT_TRUE(decoded.ok()) << decoded.status() << ": " << hex;
  EXPECT_EQ(absl::BytesToHexString(encode(*decoded)), hex);
}

TEST(ReleasedFramesTest, MessagesAndEntriesDecodeWhole) {
  auto frames = Lines("wire_frames.txt");
  frames.append_range(Lines("log_entries.txt"));
  for (const auto& [kind, hex] : frames) {
    const std::string bytes = FromHex(hex);
    if (kind == "commands") {
      ExpectWhole(hex, DecodeCommands(bytes), EncodeCommands);
    } else if (kind == "configuration") {
      ExpectWhole(hex, DecodeConfiguration(bytes), EncodeConfiguration);
    } else {
      ExpectWhole(hex, Decode(bytes), Encode);
    }
  }
}

TEST(ReleasedFramesTest, LocalRequestsAndRepliesDecodeWhole) {
  const auto encode = [](const auto& message) { return EncodeLocal(message); };
  for (const auto& [kind, hex] : Lines("local_frames.txt")) {
    const std::string bytes = FromHex(hex);
    if (kind == "request") {
      ExpectWhole(hex, DecodeLocalRequest(bytes), encode);
    } else {
      ExpectWhole(hex, DecodeLocalReply(bytes), encode);
    }
  }
}

TEST(ReleasedLogTest, EveryEventKeepsItsNameAndFields) {
  for (const auto& [name, fields] : Lines("log_events.txt")) {
    std::set<std::string> present;
    for (const LogEventInfo& event : LogEvents()) {
      if (event.name != name) continue;
      present = absl::StrSplit(event.fields, ", ");
    }
    const std::vector<std::string> released =
        absl::StrSplit(fields, ' ', absl::SkipEmpty());
    EXPECT_FALSE(present.empty()) << "the event " << name << " is gone";
    EXPECT_THAT(present, testing::IsSupersetOf(released)) << name;
  }
}

}  // namespace
}  // namespace cachalot
