// One script of requests over the simulated network and over real sockets.

#include <poll.h>

#include <array>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/base/random.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/driver/driver.h"
#include "io/os/wait_deadline.h"
#include "sim/world/world.h"
#include "tests/io/secure/test_authority.h"

namespace cachalot {
namespace {

constexpr size_t kNodes = 3;

NodeOptions OptionsOf(size_t node, const Address& first) {
  NodeOptions options = {.seed = node + 1,
                         .name = absl::StrCat("n", node + 1),
                         .bootstrap = node == 0};
  if (node > 0) options.seeds = {first};
  // A busy machine is no reason for an election.
  options.consensus.election_timeout = absl::Seconds(3);
  return options;
}

class Cluster {
 public:
  using Asked = std::pair<size_t, RequestId>;

  virtual ~Cluster() = default;
  virtual Asked Submit(size_t node, Request request) = 0;
  // A little.
  virtual void Run() = 0;

  std::map<Asked, Answer> answers;
};

class Simulated : public Cluster, private sim::Watcher {
 public:
  Simulated() {
    world_.AddWatcher(this);
    for (size_t i = 0; i < kNodes; ++i) {
      world_.Start(world_.AddHost(
          {.node = OptionsOf(i, sim::HostAddress(sim::HostId(1)))}));
    }
  }
  Asked Submit(size_t node, Request request) override {
    return {node, world_.SubmitToNode(sim::HostId(node + 1), request)};
  }
  void Run() override { world_.RunNext(); }

 private:
  void Stepped(const sim::World&, sim::HostId host, const Event&,
               const Actions& actions) override {
    for (const Action& action : actions) {
      if (const auto* told = std::get_if<AnswerRequest>(&action)) {
        answers[{host.value() - 1, told->request}] = told->answer;
      }
    }
  }

  sim::ChoiceSource choices_{1};
  sim::World world_{{}, &choices_};
};

class Real : public Cluster, private EngineDriver::Delegate {
 public:
  // `authority` may be null.
  explicit Real(const TestAuthority* authority) {
    for (size_t i = 0; i < kNodes; ++i) {
      DriverOptions options = {
          .node = OptionsOf(
              i, i == 0 ? Address() : drivers_[0]->node().options().address),
          .has_thread = false};
      options.transport.bind = options.node.address =
          Address::V4(127, 0, 0, 1, 0);
      if (authority != nullptr) {
        options.transport.security = authority->Issue(options.node.name);
        options.node.id_mark = IdMarkOf(options.node.name);
      }
      drivers_.push_back(Driver::Create(std::move(options)).value());
      drivers_[i]->SetDelegate(this);
      CHECK(drivers_[i]->Start().ok());
    }
  }
  Asked Submit(size_t node, Request request) override {
    last_ = last_.Next();
    Driver& driver = *drivers_[node];
    driver.Post([&driver, event = RequestSubmitted{last_, request}] {
      driver.Learn(event);
    });
    return {0, last_};
  }
  void Run() override {
    std::vector<pollfd> fds;
    for (const auto& driver : drivers_) fds.push_back({driver->fd(), POLLIN});
    poll(fds.data(), fds.size(), 1000);
    for (const auto& driver : drivers_) driver->Process();
  }

 private:
  void OnAnswer(RequestId request, Answer&& answer) override {
    answers[{0, request}] = std::move(answer);
  }
  void OnHolderNotified(const NotifyHolder&) override {}
  void OnSession(const AnnounceSession&) override {}
  void OnStanding(const AnnounceStanding&) override {}
  void OnLeft() override {}
  void OnLeaveRefused(const LeaveRefused&) override {}
  void OnTurnEnded(const Now&) override {}
  FastInstant NextDeadline() const override { return FastInstant::Never(); }

  RequestId last_;
  std::vector<std::unique_ptr<Driver>> drivers_;
};

// Until all that was asked of `first` is in the log, and each node has its
// answers so far.
void Settle(Cluster& cluster, size_t first) {
  const WaitDeadline end = WaitDeadline::After(absl::Seconds(60));
  for (size_t i = 0; i < kNodes; ++i) {
    const auto asked = cluster.Submit(
        (first + i) % kNodes, AcquireRequest{.key = "settle",
                                             .ttl = absl::Seconds(1),
                                             .wait = absl::Minutes(1),
                                             .demand = {LockMode::kNull}});
    while (!cluster.answers.contains(asked)) {
      CHECK(!end.has_passed());
      cluster.Run();
    }
  }
}

// A line for each answer, with the turn in which it came.
std::vector<std::string> RunScript(Cluster&& cluster) {
  struct Call {
    int turn;
    size_t node;
    std::string key;
    bool acquires;
    Cluster::Asked asked;
    FencingToken token;
  };
  Random random(7);
  std::vector<Call> open;
  std::vector<Call> held;
  std::vector<std::string> lines;
  Settle(cluster, 0);
  for (int turn = 0; turn < 400; ++turn) {
    Call call = {turn, random.Below(kNodes), absl::StrCat(random.Below(3)),
                 true};
    Request request =
        AcquireRequest{.key = call.key,
                       .ttl = absl::Hours(1),
                       .wait = absl::Hours(random.Below(2)),
                       .demand = {static_cast<LockMode>(random.Below(3))}};
    if (!held.empty() && random.Chance(3, 5)) {
      random.Shuffle(held);
      const Call& lock = held.back();
      call = {turn, lock.node, lock.key, false};
      const std::array<Request, 3> uses = {
          RenewRequest{lock.key, lock.token, absl::Hours(1)},
          SetValueRequest{lock.key, lock.token, absl::StrCat(turn)},
          GetRequest{lock.key}};
      const bool releases = random.Chance(1, 2);
      request = releases ? ReleaseRequest{lock.key, lock.token}
                         : uses[random.Below(uses.size())];
      if (releases) held.pop_back();
    }
    call.asked = cluster.Submit(call.node, request);
    open.push_back(call);
    Settle(cluster, call.node);
    for (Call& each : std::exchange(open, {})) {
      if (!cluster.answers.contains(each.asked)) {
        open.push_back(each);
        continue;
      }
      const Answer& answer = cluster.answers.at(each.asked);
      lines.push_back(absl::StrCat(
          each.turn, " in ", turn, ": ", OutcomeName(answer.outcome), " ",
          answer.holder.value_or(LockInfo()).holder_name, " ",
          answer.locks.size(), "+", answer.waiters.size(), " ",
          absl::StrJoin(answer.values, ",")));
      each.token = answer.token;
      if (each.acquires && answer.outcome == Outcome::kOk) held.push_back(each);
    }
  }
  return lines;
}

TEST(ConformanceTest, BothDriversGiveTheSameAnswers) {
  const std::vector<std::string> simulated = RunScript(Simulated());
  EXPECT_GT(simulated.size(), 350u);
  EXPECT_THAT(simulated, testing::Contains(testing::HasSubstr("held n2")));
  EXPECT_THAT(RunScript(Real(nullptr)), testing::ElementsAreArray(simulated));
  const TestAuthority authority;
  EXPECT_THAT(RunScript(Real(&authority)),
              testing::ElementsAreArray(simulated));
}

}  // namespace
}  // namespace cachalot
