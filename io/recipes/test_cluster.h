#ifndef IO_RECIPES_TEST_CLUSTER_H_
#define IO_RECIPES_TEST_CLUSTER_H_

#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/api/coordinator.h"
#include "io/api/text_view.h"

namespace cachalot {

// A real cluster of one member in this process, for tests of code that takes
// locks. It listens at a free loopback port and keeps no files.
//
//   TestCluster cluster = TestCluster::Start().value();
//   Worker worker(cluster.coordinator());
//   cluster.Lose("report");
class TestCluster {
 public:
  // Returns once locks can be taken. Errors: those of Coordinator::Create().
  static absl::StatusOr<TestCluster> Start();

  Coordinator& coordinator() { return *coordinator_; }
  // Takes the lock from all its holders. Returns once they have lost it, with
  // LossReason::kRevoked.
  // Errors: FailedPrecondition (nobody holds it).
  absl::Status Lose(TextView key);

 private:
  explicit TestCluster(std::unique_ptr<Coordinator> coordinator)
      : coordinator_(std::move(coordinator)) {}

  std::unique_ptr<Coordinator> coordinator_;
};

}  // namespace cachalot

#endif  // IO_RECIPES_TEST_CLUSTER_H_
