#ifndef TOOLS_DEV_BENCHMARK_LOAD_PROGRAM_H_
#define TOOLS_DEV_BENCHMARK_LOAD_PROGRAM_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "tools/base/child_process.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {

// A program of tools/dev/benchmark/load, which uses a client library as an
// application does. Its sources are looked for below the working directory,
// which `bazel run` sets.
class LoadProgram {
 public:
  // The interpreter of InPython(): $PYTHON, or else the system's.
  static std::string FindPython();
  static LoadProgram InPython();
  // Compiles it into the folder of `cluster`, whose client certificate it uses.
  // `with_etcd` needs Debian's golang-etcd-server-dev.
  // Errors: FailedPrecondition (with the compiler's output).
  static absl::StatusOr<LoadProgram> InGo(const AgentCluster& cluster,
                                          bool with_etcd);
  // Compiles it and the Java client into `folder`. It needs a JDK and Debian's
  // libcurator-recipes-java. Errors: as above.
  static absl::StatusOr<LoadProgram> InJava(const std::string& folder);

  // The program reads the file `input`.
  // Errors: those of ChildProcess::Start().
  absl::StatusOr<ChildProcess> Start(
      const std::vector<std::string>& arguments,
      const std::string& input = "/dev/null") const;
  // The next figures that a started program prints.
  // Errors: Unavailable (it has failed, or is silent for `patience`).
  static absl::StatusOr<nlohmann::json> ReadFigures(ChildProcess& program,
                                                    absl::Duration patience);

 private:
  explicit LoadProgram(std::vector<std::string> command)
      : command_(std::move(command)) {}

  std::vector<std::string> command_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_LOAD_PROGRAM_H_
