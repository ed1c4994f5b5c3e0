// pairs AGENT COUNT: takes and releases one lock through an agent, COUNT times.

#include <cstdio>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "io/api/coordinator.h"

namespace cachalot {
namespace {

absl::Status RunPairs(const char* agent, int count) {
  CoordinatorOptions options;
  options.agent = agent;
  absl::StatusOr<std::unique_ptr<Coordinator>> client =
      Coordinator::Create(std::move(options));
  if (!client.ok()) return client.status();
  absl::Status status = (*client)->Connect(absl::Minutes(2));
  for (int i = 0; i < count && status.ok(); ++i) {
    absl::StatusOr<HeldLock> lock = (*client)->Lock("key", absl::Seconds(30));
    status = lock.ok() ? lock->Release() : lock.status();
  }
  return status;
}

}  // namespace
}  // namespace cachalot

int main(int argc, char** argv) {
  int count = 0;
  const absl::Status status =
      argc == 3 && absl::SimpleAtoi(argv[2], &count)
          ? cachalot::RunPairs(argv[1], count)
          : absl::InvalidArgumentError("usage: pairs AGENT COUNT");
  if (status.ok()) return 0;
  static_cast<void>(std::fprintf(stderr, "%s\n", status.ToString().c_str()));
  return 1;
}
