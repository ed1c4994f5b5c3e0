#include "tools/dev/benchmark/load_program.h"

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <system_error>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "tools/cli/secure/authority.h"

namespace cachalot::tools {
namespace {

constexpr char kEnvProgram[] = "/usr/bin/env";
// Where Debian puts the sources of Go packages.
constexpr char kDebianGoPath[] = "/usr/share/gocode";

}  // namespace

std::string LoadProgram::FindPython() {
  // The default is the Python for which Debian installs redis-py.
  const char* const python = std::getenv("PYTHON");
  return python != nullptr && *python != '\0' ? python : "/usr/bin/python3";
}

LoadProgram LoadProgram::InPython() {
  return LoadProgram({kEnvProgram, "PYTHONPATH=tools/python", FindPython(),
                      "-B", "tools/dev/benchmark/load/pairs.py"});
}

absl::StatusOr<LoadProgram> LoadProgram::InGo(const AgentCluster& cluster,
                                              bool with_etcd) {
  namespace fs = std::filesystem;
  const fs::path root = fs::path(cluster.folder()) / "go";
  const std::string program = root / "load";
  std::error_code error;
  fs::create_directories(root / "src/example.com", error);
  for (const auto& [from, to] :
       {std::pair("tools/go", "cachalot"),
        std::pair("tools/dev/benchmark/load", "load")}) {
    if (error) break;
    fs::copy(from, root / "src/example.com" / to, fs::copy_options::recursive,
             error);
  }
  if (error) {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot copy the Go sources: ", error.message(),
                     "; start the benchmark with tools/bazel run"));
  }
  // A test has no home for the cache.
  const std::string cache =
      with_etcd ? "GOCACHE=" : "GOCACHE=" + (root / "cache").string();
  const absl::StatusOr<CommandResult> built =
      RunCommand({kEnvProgram, "GO111MODULE=off", "CGO_ENABLED=0", cache,
                  absl::StrCat("GOPATH=", root.string(), ":", kDebianGoPath),
                  "go", "build", with_etcd ? "-tags=etcd" : "-tags=", "-o",
                  program, "example.com/load"},
                 absl::Now() + absl::Minutes(10));
  if (!built.ok()) return built.status();
  if (!built->exit_status.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot compile the load; install golang-go",
        with_etcd ? " and golang-etcd-server-dev" : "", "\n", built->output));
  }
  const CertificateFiles files = Authority(cluster.folder()).FilesOf("client");
  return LoadProgram({kEnvProgram, "CACHALOT_CLIENT_CERT=" + files.cert,
                      "CACHALOT_CLIENT_KEY=" + files.key,
                      "CACHALOT_CLIENT_CA=" + files.ca, program});
}

absl::StatusOr<LoadProgram> LoadProgram::InJava(const std::string& folder) {
  const std::string classes = folder + "/classes";
  std::string path = classes;
  for (const char* const jar :
       {"curator-client", "curator-framework", "curator-recipes", "guava",
        "slf4j-nop", "zookeeper"}) {
    absl::StrAppend(&path, ":/usr/share/java/", jar, ".jar");
  }
  const absl::StatusOr<CommandResult> built = RunCommand(
      {kEnvProgram, "javac", "-d", classes, "-cp", path, "-sourcepath",
       "tools/java/src/main/java", "tools/dev/benchmark/load/Pairs.java"},
      absl::Now() + absl::Minutes(10));
  if (!built.ok()) return built.status();
  if (!built->exit_status.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot compile the load; install default-jdk-headless "
                     "and libcurator-recipes-java\n",
                     built->output));
  }
  return LoadProgram({kEnvProgram, "java", "-cp", path, "Pairs"});
}

absl::StatusOr<ChildProcess> LoadProgram::Start(
    const std::vector<std::string>& arguments, const std::string& input) const {
  std::vector<std::string> command = {"/bin/sh", "-c", R"(exec "$@" <"$0")",
                                      input};
  command.append_range(command_);
  command.append_range(arguments);
  return ChildProcess::Start(std::move(command));
}

absl::StatusOr<nlohmann::json> LoadProgram::ReadFigures(
    ChildProcess& program, absl::Duration patience) {
  const absl::Time deadline = absl::Now() + patience;
  const std::string line = program.ReadLine(deadline).value_or("");
  nlohmann::json figures =
      nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (figures.is_object()) return figures;
  return absl::UnavailableError(
      absl::StrCat("the load printed no figures: ", line, "\n",
                   program.Finish(absl::Now() + absl::Seconds(1)).output));
}

}  // namespace cachalot::tools
