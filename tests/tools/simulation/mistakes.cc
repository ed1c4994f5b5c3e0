#include "tests/tools/simulation/mistakes.h"

#include <algorithm>
#include <chrono>
#include <stop_token>

#include "absl/strings/str_cat.h"
#include "cachalot/election.h"

namespace cachalot {
namespace {

using namespace std::chrono_literals;

class Bank {
 public:
  Bank(Simulation* sim, DepositMistake mistake)
      : sim_(*sim), mistake_(mistake) {}

  void Deposit(HeldLock& lock) {
    using enum DepositMistake;
    sim_.Sleep(2ms);
    if (mistake_ == kNone && !Admit(lock.token())) return;
    const int before = balance_;
    sim_.Note(absl::StrCat("read ", before));
    if (mistake_ == kReleaseBeforeTheWrite) lock.Release().IgnoreError();
    sim_.Sleep(2ms);
    if (mistake_ == kCheckInsteadOfToken && lock.state() == Belief::kLost)
      return;
    const bool is_fenced =
        mistake_ == kNone || mistake_ == kTokenOnlyAtTheWrite;
    if (is_fenced && !Admit(lock.token())) return;
    balance_ = before + 1;
    if (balance_ != ++deposits_) sim_.Fail("an update was lost");
  }
  int deposits() const { return deposits_; }

 private:
  bool Admit(FencingToken token) {
    highest_ = std::max(highest_, token);
    return token == highest_;
  }

  Simulation& sim_;
  const DepositMistake mistake_;
  FencingToken highest_;
  int balance_ = 0;
  int deposits_ = 0;
};

class Office {
 public:
  explicit Office(Simulation* sim) : sim_(*sim) {}

  void Work(const std::stop_token& stop) {
    const Presence presence(this);
    if (leaders_ > 1) sim_.Fail("two leaders work at a time");
    while (!stop.stop_requested()) {
      sim_.Sleep(200ms);
      ++ticks_;
    }
  }
  int ticks() const { return ticks_; }

 private:
  struct Presence {
    explicit Presence(Office* in) : office(*in) { ++office.leaders_; }
    ~Presence() { --office.leaders_; }
    Presence(const Presence&) = delete;
    Presence& operator=(const Presence&) = delete;

    Office& office;
  };

  Simulation& sim_;
  int leaders_ = 0;
  int ticks_ = 0;
};

}  // namespace

int RunDeposits(Simulation& sim, DepositMistake mistake) {
  Bank bank(&sim, mistake);
  sim.Run([&](Coordinator& cluster, const std::stop_token& shutdown) {
    while (sim.Sleep(300ms, shutdown)) {
      cluster
          .RunUnderLock("account", {.stop = shutdown},
                        [&](HeldLock& lock) { bank.Deposit(lock); })
          .IgnoreError();
    }
    cluster.Drain(10s).IgnoreError();
  });
  return bank.deposits();
}

int RunLeaders(Simulation& sim, LeaderMistake mistake) {
  using enum LeaderMistake;
  Office office(&sim);
  sim.Run([&](Coordinator& cluster, const std::stop_token& shutdown) {
    Election election(&cluster, "office");
    const Simulation::Task candidate = sim.Start([&] {
      if (mistake == kShutdownAfterCampaign) {
        while (!shutdown.stop_requested()) {
          if (election.Campaign(60s, shutdown).ok())
            office.Work(election.stop_token());
          sim.Sleep(100ms);
        }
      } else if (mistake == kIgnoresStopUnderLock) {
        cluster.RunUnderLock("office", {}, [&] { office.Work(shutdown); })
            .IgnoreError();
      } else {
        election
            .Lead([&](const HeldLock&, const std::stop_token& stop) {
              office.Work(mistake == kIgnoresStopInLead ? shutdown : stop);
            })
            .IgnoreError();
      }
    });
    sim.Sleep(absl::InfiniteDuration(), shutdown);
    (mistake == kShutdownAfterCampaign ? cluster.Shutdown()
                                       : cluster.Drain(10s))
        .IgnoreError();
  });
  return office.ticks();
}

}  // namespace cachalot
