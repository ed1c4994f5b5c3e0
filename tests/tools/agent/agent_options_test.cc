#include "tools/agent/agent_options.h"

#include "gtest/gtest.h"

namespace cachalot::tools {
namespace {

TEST(AgentOptionsTest, AnAgentPollsOnlyIfAskedTo) {
  AgentOptions options;
  EXPECT_FALSE(ToCoordinatorOptions(options).busy_poll);
  options.busy_poll = true;
  EXPECT_TRUE(ToCoordinatorOptions(options).busy_poll);
  options.no_busy_poll = true;
  EXPECT_FALSE(ToCoordinatorOptions(options).busy_poll);
}

}  // namespace
}  // namespace cachalot::tools
