#include "tools/agent/json/memory_text.h"

#include <string>

#include "absl/time/time.h"
#include "engine/types/address.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/telemetry/agent_status.h"

namespace cachalot::tools {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

AgentStatus Seeking() {
  AgentStatus status;
  status.seeds = {Address::V4(10, 0, 0, 1, 7946), Address::V4(10, 0, 0, 2, 1)};
  return status;
}

TEST(MemoryTextTest, SaysWhatIsRememberedAndWhere) {
  AgentStatus status;
  EXPECT_THAT(MemoryInWords(status), HasSubstr("not stored"));
  status.memory.state_dir = "/a\n/b";
  EXPECT_EQ(MemoryInWords(status), "no cluster, in /a\\x0a/b");
  status.memory.cluster = {0x1122334455667788, 1};
  EXPECT_THAT(MemoryInWords(status), HasSubstr("cluster 1122334455667788"));
  status.memory.has_left = true;
  EXPECT_THAT(MemoryInWords(status), HasSubstr(", which it left, in "));
}

TEST(MemoryTextTest, WhoIsInAClusterHasNothingToDo) {
  AgentStatus status = Seeking();
  status.standing.joined = true;
  EXPECT_EQ(WhatToDo(status), "");
}

TEST(MemoryTextTest, WhoSeeksSaysWhere) {
  const std::string text = WhatToDo(Seeking());
  EXPECT_THAT(text, HasSubstr("10.0.0.1:7946, 10.0.0.2:1"));
  EXPECT_THAT(text, Not(HasSubstr("cachalot recover")));
  EXPECT_THAT(WhatToDo(AgentStatus()), HasSubstr("knows no address"));
}

TEST(MemoryTextTest, WhoRemembersAClusterSaysHowToForgetIt) {
  AgentStatus status = Seeking();
  status.memory = {.state_dir = "/s", .cluster = {0x1122334455667788, 1}};
  EXPECT_THAT(WhatToDo(status),
              AllOf(HasSubstr("10.0.0.1:7946"), HasSubstr("cluster 11223344"),
                    HasSubstr("--join"), HasSubstr("cachalot recover"),
                    Not(HasSubstr("restarted"))));
  status.memory.awaited_voters = 2;
  EXPECT_THAT(WhatToDo(status),
              HasSubstr("when 2 more of its voters are restarted"));
}

TEST(MemoryTextTest, AQuarantineSaysHowLongAndHowToAvoidIt) {
  AgentStatus status = Seeking();
  status.standing.joined = true;
  status.quarantine = absl::Seconds(8);
  EXPECT_THAT(WhatToDo(status),
              AllOf(HasSubstr("wait for 8s"), HasSubstr("--data-dir"),
                    HasSubstr("--bootstrap")));
}

}  // namespace
}  // namespace cachalot::tools
