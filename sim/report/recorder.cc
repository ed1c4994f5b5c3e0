#include "sim/report/recorder.h"

#include <string>

#include "sim/world/clock.h"
#include "sim/world/network.h"

namespace cachalot::sim {
namespace {

class WorldScene : public Scene {
 public:
  explicit WorldScene(const World& world) : world_(world) {}

  RealInstant now() const override { return world_.now(); }
  size_t host_count() const override { return world_.host_count(); }
  const Node* node(HostId host) const override { return world_.node(host); }
  HostId HostAt(const Address& address) const override {
    for (const HostId host : world_.hosts()) {
      if (HostAddress(host) == address) return host;
    }
    return HostId();
  }
  std::string NameOf(const Address& address) const override {
    return world_.NameOf(address);
  }
  RealInstant When(HostId host, FastInstant instant) const override {
    return world_.clock(host).fast.When(instant.nanoseconds());
  }
  bool IsPaused(HostId host) const override { return world_.IsPaused(host); }
  Cuts cuts() const override { return world_.network().cuts(); }

 private:
  const World& world_;
};

}  // namespace

void Recorder::Started(const World& world, HostId host) {
  builder_.Started(WorldScene(world), host);
}

void Recorder::Stopping(const World& world, HostId host) {
  builder_.Stopping(WorldScene(world), host);
}

void Recorder::Stepping(const World& world, HostId host, const Event& event) {
  builder_.Stepping(WorldScene(world), host, event);
}

void Recorder::Stepped(const World& world, HostId host, const Event& event,
                       const Actions& actions) {
  builder_.Stepped(WorldScene(world), host, event, actions);
}

void Recorder::Intervened(const World& world, HostId host,
                          absl::string_view what) {
  builder_.Intervened(WorldScene(world), host, what);
}

void Recorder::Annotated(const World& world, HostId host,
                         absl::string_view text, bool is_failure) {
  builder_.Annotated(WorldScene(world), host, text, is_failure);
}

}  // namespace cachalot::sim
