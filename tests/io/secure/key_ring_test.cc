#include "io/secure/key_ring.h"

#include <sys/stat.h>

#include <fstream>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

std::string WriteFile(const std::string& name, const std::string& text,
                      mode_t mode) {
  const std::string path = absl::StrCat(testing::TempDir(), "/", name);
  std::ofstream(path) << text;
  EXPECT_EQ(chmod(path.c_str(), mode), 0);
  return path;
}

TEST(KeyRingTest, SpeaksWithTheFirstAndUnderstandsAll) {
  const std::string first = KeyRing::MakeKey();
  const std::string second = KeyRing::MakeKey();
  const absl::StatusOr<KeyRing> ring = KeyRing::Parse(
      absl::StrCat("# ours\n\n", first, "\n  ", second, " \r\n"));
  ASSERT_TRUE(ring.ok()) << ring.status();
  ASSERT_EQ(ring->keys().size(), 2u);
  EXPECT_EQ(ring->first().secret, ring->keys()[0].secret);
  EXPECT_NE(ring->keys()[0].secret, ring->keys()[1].secret);
  const KeyRing::Key* const found = ring->Find(ring->keys()[1].id);
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->secret, ring->keys()[1].secret);
  EXPECT_EQ(ring->Find("another"), nullptr);
  EXPECT_EQ(KeyRing::Parse(second)->first().id, ring->keys()[1].id);
}

TEST(KeyRingTest, SaysWhatIsWrongAndWhere) {
  const std::string key = KeyRing::MakeKey();
  const auto problem = [](const std::string& text) {
    return std::string(KeyRing::Parse(text).status().message());
  };
  EXPECT_EQ(problem("\n# nothing\n"),
            "no key found: create one with `cachalot key`");
  EXPECT_EQ(problem(key + "\nsecret\n"),
            "line 2 is not a valid key: create one with `cachalot key`");
  EXPECT_EQ(problem(key.substr(0, 40)),
            "line 1 is not a valid key: create one with `cachalot key`");
  EXPECT_EQ(problem(key + "\n" + key), "line 2 repeats an earlier key");
  std::string many;
  for (size_t i = 0; i <= KeyRing::kKeysMax; ++i) {
    absl::StrAppend(&many, KeyRing::MakeKey(), "\n");
  }
  EXPECT_EQ(problem(many), "more than 8 keys");
}

TEST(KeyRingTest, AFileThatEverybodyMayReadIsNoSecret) {
  const std::string key = KeyRing::MakeKey();
  EXPECT_TRUE(KeyRing::Load(WriteFile("good", key, 0640)).ok());
  const absl::Status open =
      KeyRing::Load(WriteFile("open", key, 0644)).status();
  EXPECT_EQ(open.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_TRUE(absl::StrContains(open.message(), "chmod o-rwx")) << open;
  const absl::Status missing =
      KeyRing::Load(testing::TempDir() + "/missing").status();
  EXPECT_TRUE(absl::StrContains(missing.message(), "missing")) << missing;
  const absl::Status wrong =
      KeyRing::Load(WriteFile("bad", "x", 0600)).status();
  EXPECT_TRUE(absl::StrContains(wrong.message(), "bad: line 1")) << wrong;
}

}  // namespace
}  // namespace cachalot
