#ifndef SIM_CLIENTS_JOB_CLIENT_H_
#define SIM_CLIENTS_JOB_CLIENT_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/clients/embedded_cron.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// A client whose state must outlive its cluster: it runs an EmbeddedCron,
// and adds and finishes the items of a queue. It judges that a successor has
// the queue as the recovered or backed-up member had it.
class JobClient : public Workload {
 public:
  // By number: whether the item is in the queue.
  using Items = std::map<uint64_t, bool>;

  // The arguments outlive this object. It writes nothing unless `is_active`.
  JobClient(ChoiceSource* choices, Judge* judge, bool is_active)
      : is_active_(is_active),
        chance_(choices, "jobs"),
        judge_(*judge),
        cron_(judge) {}

  // Begins the next write. One that is under way is abandoned.
  void Tick(World& world) override;
  void Hear(World& world, const Notice& notice) override;
  void Stop(World& world) override { cron_.Stop(world); }

  // The acknowledged writes that are in the log of `node`.
  Items FindKnownItems(const Node& node) const;
  // The next cluster that `host` bootstraps must get `items`, unless the
  // machine loses its state first.
  void Expect(HostId host, Items items) {
    expected_[host] = {std::move(items)};
  }

  void Started(const World& world, HostId host) override;
  void Stopping(const World& /*world*/, HostId host) override {
    cron_.NoteExit(host);
  }
  void Observed(const World& world, HostId host,
                const Observation& observation) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;

 private:
  struct Write {
    RequestId request;
    std::string key;
    uint64_t item = 0;
    std::string value;
    FencingToken token;
  };
  struct Acknowledged {
    ClusterId cluster;
    LogIndex index;  // of the write or a later entry
    Term term;
    uint64_t item = 0;
    bool exists = false;
  };
  struct Expected {
    Items items;
    ClusterId cluster;  // once it is bootstrapped
  };

  void NoteWritten(const World& world, HostId host);

  bool is_active_;
  Chance chance_;
  Judge& judge_;
  EmbeddedCron cron_;
  Write write_;
  uint64_t added_ = 0;     // items, whether or not the writes succeeded
  uint64_t finished_ = 0;  // the same
  std::vector<Acknowledged> acknowledged_;
  std::map<HostId, Expected> expected_;
};

}  // namespace cachalot::sim

#endif  // SIM_CLIENTS_JOB_CLIENT_H_
