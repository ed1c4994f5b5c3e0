// Connects to an agent, and then locks, renews and releases one key.
//
//   cachalot agent --dev &
//   tools/bazel run //tools:lock_by_key

#include <chrono>
#include <iostream>

#include "absl/status/status.h"
#include "io/api/coordinator.h"
#include "io/api/coordinator_options.h"
#include "io/recipes/lock_set.h"

namespace {

absl::Status LockRenewAndRelease() {
  using std::chrono::seconds;
  auto coordinator =
      cachalot::Coordinator::Create({.agent = cachalot::kDefaultAgent});
  if (!coordinator.ok()) return coordinator.status();
  absl::Status status = (*coordinator)->Connect(seconds(10));
  if (!status.ok()) return status;

  cachalot::LockSet locks(coordinator->get());
  status = locks.Lock("example-key", seconds(30));
  if (!status.ok()) return status;
  std::cout << "locked with token " << locks.Find("example-key")->token()
            << "\n";
  status = locks.Renew("example-key", seconds(60));
  if (!status.ok()) return status;
  std::cout << "renewed\n";
  status = locks.Release("example-key");
  if (status.ok()) std::cout << "released\n";
  return status;
}

}  // namespace

int main() {
  const absl::Status status = LockRenewAndRelease();
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
