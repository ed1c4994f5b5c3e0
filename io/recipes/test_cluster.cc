#include "io/recipes/test_cluster.h"

#include "absl/time/time.h"

namespace cachalot {

absl::StatusOr<TestCluster> TestCluster::Start() {
  CoordinatorOptions options;
  options.bind = "127.0.0.1:0";
  options.seeds = {options.bind};
  options.name = "test";
  options.bootstrap = true;
  options.birth_delay = absl::ZeroDuration();
  absl::StatusOr<std::unique_ptr<Coordinator>> member =
      Coordinator::Create(std::move(options));
  if (!member.ok()) return member.status();
  const absl::Status connected = (*member)->Connect(absl::Seconds(30));
  if (!connected.ok()) return connected;
  return TestCluster(*std::move(member));
}

absl::Status TestCluster::Lose(TextView key) {
  absl::Status revoked =
      coordinator_->ForceRelease(key, "lost in a test").status();
  if (!revoked.ok()) return revoked;
  // The holders are told in the step that answered, on the member's thread,
  // which this call waits for.
  return coordinator_->GetStatus().status();
}

}  // namespace cachalot
