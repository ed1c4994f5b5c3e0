#include "tools/examples/demo_member.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <iterator>

#include "absl/status/status.h"
#include "io/api/coordinator.h"
#include "io/os/wait_deadline.h"
#include "tools/base/interrupt.h"

namespace cachalot::tools {
namespace {

using Call = DemoMember::Call;

constexpr char kKey[] = "demo";
constexpr absl::Duration kTtl = absl::Minutes(10);

// A StatusOr<int64_t> on its way to the parent.
struct Packet {
  int64_t number = 0;
  absl::StatusCode code = absl::StatusCode::kOk;
  std::array<char, 500> message = {};
};

absl::StatusOr<int64_t> TokenIfOk(const absl::Status& status,
                                  const absl::StatusOr<HeldLock>& lock) {
  if (!status.ok()) return status;
  return static_cast<int64_t>(lock->token().number());
}

absl::StatusOr<int64_t> ReadMembers(Call call, Coordinator& member) {
  const auto members = member.GetMembers();
  if (!members.ok()) return members.status();
  int64_t voters = 0;
  for (const MemberInfo& each : *members) {
    const bool leads = each.role == MemberRole::kLeader;
    if (leads && call == Call::kLeaderPort) return each.address.port;
    const bool votes = leads || each.role == MemberRole::kVoter;
    if (votes && each.state == MemberState::kAlive) ++voters;
  }
  if (call == Call::kLeaderPort)
    return absl::UnavailableError("there is no leader");
  return voters;
}

absl::StatusOr<int64_t> Perform(Call call, Coordinator& member,
                                absl::StatusOr<HeldLock>& lock) {
  switch (call) {
    case Call::kPort:
      return member.address().port;
    case Call::kLeaderPort:
    case Call::kVoters:
      return ReadMembers(call, member);
    case Call::kWaiters: {
      const auto waiters = member.GetWaiters(kKey);
      if (!waiters.ok()) return waiters.status();
      return std::ssize(*waiters);
    }
    case Call::kLock:
      lock = member.Lock(kKey, kTtl);
      return TokenIfOk(lock.status(), lock);
    case Call::kTryLock:
      lock = member.TryLock(kKey, kTtl);
      return TokenIfOk(lock.status(), lock);
    case Call::kRenew:
      return TokenIfOk(lock.value().Renew(kTtl), lock);
    case Call::kLocalCopy: {
      const auto locks = member.GetLocksLocal();
      if (!locks.ok()) return locks.status();
      if (locks->empty()) return 0;
      return static_cast<int64_t>(locks->front().token.number());
    }
    case Call::kRemainingMs:
      return absl::ToInt64Milliseconds(lock.value().remaining());
    case Call::kRelease:
      return TokenIfOk(lock.value().Release(), lock);
    case Call::kLeave:
      if (absl::Status left = member.Leave(); !left.ok()) return left;
      break;
  }
  return 0;
}

int Serve(const CoordinatorOptions& options, int channel) {
  const auto member = Coordinator::Create(options);
  absl::StatusOr<HeldLock> lock;
  Call call = Call::kPort;
  while (call != Call::kLeave && recv(channel, &call, sizeof call, 0) > 0) {
    const absl::StatusOr<int64_t> result =
        member.ok() ? Perform(call, **member, lock) : member.status();
    Packet packet = {.number = result.value_or(0),
                     .code = result.status().code()};
    result.status().message().copy(packet.message.data(),
                                   packet.message.size() - 1);
    send(channel, &packet, sizeof packet, MSG_NOSIGNAL);
  }
  return 0;
}

}  // namespace

absl::StatusOr<DemoMember> DemoMember::Start(
    const CoordinatorOptions& options) {
  std::array<int, 2> ends = {};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends.data()) != 0) {
    return SystemError("socketpair", errno);
  }
  FileDescriptor ours(ends[0]);
  const FileDescriptor theirs(ends[1]);
  const pid_t parent = getpid();
  absl::StatusOr<ForkedChild> process = ForkedChild::Start([&] {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    return getppid() == parent ? Serve(options, theirs.get()) : 1;
  });
  if (!process.ok()) return process.status();
  return DemoMember(std::move(ours), *std::move(process));
}

void DemoMember::Begin(Call call) {
  // Finish() reports a failure.
  send(channel_.get(), &call, sizeof call, MSG_NOSIGNAL);
}

absl::StatusOr<int64_t> DemoMember::Finish() {
  Packet packet;
  if (!WaitUntilReadable(channel_.get(), WaitDeadline::After(kDemoPatience)) ||
      recv(channel_.get(), &packet, sizeof packet, 0) <= 0) {
    return absl::UnavailableError("the member did not answer");
  }
  if (packet.code == absl::StatusCode::kOk) return packet.number;
  return absl::Status(packet.code, packet.message.data());
}

}  // namespace cachalot::tools
