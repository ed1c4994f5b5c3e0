// The election of cpp.md in 0.12.0, with the Shutdown() of its README, which
// passes the lock on while a step of the work is under way.

#include "cachalot/election.h"

#include <httplib.h>

#include <csignal>
#include <cstdlib>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cachalot/coordinator.h"

namespace {

std::string Setting(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// One step is ten writes.
void Schedule(const std::stop_token& stop, uint64_t token) {
  httplib::Client store(Setting("STORE"));
  while (!stop.stop_requested()) {
    for (int write = 0; write < 10; ++write) {
      store.Put(absl::StrCat("/tick?token=", token), "tick", "text/plain");
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
  }
}

absl::Status Lead(cachalot::Coordinator& coordinator,
                  const std::stop_token& shutdown) {
  cachalot::Election election(&coordinator, "scheduler");
  absl::Status elected = election.Campaign(absl::InfiniteDuration(), shutdown);
  if (!elected.ok()) return elected;
  Schedule(election.stop_token(), election.token().number());
  return election.Resign();
}

}  // namespace

int main() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);

  cachalot::CoordinatorOptions options;
  options.name = Setting("NAME");
  options.bind = Setting("BIND");
  options.seeds = absl::StrSplit(Setting("SEEDS"), ',');
  options.founders = absl::StrSplit(Setting("FOUNDERS"), ',');
  options.data_dir = Setting("DATA_DIR");
  const auto coordinator = cachalot::Coordinator::Create(options).value();
  std::jthread leader([&](const std::stop_token& shutdown) {
    while (!shutdown.stop_requested()) {
      Lead(*coordinator, shutdown).IgnoreError();
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
  });

  int received = 0;
  sigwait(&signals, &received);
  leader.request_stop();
  coordinator->Shutdown().IgnoreError();
}
