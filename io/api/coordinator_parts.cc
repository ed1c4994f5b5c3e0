#include "io/api/coordinator_parts.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/locks/token_counter.h"
#include "io/api/preparation.h"
#include "io/api/user_key.h"
#include "io/discovery/endpoints.h"
#include "io/discovery/local_network.h"
#include "io/discovery/resolver.h"
#include "io/discovery/seeds.h"
#include "io/disk/kept_memory.h"
#include "io/disk/state_dir.h"
#include "io/local/listener.h"
#include "io/local/path.h"
#include "io/os/directory_lock.h"
#include "io/os/escape.h"
#include "io/os/socket.h"
#include "io/secure/certificates.h"
#include "io/secure/openssl_check.h"
#include "io/service/end_log.h"
#include "io/service/service_log.h"
#include "io/telemetry/log_event.h"
#include "io/thin/agent_driver.h"

namespace cachalot {
namespace {

DriverOptions ToDriverOptions(const CoordinatorOptions& options, uint64_t seed,
                              const Endpoints& endpoints,
                              const SeedAddresses& seeds, KeptMemory kept) {
  DriverOptions driver;
  driver.node = ToNodeOptions(options);
  driver.node.seed = seed;
  if (!options.certificates.empty())
    driver.node.id_mark = IdMarkOf(options.name);
  driver.node.address = endpoints.advertise;
  driver.node.local_addresses = SystemNetwork().Addresses();
  driver.node.seeds = seeds.others;
  driver.node.is_own_seed = options.bootstrap_expect.has_value()
                                ? options.bootstrap_expect == 1
                                : seeds.is_self_only;
  driver.node.memory = std::move(kept.memory);
  driver.node.keeps_log = kept.keeps_log;
  driver.node.token_base =
      TokenCounter::BaseAt(absl::GetCurrentTimeNanos(), seed);
  // A founder without a memory quarantines for its own session_ttl only.
  if (!driver.node.memory.has_value()) {
    driver.node.lease.promise_max = absl::ZeroDuration();
  }
  driver.transport.bind = endpoints.bind;
  driver.transport.seed = seed;
  driver.saved = std::move(kept.saved);
  driver.saved_at = kept.saved_at;
  driver.restore = std::move(kept.restore);
  driver.value_files = std::move(kept.value_files);
  driver.save_writer = std::move(kept.writer);
  driver.keeps_log = kept.keeps_log;
  return driver;
}

// So the member can later resume from its log with a certificate for its name,
// as a development agent does that is given --dev-certs.
void MarkIdsOfNewLog(DriverOptions& driver) {
  if (!driver.keeps_log || driver.node.name.empty()) return;
  const uint64_t mark = IdMarkOf(driver.node.name);
  if (!driver.saved.has_value() || driver.saved->identity.node.low == mark)
    driver.node.id_mark = mark;
}

// Whether it is to found a cluster, alone or with others, if it finds none.
bool IsFounder(const NodeOptions& node, bool remembers_cluster) {
  if (remembers_cluster) return false;
  if (node.founders.empty()) {
    return node.bootstrap || node.force_bootstrap || node.is_own_seed;
  }
  return absl::c_linear_search(node.founders, node.name);
}

void LogAddresses(Logger* log, const Endpoints& endpoints) {
  for (const std::string& warning : endpoints.warnings) {
    LogTo(log, LogEvent::kAddressDoubtful, [&] {
      return LogText{Escape(warning), {{"reason", warning}}};
    });
  }
}

void WarnIfOpenToAll(Logger* log, const Credentials& credentials) {
  if (credentials.members != nullptr) return;
  LogTo(log, LogEvent::kInsecure, [] {
    return LogText{
        "insecure (--insecure) is set, so anyone who can reach this member's "
        "port can join the cluster and take any lock"};
  });
}

// Null if nobody listens.
absl::StatusOr<std::shared_ptr<Logger>> CreateLogger(LogFunction write,
                                                     LogLevel level,
                                                     Threading threading) {
  if (write == nullptr) return nullptr;
  if (threading == Threading::kNone) {
    return Logger::CreateWithoutThread(level, std::move(write));
  }
  return Logger::Create(level, std::move(write));
}

MemoryChoice ToMemoryChoice(const CoordinatorOptions& options, uint64_t salt) {
  return {.state_dir = options.state_dir,
          .data_dir = options.data_dir,
          .fsync = options.fsync,
          .cluster = options.cluster,
          .bootstrap = options.bootstrap,
          .force_bootstrap = options.force_bootstrap,
          .salt = salt,
          .on_failed_sync = options.on_failed_sync};
}

absl::StatusOr<LocalServerOptions> ToLocalServerOptions(
    const CoordinatorOptions& options, const Credentials& credentials,
    Logger* log) {
  LocalServerOptions local = {.path = options.local_socket,
                              .rules = credentials.rules,
                              .security = credentials.clients,
                              .log = log};
  if (!options.clients.empty()) {
    const absl::StatusOr<BindAddress> bind =
        ResolveBind(options.clients, options.lookup);
    if (!bind.ok()) return bind.status();
    local.remote = bind->address;
    if (local.security == nullptr || local.remote.IsNone()) {
      return absl::InvalidArgumentError(
          "--clients needs a port above 0, and certificates (--cert, --key, "
          "--ca)");
    }
  }
  local.make_codec = options.client_codec;
  if (!options.local_socket_group.empty()) {
    const absl::StatusOr<gid_t> group = FindGroup(options.local_socket_group);
    if (!group.ok()) return group.status();
    local.group = *group;
  }
  return local;
}

// Null if the options name no socket.
absl::StatusOr<std::unique_ptr<LocalServer>> CreateLocalServer(
    const CoordinatorOptions& options, const Credentials& credentials,
    LockService* service, Logger* log) {
  if (options.local_socket.empty() && options.clients.empty()) return nullptr;
  auto local = ToLocalServerOptions(options, credentials, log);
  if (!local.ok()) return local.status();
  return LocalServer::Create(*std::move(local), service);
}

absl::Status CheckLocalServer(const CoordinatorOptions& options,
                              const Credentials& credentials) {
  const auto local = ToLocalServerOptions(options, credentials, nullptr);
  if (!local.ok()) return local.status();
  absl::Status status = CheckOpenSsl();
  if (!local->path.empty())
    status.Update(CheckCanListenAt(local->path, local->group));
  return status;
}

absl::Status CheckRecorder(const CoordinatorOptions& options) {
  if (options.record_dir.empty()) return absl::OkStatus();
  absl::Status status = StepRecorder::CheckSize(options.record_bytes);
  status.Update(StateDir::CheckWritable(options.record_dir));
  status.Update(DirectoryLock::Check(options.record_dir));
  const auto resolve = [](const std::string& path) {
    std::error_code error;
    return std::filesystem::weakly_canonical(
        std::filesystem::absolute(path, error) / "lock", error);
  };
  for (const std::string& other : {options.state_dir, options.data_dir}) {
    if (other.empty() || resolve(other) != resolve(options.record_dir))
      continue;
    status.Update(absl::InvalidArgumentError(
        "--record names the state or data directory: give it a directory of "
        "its own"));
  }
  return status;
}

// Hands what was read again to the driver's thread.
CredentialFiles::Use UseIn(const CoordinatorParts& parts) {
  return [driver = parts.driver, server = parts.local_server.get()](
             Credentials read, absl::Status problem) {
    driver->Post([=] {
      driver->UseSecurity(read.members, problem);
      if (server == nullptr) return;
      if (read.clients != nullptr) server->UseSecurity(read.clients);
      if (read.rules != nullptr) server->UseRules(read.rules);
    });
  };
}

absl::StatusOr<std::unique_ptr<CoordinatorParts>> CreateClientParts(
    CoordinatorOptions options, Threading threading) {
  if (threading == Threading::kNone) {
    return absl::InvalidArgumentError(
        "an EmbeddedCoordinator is a member; use a Coordinator with `agent`");
  }
  if (!options.bind.empty() || !options.seeds.empty() ||
      !options.state_dir.empty() || !options.data_dir.empty() ||
      !options.local_socket.empty() || !options.clients.empty()) {
    return absl::InvalidArgumentError(
        "a client of an agent is not a member: omit bind, seeds, state_dir, "
        "data_dir, local_socket and clients, or omit agent");
  }
  absl::StatusOr<std::shared_ptr<Logger>> log =
      CreateLogger(std::move(options.log), options.log_level, threading);
  if (!log.ok()) return log.status();
  absl::StatusOr<std::unique_ptr<EngineDriver>> driver = CreateAgentDriver(
      Agents({.list = options.agent == kDefaultAgent ? "" : options.agent,
              .user = options.agent_user,
              .certificates = options.certificates}),
      {.name = options.name, .lease = options.lease}, *log);
  if (!driver.ok()) return driver.status();
  return CreatePartsOver(*std::move(driver), *log, std::move(options));
}

}  // namespace

void PrintWarnings(const LogRecord& record) {
  // The watchdog prints an overrun itself before it ends the process.
  if (record.level >= LogLevel::kWarning &&
      record.event != LogEvent::kLeadOverrun) {
    PrintWithoutWaiting(record.message);
  }
}

NodeOptions ToNodeOptions(const CoordinatorOptions& options) {
  return {
      .name = options.name,
      .cluster = options.cluster,
      .founders = options.founders,
      // Beside a memory of a cluster it says less.
      .bootstrap = options.bootstrap && !options.force_bootstrap,
      .force_bootstrap = options.force_bootstrap,
      .is_agent = options.is_agent,
      .vote = options.vote,
      .birth_delay = options.birth_delay,
      .on_split = options.on_split,
      .on_majority_loss = options.on_majority_loss,
      .membership = options.membership,
      .consensus = options.consensus,
      .lease = options.lease,
      .observer = options.observer,
      // A name that is read from a file or a metadata service may end a line.
      .zone = std::string(absl::StripAsciiWhitespace(options.zone)),
      .leader_zone =
          std::string(absl::StripAsciiWhitespace(options.leader_zone)),
      .await_init = options.await_init.value_or(false)};
}

absl::StatusOr<std::unique_ptr<CoordinatorParts>> CreateParts(
    CoordinatorOptions options, Threading threading) {
  if (!options.agent.empty())
    return CreateClientParts(std::move(options), threading);
  absl::StatusOr<Preparation> prepared = Prepare(options);
  if (!prepared.ok()) return prepared.status();
  auto& [files, credentials, seed, seeds, endpoints, sorted, defaults] = *prepared;
  absl::StatusOr<std::shared_ptr<Logger>> log =
      CreateLogger(std::move(options.log), options.log_level, threading);
  if (!log.ok()) return log.status();
  if (defaults.uses_user_key) {
    absl::StatusOr<KeyRing> key = LoadUserKey(FindUserKeyPath(), log->get());
    if (!key.ok()) return key.status();
    credentials.members = std::make_shared<StreamSecurity>(*std::move(key));
  }
  absl::StatusOr<KeptMemory> kept =
      OpenMemory(ToMemoryChoice(options, seed), *log);
  if (!kept.ok()) return kept.status();
  const bool remembers_cluster =
      kept->remembers_cluster() && !options.force_bootstrap;
  DriverOptions driver_options =
      ToDriverOptions(options, seed, endpoints, sorted, *std::move(kept));
  MarkIdsOfNewLog(driver_options);
  driver_options.node.may_vanish = defaults.may_vanish;
  driver_options.has_thread = threading == Threading::kOwnThread;
  driver_options.busy_poll = options.busy_poll;
  driver_options.log = *log;
  driver_options.transport.security = credentials.members;
  if (!options.record_dir.empty()) {
    auto recorder =
        StepRecorder::Create({options.record_dir, options.record_bytes}, *log);
    if (!recorder.ok()) {
      return absl::Status(
          recorder.status().code(),
          absl::StrCat("--record: ", recorder.status().message()));
    }
    driver_options.recorder = *std::move(recorder);
  }
  LogAddresses(log->get(), endpoints);
  WarnIfOpenToAll(log->get(), credentials);
  absl::StatusOr<std::unique_ptr<Driver>> created =
      Driver::Create(std::move(driver_options));
  if (!created.ok()) return created.status();
  Driver* const driver = created->get();
  const bool is_founder = IsFounder(driver->options(), remembers_cluster);
  const bool may_found = options.founders.empty() && !is_founder &&
                         !remembers_cluster && options.bootstrap_expect != 0 &&
 options.vote != VotePolicy::kNever;
  std::string default_directory =
 defaults.has_default_directory ? options.data_dir : "";
  absl::StatusOr<std::unique_ptr<CoordinatorParts>> parts = CreatePartsOver(
      *std::move(created), *log, std::move(options), credentials);
  if (!parts.ok()) return parts.status();
  LockService* const service = (*parts)->service.get();
  (*parts)->driver = driver;
  (*parts)->default_directory = std::move(default_directory);
  const absl::Status watched =
      files->Start(UseIn(**parts), *log, threading == Threading::kOwnThread);
  if (!watched.ok()) {
    service->Stop();
    return watched;
  }
  (*parts)->credentials = std::move(files);
  (*parts)->seeds = std::move(seeds);
  (*parts)->seeds->Serve(
      {.service = service,
       .log = log->get(),
       .own = {.bind = endpoints.bind, .advertise = service->address()},
       .seeds = sorted.others,
       .is_founder = is_founder,
       .may_found = may_found,
       .remembers_cluster = remembers_cluster});
  return parts;
}

std::vector<absl::Status> CheckParts(
    CoordinatorOptions options, const absl::StatusOr<Preparation>& prepared) {
  if (!prepared.ok()) {
    options.clients.clear();  // it needs the certificates
    return {prepared.status(),
            CheckMemory(ToMemoryChoice(options, 0), /*id_mark=*/0),
            CheckRecorder(options), CheckLocalServer(options, {})};
  }
  KeptMemory kept;
  kept.keeps_log = !options.data_dir.empty();
  if (kept.keeps_log || !options.state_dir.empty()) kept.memory.emplace();
  NodeOptions node =
      ToDriverOptions(options, prepared->seed, prepared->endpoints,
                      prepared->sorted_seeds, std::move(kept))
          .node;
  if (node.address.port == 0) node.address.port = 1;  // any will do
  if (node.name.empty()) node.name = node.address.ToString();
  return {Validate(node), CheckMemory(ToMemoryChoice(options, 0), node.id_mark),
          CheckRecorder(options),
          CheckLocalServer(options, prepared->credentials),
          prepared->defaults.uses_user_key ? CheckUserKey(FindUserKeyPath())
                                           : absl::OkStatus()};
}

absl::StatusOr<std::unique_ptr<CoordinatorParts>> CreatePartsOver(
    std::unique_ptr<EngineDriver> driver, std::shared_ptr<Logger> log,
    CoordinatorOptions options, const Credentials& credentials) {
  auto parts = std::make_unique<CoordinatorParts>();
  parts->log = std::move(log);
  parts->is_client = !options.agent.empty();
  parts->service =
      LockService::Create(std::move(driver),
                          {.on_standing = std::move(options.on_standing),
                           .on_left = std::move(options.on_left),
                           .on_stop = std::move(options.on_stop)},
                          options.limits);
  const std::string& directory =
      options.state_dir.empty() ? options.data_dir : options.state_dir;
  parts->service->SetStateDir(directory);
  absl::StatusOr<std::unique_ptr<LocalServer>> server = CreateLocalServer(
      options, credentials, parts->service.get(), parts->log.get());
  if (!server.ok()) return server.status();
  parts->local_server = *std::move(server);
  if (!parts->is_client) {
    LogStarted(parts->log.get(), parts->service->Status(),
               options.local_socket);
  }
  const absl::Status started = parts->service->Start();
  if (!started.ok()) return started;
  return parts;
}

}  // namespace cachalot
