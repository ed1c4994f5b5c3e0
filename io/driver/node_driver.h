#ifndef IO_DRIVER_NODE_DRIVER_H_
#define IO_DRIVER_NODE_DRIVER_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/node/node.h"
#include "io/driver/engine_driver.h"
#include "io/net/transport.h"
#include "io/telemetry/measures.h"
#include "io/telemetry/save_times.h"
#include "io/telemetry/voter_names.h"

namespace cachalot {

// An EngineDriver whose engine is a Node of this process: Driver on a real
// machine, a script in tests. Answers the questions that read the node.
class NodeDriver : public EngineDriver {
 public:
  const NodeOptions& options() const override { return node().options(); }
  Answer ReadLocally(const Request& request) override;
  AgentStatus Status() override;
  void AddOutage(Answer& answer) const override;
  Answer Recover(bool is_confirmed) override;
  Answer Dissolve(absl::string_view into, bool is_confirmed) override;
  Answer Init() override;
  std::string FindLeaveObstacle() const override {
    return node().FindLeaveObstacle();
  }
  Answer MakeBackup(bool with_values, Backup& backup) override;

 protected:
  // Read for lists and status only: what holders must know, actions tell.
  virtual const Node& node() const = 0;
  virtual const TransportStats& transport_stats() const = 0;
  // What is wrong at present between this node and its peers, a sentence each.
  virtual std::vector<std::string> Problems() const { return {}; }
  // Why the node cannot save what it would promise. OK: it can, or saves
  // nothing.
  virtual absl::Status DiskProblem() const { return absl::OkStatus(); }
  // ValueFiles::unclaimed().
  virtual std::vector<std::string> UnclaimedValues() const { return {}; }
  virtual SaveTimes save_times() const { return {}; }
  virtual Measures measures() const { return {}; }
  // When an earlier process last wrote the log that the node started with.
  virtual std::optional<absl::Time> saved_at() const { return std::nullopt; }

  VoterNames voter_names_;  // of that log
};

}  // namespace cachalot

#endif  // IO_DRIVER_NODE_DRIVER_H_
