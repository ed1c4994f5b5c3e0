#include "tools/dev/benchmark/contestants.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "io/os/socket.h"
#include "tools/dev/benchmark/histogram.h"

namespace cachalot::tools {
namespace {

// Measures the processor time that a client and its servers use from now on.
class CpuMeter {
 public:
  CpuMeter(pid_t client, std::vector<pid_t> servers)
      : client_(client),
        servers_(std::move(servers)),
        client_before_(CpuTimeOf(client_)),
        servers_before_(ReadServers()) {}

  TurnFigures AddTo(TurnFigures figures) const {
    const absl::Duration client = CpuTimeOf(client_) - client_before_;
    const absl::Duration total = client + ReadServers() - servers_before_;
    const double pairs = std::max(1.0, figures.pairs);
    figures.client_cpu_us = absl::ToDoubleMicroseconds(client) / pairs;
    figures.total_cpu_us = absl::ToDoubleMicroseconds(total) / pairs;
    return figures;
  }

 private:
  absl::Duration ReadServers() const {
    absl::Duration sum;
    for (const pid_t server : servers_) sum += CpuTimeOf(server);
    return sum;
  }

  const pid_t client_;
  const std::vector<pid_t> servers_;
  const absl::Duration client_before_;
  const absl::Duration servers_before_;
};

// A load program, which runs one turn when it starts, and another for each line
// of its input.
class RunningLoad {
 public:
  absl::Status BeginTurn(const LoadProgram& load,
                         const std::vector<std::string>& arguments) {
    if (process_.has_value()) {
      return write(write_end_.get(), "\n", 1) == 1
                 ? absl::OkStatus()
                 : SystemError("the input of the load", errno);
    }
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return SystemError("pipe", errno);
    read_end_ = FileDescriptor(ends[0]);
    write_end_ = FileDescriptor(ends[1]);
    absl::StatusOr<ChildProcess> started = load.Start(
        arguments, absl::StrCat("/proc/", getpid(), "/fd/", read_end_.get()));
    if (!started.ok()) return started.status();
    process_.emplace(*std::move(started));
    return absl::OkStatus();
  }

  // REQUIRES: a turn has begun.
  ChildProcess& process() { return process_.value(); }

 private:
  FileDescriptor read_end_;
  FileDescriptor write_end_;
  std::optional<ChildProcess> process_;
};

}  // namespace

std::vector<pid_t> PidsOf(AgentCluster& cluster) {
  std::vector<pid_t> pids;
  pids.reserve(static_cast<size_t>(cluster.size()));
  for (int i = 0; i < cluster.size(); ++i)
    pids.push_back(cluster.ProcessOf(i).pid());
  return pids;
}

std::vector<pid_t> PidsOf(const std::vector<ChildProcess>& processes) {
  std::vector<pid_t> pids;
  pids.reserve(processes.size());
  for (const ChildProcess& process : processes) pids.push_back(process.pid());
  return pids;
}

Contestant InProcess(
    const std::function<absl::StatusOr<PairFigures>(const PairOptions&)>& run,
    const std::vector<pid_t>& servers) {
  return [=](PairOptions options) -> absl::StatusOr<TurnFigures> {
    options.warm_up = absl::ZeroDuration();
    const CpuMeter meter(getpid(), servers);
    const absl::StatusOr<PairFigures> figures = run(options);
    if (!figures.ok()) return figures.status();
    const Histogram& times = figures->latencies;
    const Histogram& counted =
        options.wanted == Wanted::kOne ? figures->waits : times;
    return meter.AddTo(
        {.pairs = static_cast<double>(times.count()),
         .per_second = static_cast<double>(counted.count()) /
                       absl::ToDoubleSeconds(options.duration),
         .p50_us = absl::ToDoubleMicroseconds(times.Quantile(0.5)),
         .p99_us = absl::ToDoubleMicroseconds(times.Quantile(0.99))});
  };
}

Contestant AsProgram(const LoadProgram& load, const std::string& system,
                     const std::string& addresses,
                     const std::vector<pid_t>& servers) {
  const auto running = std::make_shared<RunningLoad>();
  return [=](const PairOptions& options) -> absl::StatusOr<TurnFigures> {
    const absl::Status begun = running->BeginTurn(
        load, {system, addresses, absl::StrCat(options.clients),
               absl::StrCat(absl::ToDoubleSeconds(options.duration))});
    if (!begun.ok()) return begun;
    const CpuMeter meter(running->process().pid(), servers);
    const auto figures = LoadProgram::ReadFigures(
        running->process(), options.duration + absl::Minutes(1));
    if (!figures.ok()) return figures.status();
    return meter.AddTo({.pairs = figures->value("pairs", 0.0),
                        .per_second = figures->value("pairs_per_s", 0.0),
                        .p50_us = figures->value("p50_us", 0.0),
                        .p99_us = figures->value("p99_us", 0.0)});
  };
}

}  // namespace cachalot::tools
