#include "tools/dev/benchmark/redlock.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/base/random.h"
#include "io/os/socket.h"
#include "tools/dev/benchmark/peer_version.h"

namespace cachalot::tools {
namespace {

using RedlockClock = std::chrono::steady_clock;

constexpr size_t kServers = 3;
constexpr int kQuorum = 2;
// To each server; the clients share them.
constexpr size_t kPipelinesMax = 4;
constexpr absl::Duration kServerPatience = absl::Seconds(10);
constexpr absl::string_view kReleaseScript =
    "if redis.call('get',KEYS[1])==ARGV[1] then return "
    "redis.call('del',KEYS[1]) else return 0 end";

std::string ToResp(std::initializer_list<absl::string_view> words) {
  std::string bytes = absl::StrCat("*", words.size(), "\r\n");
  for (const absl::string_view word : words)
    absl::StrAppend(&bytes, "$", word.size(), "\r\n", word, "\r\n");
  return bytes;
}

// One run of all clients, on one thread.
class RedlockLoad {
 public:
  explicit RedlockLoad(const PairOptions& options)
      : options_(options),
        counted_from_(RedlockClock::now() +
                      absl::ToChronoNanoseconds(options.warm_up)),
        end_(counted_from_ + absl::ToChronoNanoseconds(options.duration)) {}

  absl::Status Connect(const std::vector<Address>& servers);
  absl::StatusOr<PairFigures> Run();

 private:
  enum class Step : uint8_t { kAcquiring, kReleasing, kUndoing };
  struct Client {
    std::string acquire;  // the commands
    std::string release;
    Step step = Step::kAcquiring;
    uint64_t round = 0;  // rises with each command; older answers do not count
    int agreed = 0;
    int refused = 0;
    RedlockClock::time_point begun;
  };
  struct Pipeline {
    FileDescriptor socket;
    std::string out;
    std::string in;
    std::deque<std::pair<size_t, uint64_t>> asked;  // client and round
  };

  void Send(size_t client, Step step);
  void Take(size_t client, bool agrees);
  absl::Status Read(Pipeline& pipeline);

  const PairOptions options_;
  const RedlockClock::time_point counted_from_;
  const RedlockClock::time_point end_;
  std::vector<Pipeline> pipelines_;  // those of one client are adjacent
  std::vector<Client> clients_;
  std::set<std::pair<RedlockClock::time_point, size_t>> retries_;
  size_t last_holder_ = 0;
  Random random_{1, "redlock"};
  PairFigures figures_;
};

absl::Status RedlockLoad::Connect(const std::vector<Address>& servers) {
  const auto clients = static_cast<size_t>(options_.clients);
  std::string script;
  for (size_t i = 0; i < std::min(clients, kPipelinesMax) * kServers; ++i) {
    FileDescriptor fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const SocketAddress to = ToSocketAddress(servers[i % kServers], AF_INET);
    SetOption(fd.get(), IPPROTO_TCP, TCP_NODELAY, 1);
    const timeval timeout = absl::ToTimeval(kServerPatience);
    const std::string load = ToResp({"SCRIPT", "LOAD", kReleaseScript});
    std::array<char, 47> hash;  // "$40\r\n", its digits, "\r\n"
    if (setsockopt(fd.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout,
                   sizeof timeout) != 0 ||
        connect(fd.get(), to.get(), to.length) != 0 ||
        send(fd.get(), load.data(), load.size(), MSG_NOSIGNAL) < 0 ||
        recv(fd.get(), hash.data(), hash.size(), MSG_WAITALL) !=
            std::ssize(hash)) {
      return absl::UnavailableError(
          SystemError("redis-server", errno).message());
    }
    script.assign(hash.data() + 5, 40);
    pipelines_.push_back({.socket = std::move(fd)});
  }
  for (size_t i = 0; i < clients; ++i) {
    const std::string key =
        absl::StrCat("bench-", options_.wanted == Wanted::kOwn ? i : 0);
    const std::string value = absl::StrCat("client-", i);
    clients_.push_back(
        {.acquire = ToResp({"SET", key, value, "NX", "PX", "60000"}),
         .release = ToResp({"EVALSHA", script, "1", key, value}),
         .begun = RedlockClock::now()});
  }
  figures_.pairs.resize(clients);
  return absl::OkStatus();
}

void RedlockLoad::Send(size_t client, Step step) {
  if (step == Step::kAcquiring && RedlockClock::now() >= end_) return;
  Client& it = clients_[client];
  it.step = step;
  it.agreed = it.refused = 0;
  const size_t first = client * kServers % pipelines_.size();
  for (size_t i = first; i < first + kServers; ++i) {
    pipelines_[i].out += step == Step::kAcquiring ? it.acquire : it.release;
    pipelines_[i].asked.emplace_back(client, it.round);
  }
}

void RedlockLoad::Take(size_t client, bool agrees) {
  Client& it = clients_[client];
  if (++(agrees ? it.agreed : it.refused) < kQuorum) return;
  ++it.round;
  const RedlockClock::time_point now = RedlockClock::now();
  const bool counts = counted_from_ <= now && now < end_;
  switch (it.step) {
    case Step::kAcquiring:
      if (agrees && counts &&
          (std::exchange(last_holder_, client) != client ||
           options_.wanted == Wanted::kOwn)) {
        figures_.waits.Record(absl::FromChrono(now - it.begun));
      }
      return Send(client, agrees ? Step::kReleasing : Step::kUndoing);
    case Step::kReleasing:
      if (counts) {
        figures_.latencies.Record(absl::FromChrono(now - it.begun));
        ++figures_.pairs[client];
      }
      it.begun = now;
      return Send(client, Step::kAcquiring);
    case Step::kUndoing:
      retries_.emplace(
          now + std::chrono::microseconds(1000 + random_.Below(2000)), client);
  }
}

// Each answer is one line: "+OK" or "$-1" to SET, and a number to the script.
absl::Status RedlockLoad::Read(Pipeline& pipeline) {
  std::array<char, 16384> buffer;
  const ssize_t count =
      recv(pipeline.socket.get(), buffer.data(), buffer.size(), 0);
  if (count <= 0) return absl::UnavailableError("a redis-server has gone away");
  pipeline.in.append(buffer.data(), static_cast<size_t>(count));
  size_t begin = 0;
  for (size_t end; (end = pipeline.in.find('\n', begin)) != std::string::npos;
       begin = end + 1) {
    if (pipeline.in[begin] == '-' || pipeline.asked.empty()) {
      return absl::UnavailableError(absl::StrCat(
          "redis-server: ", pipeline.in.substr(begin, end - begin)));
    }
    const auto [client, round] = pipeline.asked.front();
    pipeline.asked.pop_front();
    if (round == clients_[client].round)
      Take(client, pipeline.in[begin] != '$');
  }
  pipeline.in.erase(0, begin);
  return absl::OkStatus();
}

absl::StatusOr<PairFigures> RedlockLoad::Run() {
  for (size_t i = 0; i < clients_.size(); ++i) Send(i, Step::kAcquiring);
  std::vector<pollfd> watched;
  watched.reserve(pipelines_.size());
  for (const Pipeline& pipeline : pipelines_)
    watched.push_back({pipeline.socket.get(), POLLIN, 0});
  while (true) {
    while (!retries_.empty() &&
           retries_.begin()->first <= RedlockClock::now()) {
      Send(retries_.extract(retries_.begin()).value().second, Step::kAcquiring);
    }
    bool is_waiting = !retries_.empty();
    for (Pipeline& pipeline : pipelines_) {
      is_waiting |= !pipeline.asked.empty();
      if (pipeline.out.empty()) continue;
      if (send(pipeline.socket.get(), pipeline.out.data(), pipeline.out.size(),
               MSG_NOSIGNAL) != std::ssize(pipeline.out)) {
        return absl::UnavailableError("a redis-server takes no more");
      }
      pipeline.out.clear();
    }
    if (!is_waiting) return std::move(figures_);
    const timespec timeout = absl::ToTimespec(
        retries_.empty() ? kServerPatience
                         : std::max(absl::ZeroDuration(),
                                    absl::FromChrono(retries_.begin()->first -
                                                     RedlockClock::now())));
    if (ppoll(watched.data(), watched.size(), &timeout, nullptr) == 0 &&
        retries_.empty()) {
      return absl::UnavailableError("a redis-server does not answer");
    }
    for (size_t i = 0; i < watched.size(); ++i) {
      if (watched[i].revents == 0) continue;
      if (absl::Status read = Read(pipelines_[i]); !read.ok()) return read;
    }
  }
}

constexpr char kValkey[] = "valkey-server";
constexpr char kRedis[] = "redis-server";

bool HasValkey() { return AskVersion({kValkey, "--version"}).ok(); }

}  // namespace

absl::StatusOr<std::string> DescribeRedis() {
  const bool is_valkey = HasValkey();
  const absl::StatusOr<std::string> version =
      AskVersion({is_valkey ? kValkey : kRedis, "--version"});
  if (!version.ok()) return version.status();
  return (is_valkey ? "Valkey " : "Redis ") + *version;
}

absl::StatusOr<ChildProcess> StartRedis(int port,
                                        const std::vector<std::string>& flags) {
  std::vector<std::string> command = {
      "/usr/bin/env", HasValkey() ? kValkey : kRedis,
      "--bind",       "127.0.0.1",
      "--port",       absl::StrCat(port),
      "--save",       ""};
  command.append_range(flags);
  absl::StatusOr<ChildProcess> server = ChildProcess::Start(std::move(command));
  if (!server.ok()) return server;
  const absl::Time deadline = absl::Now() + kServerPatience;
  while (const std::optional<std::string> line = server->ReadLine(deadline)) {
    if (absl::StrContains(*line, "Ready to accept")) return server;
  }
  return absl::UnavailableError(
      "redis-server did not start; check that the package redis-server is "
      "installed");
}

void Redlock::RemoveFolder::operator()(const std::string* path) const {
  std::error_code ignored;
  std::filesystem::remove_all(*path, ignored);
  delete path;
}

absl::StatusOr<Redlock> Redlock::Start(Log log) {
  const absl::StatusOr<std::vector<int>> ports = FreePorts(kServers);
  if (!ports.ok()) return ports.status();
  std::string folder = "/dev/shm/cachalot-redlock-XXXXXX";
  if (mkdtemp(folder.data()) == nullptr) {
    return absl::ErrnoToStatus(errno, folder);
  }
  Redlock redlock;
  redlock.folder_.reset(new std::string(folder));
  for (const int port : *ports) {
    absl::StatusOr<ChildProcess> server =
        StartRedis(port, {"--appendonly", log == Log::kNone ? "no" : "yes",
                          "--appendfsync", "always", "--dir", folder,
                          "--appenddirname", absl::StrCat(port)});
    if (!server.ok()) return server.status();
    redlock.servers_.push_back(*std::move(server));
    redlock.addresses_.push_back(
        Address::Parse(absl::StrCat("127.0.0.1:", port)).value());
  }
  return redlock;
}

absl::StatusOr<PairFigures> Redlock::MeasurePairs(
    const PairOptions& options) const {
  RedlockLoad load(options);
  if (absl::Status connected = load.Connect(addresses_); !connected.ok())
    return connected;
  return load.Run();
}

}  // namespace cachalot::tools
