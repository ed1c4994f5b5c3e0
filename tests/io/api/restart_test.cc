// What a service meets when it starts again.

#include <filesystem>
#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "tests/io/testing/members.h"

namespace cachalot {
namespace {

TEST(RestartTest, AHandleKeepsNeitherThePortNorTheDirectoryOfItsMember) {
  CoordinatorOptions options = Founder();
  options.data_dir = testing::TempDir() + "/handle_remains";
  std::unique_ptr<Coordinator> member = StartFounder(options);
  HeldLock lock = member->Lock("key", LongTtl()).value();
  options.bind = member->address().ToString();
  options.seeds = {options.bind};
  options.bootstrap = false;
  member.reset();

  EXPECT_EQ(Coordinator::Create(options).status(), absl::OkStatus());
  EXPECT_EQ(lock.remaining(), absl::ZeroDuration());
  EXPECT_TRUE(absl::IsFailedPrecondition(lock.Release()));
  std::filesystem::remove_all(options.data_dir);
}

TEST(RestartTest, ABlankFounderAwaitsInit) {
  CoordinatorOptions options = Founder();
  options.await_init = true;
  EXPECT_TRUE(absl::IsInvalidArgument(Coordinator::Create(options).status()));
  options.data_dir = testing::TempDir() + "/awaits_init";
  std::unique_ptr<Coordinator> member = Coordinator::Create(options).value();
  EXPECT_THAT(std::string(member->Connect(absl::Milliseconds(100)).message()),
              testing::HasSubstr("cachalot init"));
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(member->Init(), absl::OkStatus());
    EXPECT_EQ(member->Connect(LongWait()), absl::OkStatus());
  }
  member.reset();
  std::filesystem::remove_all(options.data_dir);
}

TEST(RestartTest, InitSucceedsOnlyWhenAllFoundersHaveBootstrapped) {
  const auto start = [](const std::string& name, const std::string& seed) {
    CoordinatorOptions options = Member({seed});
    options.bootstrap = false;
    options.name = name;
    options.founders = {"ann", "bob"};
    options.data_dir = testing::TempDir() + "/init_of_" + name;
    return Coordinator::Create(options).value();
  };
  const auto ann = start("ann", "127.0.0.1:0");
  const absl::Status early = ann->Init(absl::Milliseconds(200));
  EXPECT_TRUE(absl::IsDeadlineExceeded(early));
  EXPECT_THAT(std::string(early.message()), testing::HasSubstr("missing: bob"));
  const auto bob = start("bob", ann->address().ToString());
  EXPECT_EQ(bob->Init(LongWait()), absl::OkStatus());
  EXPECT_FALSE(bob->GetStatus()->cluster.IsNone());
}

TEST(RestartTest, ConnectNamesAQuarantine) {
  CoordinatorOptions options = Founder();
  options.bootstrap = false;
  options.in_memory = true;
  options.lease.session_ttl = absl::Minutes(1);
  const auto member = Coordinator::Create(options).value();
  const absl::Time end = absl::Now() + LongWait();
  while (member->GetStatus()->quarantine == absl::ZeroDuration())
    ASSERT_TRUE(!member->Connect(absl::Milliseconds(10)).ok() &&
                absl::Now() < end);
  const absl::Status status = member->Connect(absl::ZeroDuration());
  EXPECT_TRUE(absl::IsDeadlineExceeded(status));
  EXPECT_THAT(std::string(status.message()), testing::HasSubstr("quarantine"));
}

}  // namespace
}  // namespace cachalot
