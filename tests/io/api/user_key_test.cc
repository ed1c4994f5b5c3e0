#include "io/api/user_key.h"

#include <sys/stat.h>

#include <future>
#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

std::string IdOfKeyAt(const std::string& path) {
  return LoadUserKey(path, nullptr).value().first().id;
}

TEST(UserKeyTest, MembersThatStartTogetherGetOnePrivateKey) {
  const std::string path = testing::TempDir() + "/together/cachalot/.key";
  std::vector<std::future<std::string>> ids(8);
  for (auto& id : ids) id = std::async(std::launch::async, IdOfKeyAt, path);
  for (auto& id : ids) EXPECT_EQ(id.get(), IdOfKeyAt(path));
  struct stat info = {};
  ASSERT_EQ(stat(path.c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0600);
  EXPECT_NE(IdOfKeyAt(path + "2"), IdOfKeyAt(path));
}

TEST(UserKeyTest, AKeyThatOthersCanReadIsRefused) {
  const std::string path = testing::TempDir() + "/exposed.key";
  ASSERT_TRUE(LoadUserKey(path, nullptr).ok());
  ASSERT_EQ(chmod(path.c_str(), 0640), 0);
  EXPECT_TRUE(absl::IsFailedPrecondition(LoadUserKey(path, nullptr).status()));
}

TEST(UserKeyTest, WithoutAHomeTheMembersOfAProcessShareAKey) {
  EXPECT_EQ(IdOfKeyAt(""), IdOfKeyAt("/dev/null/key"));
}

}  // namespace
}  // namespace cachalot
