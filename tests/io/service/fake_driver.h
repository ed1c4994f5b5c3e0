#ifndef TESTS_IO_SERVICE_FAKE_DRIVER_H_
#define TESTS_IO_SERVICE_FAKE_DRIVER_H_

#include <utility>
#include <vector>

#include "io/driver/engine_driver.h"

namespace cachalot {

// A clock that the test sets, and a list of what the engine was told.
struct FakeDriver : EngineDriver {
  void SetDelegate(Delegate*) override {}
  absl::Status Start() override { return absl::OkStatus(); }
  void Stop() override {}
  bool Post(Task) override { return false; }
  bool IsOnThread() const override { return true; }
  Now ReadClock() override { return {.fast = now}; }
  void Learn(Event&& event) override { events.push_back(std::move(event)); }
  const NodeOptions& options() const override { return node; }
  Answer ReadLocally(const Request&) override { return {.members = members}; }
  AgentStatus Status() override { return {}; }
  void AddOutage(Answer&) const override {}
  Answer Recover(bool) override { return {}; }
  std::string FindLeaveObstacle() const override { return ""; }
  Answer MakeBackup(bool, Backup&) override { return {}; }
  EventLoop* loop() override { return nullptr; }
  Logger* log() const override { return nullptr; }

  FastInstant now;
  NodeOptions node;
  std::vector<MemberInfo> members;
  std::vector<Event> events;
};

}  // namespace cachalot

#endif  // TESTS_IO_SERVICE_FAKE_DRIVER_H_
