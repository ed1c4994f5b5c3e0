// Whatever programs ask of a real member, in whatever order, here or over TLS:
// it goes on, answers no request twice, and lets none of them touch or see a
// lock for which they have no rule. They know its key, its owner and its token.

#include <poll.h>

#include <array>
#include <cstdint>
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/base/random.h"
#include "engine/types/limits.h"
#include "io/api/embedded_coordinator.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/tape.h"
#include "tests/io/secure/test_authority.h"

namespace cachalot::requests_fuzz {
namespace {

using enum LocalOperation;

constexpr char kSecret[] = "secret";  // the key, its owner and its value
constexpr absl::Duration kPatience = absl::Seconds(30);

// What all members and programs of this process share.
struct Files {
  Files() {
    authority.Issue("n1");
    std::ofstream(rules) << "user:* acquire,force a*\n"
                            "cert:web acquire a*\n"
                            "cert:keeper acquire,administer *\n";
  }
  std::shared_ptr<const StreamSecurity> Client(const std::string& name) const {
    return authority.Issue(name, CertificateRole::kClient, StreamUse::kClients);
  }

  const TestAuthority authority;
  const std::string rules = authority.directory() + "/rules";
  const std::string socket = authority.directory() + "/socket";
  const std::shared_ptr<const StreamSecurity> web = Client("web");
  const std::shared_ptr<const StreamSecurity> keeper = Client("keeper");
};

// One member without a thread, the keeper of the secret, and four programs.
class Machine {
 public:
  explicit Machine(const Files& files) : files_(files) {
    Start();
    keeper_ = ConnectOverTls(files.keeper);
    const Answer grant =
        AskAsKeeper({.operation = kAcquire,
                     .lock = {.ttl = absl::Hours(1), .wait = kPatience}});
    CHECK(grant.outcome == Outcome::kOk) << grant.text;
    secret_token_ = grant.token;
    CHECK(AskAsKeeper({.operation = kSetValue, .value = kSecret}).outcome ==
          Outcome::kOk);
  }

  void Play(Tape& tape) {
    const size_t index = tape.Below(programs_.size());
    Program& program = programs_[index];
    if (tape.Below(32) == 31) program = Program();
    if (program.client == nullptr) {
      program.client = index < 2 ? LocalClient::Connect(files_.socket).value()
                                 : ConnectOverTls(files_.web);
    }
    const LocalRequest request = DrawRequest(tape, program);
    // That only ends the connection: see local_fuzz.cc.
    if (!DecodeLocalRequest(EncodeLocal(request)).ok()) return;
    program.unanswered.insert(program.client->Send(request));
    for (size_t turns = tape.Below(4); turns > 0; --turns) Turn();
  }

  void CheckSecret() {
    // The keeper's questions must come after all others.
    for (Program& program : programs_) {
      if (program.client == nullptr) continue;
      const uint64_t id = program.client->Send({.operation = kStatus});
      program.unanswered.insert(id);
      TurnUntil([&] { return !program.unanswered.contains(id); });
    }
    CHECK(AskAsKeeper({.operation = kRenew, .lock = {.ttl = absl::Hours(1)}})
              .outcome == Outcome::kOk);
    const Answer state = AskAsKeeper({.operation = kGet});
    CHECK(state.values == std::vector<std::string>{kSecret});
    CHECK(state.waiters.empty());
  }

 private:
  struct Program {
    std::unique_ptr<LocalClient> client;
    std::set<uint64_t> unanswered;
  };

  void Start() {
    CoordinatorOptions options = {.bind = "127.0.0.1:0", .bootstrap = true};
    options.birth_delay = absl::ZeroDuration();
    options.lease.session_ttl = absl::Hours(1);
    options.certificates = files_.authority.files().FilesOf("n1");
    options.access_file = files_.rules;
    options.local_socket = files_.socket;
    // Another process may take the port first.
    for (int tries = 1; member_ == nullptr; ++tries) {
      clients_ = BindSockets(Address::V4(127, 0, 0, 1, 0)).value().address;
      options.clients = clients_.ToString();
      auto member = EmbeddedCoordinator::Create(options);
      CHECK(member.ok() || tries < 10) << member.status();
      if (member.ok()) member_ = *std::move(member);
    }
  }

  std::unique_ptr<LocalClient> ConnectOverTls(
      std::shared_ptr<const StreamSecurity> security) {
    return LocalClient::ConnectRemote(clients_, std::move(security),
                                      {.timeout = absl::ZeroDuration()})
        .value();
  }

  // Mostly what makes sense, so that locks are granted and waited for.
  template <typename Value>
  static Value Draw(Tape& tape, const std::vector<Value>& usual,
                    const std::vector<Value>& odd) {
    return tape.Pick(tape.Below(16) == 15 ? odd : usual);
  }
  static std::string DrawKey(Tape& tape) {
    return Draw<std::string>(tape, {"a", "a1", "a2", "a", "a1", "a2", kSecret},
                             {"", "s", std::string("a\0\xff", 3),
                              std::string(limits::kKeyBytesMax, 'a'),
                              std::string(limits::kKeyBytesMax + 1, 'a')});
  }
  static absl::Duration DrawDuration(Tape& tape, absl::Duration usual) {
    return Draw<absl::Duration>(
        tape, {usual},
        {absl::ZeroDuration(), absl::Nanoseconds(1), absl::Nanoseconds(-1),
         limits::TtlMin(), limits::TtlMax(), absl::Nanoseconds(INT64_MAX),
         absl::Nanoseconds(INT64_MIN)});
  }
  static Demand DrawDemand(Tape& tape) {
    return Draw<Demand>(tape,
                        {{}, {LockMode::kShared}, {.permits = 2, .takes = 1}},
                        {{LockMode::kNull},
                         {LockMode::kProtectedWrite},
                         {.permits = 1},
                         {.takes = 1},
                         {.permits = UINT16_MAX, .takes = UINT16_MAX}});
  }
  FencingToken DrawToken(Tape& tape) {
    return Draw(tape, tokens_,
                {secret_token_, secret_token_, FencingToken(UINT64_MAX)});
  }

  LocalRequest DrawRequest(Tape& tape, const Program& program) {
    constexpr size_t kOperations = static_cast<size_t>(kWatch) + 1;
    const std::vector<uint32_t> counts = {0, 1, UINT32_MAX};
    LocalRequest request = {
        .operation = tape.Below(3) == 0
                         ? kAcquire
                         : static_cast<LocalOperation>(tape.Below(kOperations)),
        .lock = {.key = DrawKey(tape),
                 .ttl = DrawDuration(tape, absl::Minutes(1)),
                 .wait = DrawDuration(tape, absl::Minutes(tape.Below(2))),
                 .owner = tape.Pick<std::string>({"", "me", kSecret}),
                 .releases_itself = tape.Flip(),
                 .demand = DrawDemand(tape),
                 .delay = DrawDuration(tape, absl::ZeroDuration())},
        .token = DrawToken(tape),
        .reason = Draw<std::string>(tape, {"why"}, {""}),
        .release_on_disconnect = tape.Flip(),
        .keep_renewed = tape.Below(4) == 3,
        .value = std::string(Draw<size_t>(tape, {0, 1}, {4096, 4097}), 'v'),
        .stays = tape.Flip(),
        .with_events = tape.Flip(),
        .is_prefix = tape.Flip(),
        .from = tape.Flip() ? cursor_ : EventCursor(),
        .withdrawn =
            program.unanswered.empty() ? 0 : *program.unanswered.begin(),
        .list = {DrawKey(tape), DrawKey(tape), DrawToken(tape),
                 tape.Pick(counts)},
        .skip = tape.Pick(counts),
        .is_local = tape.Flip(),
        .member = Draw<std::string>(tape, {""}, {"n1", "me", "nobody"}),
        .is_forced = tape.Flip()};
    if (request.lock.key == kSecret && tape.Flip())
      request.token = secret_token_;
    for (int i = 0; i < 20 && tape.Below(6) == 5; ++i) {
      request.lock.holding.push_back(DrawToken(tape));
    }
    for (int i = 0; i < 20 && tape.Below(4) == 3; ++i) {
      request.lock.also.push_back({DrawKey(tape), DrawDemand(tape)});
    }
    return request;
  }

  void Turn() {
    for (Program& program : programs_) {
      if (program.client == nullptr) continue;
      program.client->Flush(absl::ZeroDuration()).IgnoreError();
    }
    member_->Process();
    for (Program& program : programs_) {
      while (program.client != nullptr) {
        const auto reply = program.client->Receive(absl::ZeroDuration());
        if (absl::IsDeadlineExceeded(reply.status())) break;
        CHECK(reply.ok()) << reply.status();
        CHECK(program.unanswered.erase(reply->id) == 1);
        Take(reply->answer);
      }
    }
  }

  template <typename Condition>
  void TurnUntil(Condition is_done) {
    const WaitDeadline deadline = WaitDeadline::After(kPatience);
    for (Turn(); !is_done(); Turn()) {
      CHECK(!deadline.has_passed());
      pollfd due = {.fd = member_->fd(), .events = POLLIN};
      poll(&due, 1, 1);
    }
  }

  void Take(const Answer& answer) {
    CHECK(!answer.holder.has_value() || answer.holder->key != kSecret);
    for (const LockInfo& lock : answer.locks) CHECK(lock.key != kSecret);
    for (const std::string& value : answer.values) CHECK(value != kSecret);
    for (const auto& event : answer.news.events) CHECK(event.key != kSecret);
    if (!answer.news.events.empty()) cursor_ = answer.news.next;
    if (answer.token == FencingToken()) return;
    if (tokens_.size() == 4) tokens_.erase(tokens_.begin() + 1);
    tokens_.push_back(answer.token);
  }

  Answer AskAsKeeper(LocalRequest request) {
    request.lock.key = request.lock.owner = kSecret;
    request.token = secret_token_;
    keeper_->Send(std::move(request));
    absl::StatusOr<LocalReply> reply;
    TurnUntil([&] {
      keeper_->Flush(absl::ZeroDuration()).IgnoreError();
      reply = keeper_->Receive(absl::ZeroDuration());
      return !absl::IsDeadlineExceeded(reply.status());
    });
    return reply.value().answer;
  }

  const Files& files_;
  Address clients_;
  std::unique_ptr<EmbeddedCoordinator> member_;
  std::unique_ptr<LocalClient> keeper_;
  FencingToken secret_token_;
  std::array<Program, 4> programs_;  // two of this machine, and two over TLS
  std::vector<FencingToken> tokens_ = {{}};  // none, and the latest
  EventCursor cursor_;
};

}  // namespace

void TakeInput(const std::string& input) {
  static const Files files;
  Machine machine(files);
  for (Tape tape(input); !tape.empty();) machine.Play(tape);
  machine.CheckSecret();
}

std::vector<std::string> Corpus() {
  Random random(1);
  std::vector<std::string> inputs(24, std::string(16'000, '\0'));
  for (std::string& input : inputs) {
    for (char& byte : input) byte = static_cast<char>(random.Next());
  }
  return inputs;
}

const FuzzTarget kTarget("requests_fuzz", TakeInput, Corpus);

}  // namespace cachalot::requests_fuzz
