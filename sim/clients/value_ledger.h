#ifndef SIM_CLIENTS_VALUE_LEDGER_H_
#define SIM_CLIENTS_VALUE_LEDGER_H_

#include <cstdint>
#include <map>
#include <string>

#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Stores values that nobody changes, and follows each acknowledged one through
// all clusters of a run: only a fault may destroy its last copy on a disk
// (engine/birth/README.md, B16). It finds the copies by their bytes, without
// the engine's help.
class ValueLedger : public Workload {
 public:
  // The arguments outlive this object.
  ValueLedger(ChoiceSource* choices, Judge* judge)
      : chance_(choices, "ledger"), judge_(*judge) {}

  // Begins to store a value under a new key, and returns that key. A write that
  // is under way is abandoned. REQUIRES: a process runs at `host`.
  std::string Store(World& world, HostId host);
  void Tick(World& world) override;
  void Hear(World& world, const Notice& notice) override;

  // Whether the value was acknowledged, and no fault has destroyed it.
  bool Follows(const std::string& key) const { return values_.contains(key); }
  bool IsLiveIn(ClusterId cluster, const std::string& key) const;

  void Started(const World& world, HostId host) override { Audit(world, host); }
  void Stepped(const World& world, HostId host, const Event& /*event*/,
               const Actions& /*actions*/) override {
    Audit(world, host);
  }

 private:
  void Audit(const World& world, HostId host);

  Chance chance_;
  Judge& judge_;
  uint64_t writes_ = 0;
  // Of the write that is under way.
  std::string key_;
  RequestId request_;
  FencingToken token_;
  std::map<std::string, ClusterId> values_;  // with the cluster that stored it
  // Sums over all disks at the last audit.
  uint64_t discards_ = 0;
  uint64_t losses_ = 0;
};

}  // namespace cachalot::sim

#endif  // SIM_CLIENTS_VALUE_LEDGER_H_
