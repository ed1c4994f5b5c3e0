#ifndef SIM_REPORT_RECORDER_H_
#define SIM_REPORT_RECORDER_H_

#include "absl/strings/string_view.h"
#include "sim/report/record.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Records a simulated run. Add it to the world with `listens`.
class Recorder : public Watcher {
 public:
  void Started(const World& world, HostId host) override;
  void Stopping(const World& world, HostId host) override;
  void Stepping(const World& world, HostId host, const Event& event) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;
  void Intervened(const World& world, HostId host,
                  absl::string_view what) override;
  void Annotated(const World& world, HostId host, absl::string_view text,
                 bool is_failure) override;
  void Noted(const World&, HostId, absl::string_view decision) override {
    builder_.Noted(decision);
  }

  // See RecordBuilder::Take().
  Recording Take() { return builder_.Take(); }

 private:
  RecordBuilder builder_;
};

}  // namespace cachalot::sim

#endif  // SIM_REPORT_RECORDER_H_
