#ifndef IO_API_COORDINATOR_PARTS_H_
#define IO_API_COORDINATOR_PARTS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/api/coordinator_options.h"
#include "io/api/credentials.h"
#include "io/api/preparation.h"
#include "io/driver/driver.h"
#include "io/driver/engine_driver.h"
#include "io/local/server.h"
#include "io/service/lock_service.h"
#include "io/service/seed_watch.h"
#include "io/telemetry/log.h"

namespace cachalot {

// What a coordinator is made of, running. AsyncCoordinator stops it.
struct CoordinatorParts {
  std::shared_ptr<Logger> log;  // may be null
  std::shared_ptr<LockService> service;
  Driver* driver = nullptr;          // the service's; null of CreatePartsOver()
  std::unique_ptr<SeedWatch> seeds;  // null of CreatePartsOver()
  std::unique_ptr<LocalServer> local_server;     // may be null
  std::unique_ptr<CredentialFiles> credentials;  // null of CreatePartsOver()
  bool is_client = false;                        // CoordinatorOptions::agent
  bool is_left_running = false;   // AsyncCoordinator::LeaveRunning()
  std::string default_directory;  // empty if the member has none
};

enum class Threading {
  kOwnThread,  // the driver and the log have threads
  kNone,       // an embedder's event loop calls Driver::Process()
};

// The node's options, without those that depend on the machine: its seed,
// addresses, storage and clock.
NodeOptions ToNodeOptions(const CoordinatorOptions& options);

// Binds, finds the seeds, and starts.
// Errors: those of Coordinator::Create().
absl::StatusOr<std::unique_ptr<CoordinatorParts>> CreateParts(
    CoordinatorOptions options, Threading threading);

// The same with a driver that exists, and with that part of the options which
// is not the driver's.
absl::StatusOr<std::unique_ptr<CoordinatorParts>> CreatePartsOver(
    std::unique_ptr<EngineDriver> driver, std::shared_ptr<Logger> log,
    CoordinatorOptions options, const Credentials& credentials = {});

// The result of each step of CreateParts() for a member, as far as it needs no
// port and no journal. `prepared` is that of Prepare(options). Changes nothing.
std::vector<absl::Status> CheckParts(
    CoordinatorOptions options, const absl::StatusOr<Preparation>& prepared);

}  // namespace cachalot

#endif  // IO_API_COORDINATOR_PARTS_H_
