// A service whose three replicas are the members of their own cluster.
#include <httplib.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <thread>

#include "absl/strings/str_split.h"
#include "cachalot/coordinator.h"
#include "cachalot/election.h"

using namespace std::chrono_literals;

std::string Setting(const char* name, const char* fallback) {
  const char* const value = std::getenv(name);
  return value == nullptr || *value == '\0' ? fallback : value;
}

// Reads `name`, or writes `value` to it. The store refuses a stale token.
std::optional<std::string> Store(const std::string& name,
                                 const cachalot::HeldLock& held,
                                 const std::string& value = "") {
  httplib::Client store(Setting("STORE", "http://127.0.0.1:8000"));
  store.set_connection_timeout(1s);
  store.set_read_timeout(2s);
  const std::string path = "/" + name + "?token=" + held.token().ToString();
  const httplib::Result result =
      value.empty() ? store.Get(path) : store.Put(path, value, "text/plain");
  if (!result || result->status != 200) return std::nullopt;
  return result->body;
}

void Sleep(std::chrono::milliseconds time) {
  std::this_thread::sleep_for(time);
}

// Returns the HTTP status and the text of the response.
std::pair<int, std::string> Deposit(cachalot::Coordinator& cluster,
                                    std::chrono::seconds lease,
                                    const std::string& account) {
  const absl::StatusOr<std::pair<int, std::string>> response =
      cluster.RunUnderLock(
          "account/" + account, lease, {.wait = 2s},
          [&](const cachalot::HeldLock& held) -> std::pair<int, std::string> {
            const auto before = Store("account-" + account, held);
            if (!before) return {502, "the read failed"};
            const auto after = std::to_string(std::stoll("0" + *before) + 1);
            if (!Store("account-" + account, held, after))
              return {502, "the write failed"};
            return {200, after};
          });
  if (response.ok()) return *response;
  const bool is_held = absl::IsDeadlineExceeded(response.status());
  return {is_held ? 409 : 503, response.status().ToString()};
}

// Only the leader runs this. It must return soon after `stop` has tripped.
void Schedule(const cachalot::HeldLock& held, const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    if (!Store("tick", held, "tick")) std::cerr << "a tick has failed\n";
    Sleep(200ms);
  }
}

void ExitUnlessOk(const absl::Status& status) {
  if (status.ok()) return;
  std::cerr << status << "\n";
  std::_Exit(1);  // other threads may still run
}

int main() {
  sigset_t signals;  // blocked in all threads, and taken by sigwait() below
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);

  const std::chrono::seconds lease(std::stoi(Setting("LEASE_SECONDS", "15")));
  cachalot::CoordinatorOptions options;
  // A lock is valid only within the member's session, so raise both together.
  options.lease.session_ttl = absl::FromChrono(lease);
  options.name = Setting("NAME", "r1");
  options.bind = Setting("BIND", "127.0.0.1:7946");
  options.seeds = absl::StrSplit(Setting("SEEDS", "127.0.0.1:7946"), ',');
  options.founders = absl::StrSplit(Setting("FOUNDERS", "r1"), ',');
  options.data_dir = Setting("DATA_DIR", "data");
  // The fallbacks above must not create a cluster of one by accident.
  options.await_init = true;
  options.key_file = Setting("KEY_FILE", "");
  options.certificates.cert = Setting("TLS_CERT", "");
  options.certificates.key = Setting("TLS_KEY", "");
  options.certificates.ca = Setting("TLS_CA", "");
  options.log = [](const cachalot::LogRecord& record) {
    std::cerr << ToLine(record, absl::UTCTimeZone()) + "\n";
  };
  const auto created = cachalot::Coordinator::Create(options);
  ExitUnlessOk(created.status());
  cachalot::Coordinator& cluster = **created;
  if (Setting("FIRST_START", "") == "yes") ExitUnlessOk(cluster.Init());

  httplib::Server server;
  // The default, SO_REUSEPORT, would let two replicas share one address.
  server.set_socket_options([on = 1](int socket) {
    setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  });
  server.Post(R"(/deposit/([\w-]+))", [&](const httplib::Request& request,
                                          httplib::Response& response,
                                          const httplib::ContentReader&) {
    const auto [status, text] = Deposit(cluster, lease, request.matches[1]);
    response.status = status;
    response.set_content(text + "\n", "text/plain");
  });
  const std::pair<std::string, std::string> address =
      absl::StrSplit(Setting("LISTEN", "127.0.0.1:8080"), ':');
  const std::jthread requests([&] {
    if (!server.listen(address.first.c_str(), std::stoi(address.second)))
      ExitUnlessOk(absl::UnavailableError("cannot listen at LISTEN"));
  });
  while (!server.is_running()) std::this_thread::yield();  // or stop() is lost

  const std::jthread candidate([&] {
    cachalot::Election election(&cluster, "scheduler", {.ttl = lease});
    ExitUnlessOk(election.Lead(Schedule));
  });

  int received = 0;
  sigwait(&signals, &received);
  server.stop();                     // accepts no more requests
  ExitUnlessOk(cluster.Drain(25s));  // ends Lead(), and waits for all holders
}
