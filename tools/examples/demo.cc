// Three real processes share one table of locks, and lose none of it.
//
// Each process embeds a member. The demo takes a lock, waits for it, kills its
// holder and kills the leader. It checks each step by what the members then
// report, and exits with 0 only if every one was observed.

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "io/os/wait_deadline.h"
#include "tools/base/interrupt.h"
#include "tools/base/words.h"
#include "tools/examples/demo_member.h"

namespace cachalot::tools {
namespace {

constexpr size_t kMembers = 3;
// The leases of the dead end after this: long enough to be seen, short enough
// to be waited for.
constexpr absl::Duration SessionTtl() { return absl::Seconds(4); }

class Demo {
 public:
  void Run() {
    Elect();
    TakeAndRefuse();
    HandOverOnRelease();
    Restart(OutliveADeadHolder());
    Restart(OutliveADeadLeader());
    Leave();
  }

 private:
  using Call = DemoMember::Call;

  // --- The steps, in their order --------------------------------------------

  void Elect() {
    for (size_t i = 0; i < kMembers; ++i) {
      Start(i, /*bootstraps=*/i == 0);
      Tell("start", Name(i), " at ", AddressOf(i));
    }
    Await("three voters", 0, Call::kVoters, kMembers);
    const size_t leader = FindLeader();
    holder_ = (leader + 1) % kMembers;
    other_ = (leader + 2) % kMembers;
    Tell("elect", "all three have joined and are voters; ", Name(leader),
         " is the leader");
  }

  void TakeAndRefuse() {
    token_ = Ask("a grant", holder_, Call::kLock);
    Tell("lock", Name(holder_), " holds demo, token ", token_);
    const absl::Status tried = members_[other_]->Ask(Call::kTryLock).status();
    Expect(absl::IsAlreadyExists(tried), "a refusal", tried);
    Tell("try", Name(other_), " is refused, because ", Name(holder_),
         " holds it");
  }

  void HandOverOnRelease() {
    BeginToWait();
    Await("a renewal with the same token", holder_, Call::kRenew, token_);
    Tell("renew", Name(holder_), " renews its lease, same token");
    const absl::Time released_at = absl::Now();
    Ask("a release", holder_, Call::kRelease);
    AwaitSuccessor();
    Tell("release", "granted to ", Name(holder_), " ",
         absl::ToInt64Microseconds(absl::Now() - released_at),
         " microseconds later, token ", token_);
  }

  // Returns the member that was killed, as does the next step.
  size_t OutliveADeadHolder() {
    BeginToWait();
    const absl::Time asked_at = absl::Now();
    const absl::Duration lease =
        absl::Milliseconds(Ask("a lease", holder_, Call::kRemainingMs));
    members_[holder_]->Kill();
    Tell("kill", Name(holder_), " is killed while it holds demo for another ",
         Words(lease));
    AwaitSuccessor();
    const absl::Duration waited = absl::Now() - asked_at;
    Expect(waited >= lease, "the end of the lease before the next grant");
    Tell("pass", "only after its lease expired: granted to ", Name(holder_),
         " after ", Words(waited), ", token ", token_);
    return other_;
  }

  size_t OutliveADeadLeader() {
    const size_t leader = FindLeader();
    // On a slow machine, the holder may have won an election.
    if (leader == holder_) HandOverOnRelease();
    const absl::Time killed_at = absl::Now();
    members_[leader]->Kill();
    Tell("kill", Name(leader), " is killed while it leads");
    Await("a renewal by the next leader", holder_, Call::kRenew, token_);
    Tell("elect", Name(FindLeader()), " is the leader after ",
         Words(absl::Now() - killed_at), "; ", Name(holder_),
         " still holds demo, same token");
    return leader;
  }

  void Restart(size_t member) {
    Start(member, /*bootstraps=*/false);
    Tell("return", Name(member), " restarts with no state");
    Await("the lock in its copy", member, Call::kLocalCopy, token_);
    Tell("", Name(member), " has received the lock table, including demo");
    Await("three voters", member, Call::kVoters, kMembers);
    Tell("", Name(member), " is a voter again");
  }

  void Leave() {
    Ask("a release", holder_, Call::kRelease);
    for (const size_t each : {other_, holder_}) {
      Ask("a departure", each, Call::kLeave);
    }
    Tell("end", "two members have left; the third is stopped");
  }

  // --- What they are made of -------------------------------------------------

  static std::string Name(size_t member) {
    return absl::StrCat("n", member + 1);
  }
  std::string AddressOf(size_t member) const {
    return absl::StrCat("127.0.0.1:", ports_[member]);
  }

  // One line: the time since the start, a word for what was done, what was
  // seen.
  template <typename... Parts>
  void Tell(absl::string_view step, const Parts&... seen) {
    absl::PrintF("%8.2f s  %-7s %s\n",
                 absl::ToDoubleSeconds(absl::Now() - start_), step,
                 absl::StrCat(seen...));
    std::fflush(stdout);
  }

  // Ends the program unless `is_observed`.
  void Expect(bool is_observed, absl::string_view what,
              const absl::Status& answer = absl::OkStatus()) {
    if (is_observed) return;
    members_ = {};
    if (Interrupted()) {
      std::fputs("demo: interrupted\n", stderr);
      std::exit(130);  // as a shell has it: 128 + SIGINT
    }
    absl::FPrintF(stderr, "demo: not observed: %s%s%s\n", what,
                  answer.ok() ? "" : ": ", answer.message());
    std::exit(1);
  }

  int64_t Ask(absl::string_view what, size_t member, Call call) {
    const absl::StatusOr<int64_t> result = members_[member]->Ask(call);
    Expect(result.ok(), what, result.status());
    return *result;
  }

  // Repeats a call until it succeeds, with the `wanted` result if there is one.
  int64_t Await(absl::string_view what, size_t member, Call call,
                std::optional<int64_t> wanted = std::nullopt) {
    const WaitDeadline deadline = WaitDeadline::After(kDemoPatience);
    while (true) {
      const absl::StatusOr<int64_t> result = members_[member]->Ask(call);
      if (result.ok() && *result == wanted.value_or(*result)) return *result;
      Expect(!deadline.has_passed() && Pause(absl::Milliseconds(20)), what,
             result.status());
    }
  }

  // The system chooses the port at the first start.
  void Start(size_t member, bool bootstraps) {
    CoordinatorOptions options;
    options.name = Name(member);
    options.bind = AddressOf(member);
    options.seeds = {AddressOf(holder_)};
    options.bootstrap = bootstraps;
    options.in_memory = true;
    options.birth_delay = absl::ZeroDuration();
    options.lease.session_ttl = SessionTtl();
    absl::StatusOr<DemoMember> started = DemoMember::Start(options);
    Expect(started.ok(), "a new process", started.status());
    members_[member] = *std::move(started);
    ports_[member] = Ask("a new member", member, Call::kPort);
  }

  size_t FindLeader() {
    const int64_t port = Await("a leader", holder_, Call::kLeaderPort);
    size_t leader = 0;
    while (leader < kMembers && ports_[leader] != port) ++leader;
    Expect(leader < kMembers, "a leader among the members");
    return leader;
  }

  void BeginToWait() {
    members_[other_]->Begin(Call::kLock);
    Await("the waiter in the queue", holder_, Call::kWaiters, 1);
    Tell("lock", Name(other_), " waits in the queue");
  }

  void AwaitSuccessor() {
    const absl::StatusOr<int64_t> token = members_[other_]->Finish();
    Expect(token.value_or(0) > token_, "a grant with a higher token",
           token.status());
    token_ = *token;
    std::swap(holder_, other_);
  }

  const absl::Time start_ = absl::Now();
  std::array<std::optional<DemoMember>, kMembers> members_;
  std::array<int64_t, kMembers> ports_ = {};
  size_t holder_ = 0;  // also the seed, because it is alive at every start
  size_t other_ = 0;   // gets the lock next
  int64_t token_ = 0;  // of the last grant that was seen
};

int Main() {
  CatchInterrupts();
  std::printf(
      "Three processes on loopback, each with an embedded member.\nThe leases "
      "of a failed member expire after %s.\n\n",
      Words(SessionTtl()).c_str());
  Demo().Run();
  std::fputs("\nEvery step was observed.\n", stdout);
  return 0;
}

}  // namespace
}  // namespace cachalot::tools

int main(int argc, char** argv) {
  if (argc == 1) return cachalot::tools::Main();
  const std::string word = argv[1];
  const bool wants_help = word == "--help" || word == "-h";
  std::fputs(
      "Usage: demo\n\nStarts a cluster of members on this machine, takes a "
      "lock, "
      "and shows what\nhappens to it when members fail. It has no options.\n",
      wants_help ? stdout : stderr);
  return wants_help ? 0 : 2;
}
