#include "tests/e2e/soak_report.h"

#include <unistd.h>

#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/os/socket.h"

namespace cachalot::tools {
namespace {

TEST(SoakReportTest, FindsWhatLeaks) {
  SoakReport report;
  for (int i = 0; i < 6; ++i) report.Look({getpid()});
  EXPECT_THAT(report.FindLeaks(), testing::IsEmpty());
  report.BeginLongLives();
  std::vector<FileDescriptor> descriptors;
  std::vector<std::string> memory;
  std::mutex mutex;
  std::vector<std::jthread> threads;
  const std::lock_guard lock(mutex);
  for (int i = 0; i < 6; ++i) {
    for (int j = 0; j < 10; ++j) descriptors.emplace_back(dup(1));
    memory.emplace_back(10 << 20, 'x');
    threads.emplace_back([&mutex] { const std::lock_guard wait(mutex); });
    report.Look({getpid()});
  }
  EXPECT_THAT(report.FindLeaks(), testing::SizeIs(3));
  EXPECT_THAT(report.ToSvg(), testing::Not(testing::HasSubstr("nan")));
}

}  // namespace
}  // namespace cachalot::tools
