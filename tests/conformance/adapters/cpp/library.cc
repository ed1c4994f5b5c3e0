#include <condition_variable>
#include <cstdlib>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "io/api/coordinator.h"
#include "io/recipes/election.h"
#include "tests/conformance/adapters/cpp/adapter.h"
#include "tools/base/json_text.h"

namespace cachalot::conformance {
namespace {

using tools::Json;

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

const char* OutcomeOf(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kOk:
      return "ok";
    case absl::StatusCode::kAlreadyExists:
      return "held";
    case absl::StatusCode::kDeadlineExceeded:
      return "timed-out";
    case absl::StatusCode::kFailedPrecondition:
      return "not-held";
    case absl::StatusCode::kCancelled:
      return "cancelled";
    case absl::StatusCode::kUnknown:
      return "unknown";
    default:
      return "refused";
  }
}

// What a request leaves for later ones.
struct Record {
  std::stop_source cancellation;
  std::optional<HeldLock> handle;
  HeldLock* lock = nullptr;  // `handle`, or that of RunUnderLock()
  std::promise<void> may_return;
  std::future<void> work;
  std::unique_ptr<Election> election;
  std::string key;
  LockEvents unread;
};

class LibraryAdapter {
 public:
  LibraryAdapter() {
    CoordinatorOptions options;
    options.agent = Variable("CACHALOT_AGENT");
    options.certificates = {
        Variable("CACHALOT_CLIENT_CERT"), Variable("CACHALOT_CLIENT_KEY"),
        Variable("CACHALOT_CLIENT_CA"), Variable("CACHALOT_CLIENT_CRL")};
    client_ = Coordinator::Create(std::move(options));
  }

  void Say(const Json& line) {
    const std::lock_guard guard(mutex_);
    std::cout << tools::ToLine(line) << std::endl;
  }

  void Serve(const Json& request) {
    Json response = {{"id", request["id"]}};
    const absl::Status status =
        client_.ok() ? Run(request, response) : client_.status();
    response["outcome"] = client_.ok() ? OutcomeOf(status) : "refused";
    // One code stands for a lost lock and for a client that is draining.
    if (status.message().find("draining") != absl::string_view::npos)
      response["outcome"] = "refused";
    if (!status.ok()) response["text"] = status.ToString();
    Say(response);
  }

 private:
  Coordinator& client() { return **client_; }

  Record& RecordOf(const Json& request, const char* field) {
    const std::lock_guard guard(mutex_);
    return records_[request.value(field, 0)];
  }

  absl::Status Run(const Json& request, Json& response) {
    const std::string op = request["op"];
    if (op == "acquire") return Acquire(request, response);
    if (op == "campaign") return Campaign(request, response);
    if (op == "close") return client().Close();
    if (op == "drain") return Drain(request, response);
    if (op == "await_leader") return AwaitLeader(request, response);
    if (op == "watch" || op == "next") return Watch(request, response);
    if (!request.contains("lock")) return Query(request, response);
    Record& record = RecordOf(request, "lock");
    if (op == "cancel") {
      record.cancellation.request_stop();
      return absl::OkStatus();
    }
    if (record.lock == nullptr) return record.election->Resign();
    HeldLock& lock = *record.lock;
    if (op == "write") {
      return lock.SetValue(request.value("value", ""), {.stays = true});
    }
    if (op == "release" && record.work.valid()) {
      record.may_return.set_value();
      record.work.wait();
      return absl::OkStatus();
    }
    if (op == "release") {
      return request.contains("heir")
                 ? lock.HandOver(request.value("heir", "")).status()
                 : lock.Release();
    }
    if (op == "await_stop") {
      std::unique_lock guard(mutex_);
      std::condition_variable_any().wait(guard, lock.stop_token(),
                                         [] { return false; });
    }
    response["valid"] = lock.remaining() > absl::ZeroDuration();
    return absl::OkStatus();
  }

  absl::Status Acquire(const Json& request, Json& response) {
    Record& record = RecordOf(request, "id");
    LockOptions options;
    options.stop = record.cancellation.get_token();
    options.owner = request.value("owner", "");
    options.renew = true;
    options.mode =
        ParseLockMode(request.value("mode", "")).value_or(LockMode::kExclusive);
    options.permits = request.value("permits", 0U);
    for (const Json& key : request.value("also", Json::array())) {
      options.also.push_back({.key = key});
    }
    for (const Json& held : request.value("holding", Json::array()))
      options.holding.push_back(RecordOf(held, "lock").lock->token());
    const std::string key = request["key"];
    const auto ttl = absl::Milliseconds(request.value("ttl_ms", 3'600'000));
    const int wait_ms = request["wait_ms"];
    if (wait_ms > 0) options.wait = absl::Milliseconds(wait_ms);
    if (request.value("work", false)) {
      absl::Status begun = BeginWork(key, ttl, options, record);
      if (!begun.ok()) return begun;
    } else {
      absl::StatusOr<HeldLock> lock = wait_ms > 0
                                          ? client().Lock(key, ttl, options)
                                          : client().TryLock(key, ttl, options);
      if (!lock.ok()) return lock.status();
      record.lock = &record.handle.emplace(*std::move(lock));
    }
    response["token"] = record.lock->token().ToString();
    response["value"] = absl::StrCat(record.lock->value());
    return absl::OkStatus();
  }

  // Returns when the function runs, or the lock was refused.
  absl::Status BeginWork(const std::string& key, absl::Duration ttl,
                         const LockOptions& options, Record& record) {
    const auto begun = std::make_shared<std::promise<absl::Status>>();
    std::future<absl::Status> result = begun->get_future();
    record.work = std::async(std::launch::async, [=, this, &record] {
      const absl::Status status =
          client().RunUnderLock(key, ttl, options, [&](HeldLock& lock) {
            record.lock = &lock;
            begun->set_value(absl::OkStatus());
            record.may_return.get_future().wait();
            record.lock = &record.handle.emplace(std::move(lock));
            record.lock->Release().IgnoreError();
          });
      if (record.lock == nullptr) begun->set_value(status);
    });
    return result.get();
  }

  absl::Status Campaign(const Json& request, Json& response) {
    std::unique_ptr<Election>& election = RecordOf(request, "id").election;
    election = std::make_unique<Election>(
        &client(), request["name"], ElectionOptions{.label = request["label"]});
    const absl::Status status = election->Campaign();
    response["token"] = election->token().ToString();
    return status.ok() ? election->Proclaim(request.value("value", ""))
                       : status;
  }

  absl::Status Drain(const Json& request, Json& response) {
    response["keys"] = Json::array();
    return client().Drain(absl::Milliseconds(request.value("timeout_ms", 0)));
  }

  absl::Status AwaitLeader(const Json& request, Json& response) {
    std::stop_source seen;
    const auto tell = [&](const Leadership& leader) {
      if (leader.token.IsNone()) return;
      response["label"] = leader.label;
      seen.request_stop();
    };
    const absl::Status status =
        Election(&client(), request["name"]).Observe(tell, seen.get_token());
    return seen.stop_requested() ? absl::OkStatus() : status;
  }

  absl::Status Watch(const Json& request, Json& response) {
    if (request.contains("key")) {
      Record& record = RecordOf(request, "id");
      record.key = request["key"];
      const absl::StatusOr<LockEvents> first = client().Watch(record.key, {});
      if (first.ok()) record.unread.next = first->next;
      return first.status();
    }
    Record& record = RecordOf(request, "watch");
    std::vector<LockEvent>& events = record.unread.events;
    while (events.empty()) {
      absl::StatusOr<LockEvents> more =
          client().Watch(record.key, {.from = record.unread.next});
      if (!more.ok()) return more.status();
      record.unread = *std::move(more);
    }
    response["kind"] = LockEventName(events.front().kind);
    events.erase(events.begin());
    return absl::OkStatus();
  }

  absl::Status Query(const Json& request, Json& response) {
    const std::string op = request["op"];
    const std::string key =
        request.value("key", "election/" + request.value("name", ""));
    if (op == "revoke") {
      return client().ForceRelease(key, "conformance").status();
    }
    if (op == "verify") {
      return client().Verify(
          key, FencingToken(std::stoull(request.value("token", ""))));
    }
    response["keys"] = response["tokens"] = Json::array();
    if (op == "list") {
      const auto locks = client().GetLocks(request.value("prefix", ""));
      if (!locks.ok()) return locks.status();
      for (const LockInfo& lock : *locks) response["keys"].push_back(lock.key);
      return absl::OkStatus();
    }
    const absl::StatusOr<LockState> state = client().Get(key);
    if (!state.ok()) return state.status();
    for (const LockInfo& lock : state->holders) {
      response["tokens"].push_back(lock.token.ToString());
    }
    response["waiters"] = state->waiters.size();
    const Leadership leader = Leadership::Of(*state);
    response["label"] = leader.label;
    response["value"] = op == "leader" ? leader.value : state->value;
    return absl::OkStatus();
  }

  absl::StatusOr<std::unique_ptr<Coordinator>> client_;
  std::mutex mutex_;
  std::map<int, Record> records_;
};

}  // namespace

void ServeLibrary() {
  LibraryAdapter adapter;
  adapter.Say({{"client", "C++"}});
  for (std::string line; std::getline(std::cin, line);) {
    std::thread([&adapter, line] {
      adapter.Serve(Json::parse(line));
    }).detach();
  }
  std::_Exit(0);  // requests may still be open
}

}  // namespace cachalot::conformance
