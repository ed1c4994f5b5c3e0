#include "io/local/job_guard.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/jobs/job_status.h"
#include "io/os/escape.h"

namespace cachalot {
namespace {

bool IsKeyOfJob(absl::string_view key) {
  return absl::StartsWith(key, kCronPrefix);
}

// "ann" of "ann@host pid 7", and "certificate web" of "certificate web at IP".
absl::string_view PrincipalOf(absl::string_view client) {
  return client.substr(0, absl::StartsWith(client, "certificate ")
                              ? client.rfind(" at ")
                              : client.find('@'));
}

}  // namespace

bool AsksForJob(const AcquireRequest& acquire) {
  return IsKeyOfJob(acquire.key) ||
         std::ranges::any_of(acquire.also, IsKeyOfJob, &KeyDemand::key);
}

std::optional<Answer> RefuseForeignJob(
    absl::string_view caller, const AcquireRequest& acquire,
    absl::FunctionRef<Answer(std::string key)> read) {
  std::vector<absl::string_view> keys = {acquire.key};
  for (const KeyDemand& other : acquire.also) keys.emplace_back(other.key);
  for (const absl::string_view key : keys) {
    if (!IsKeyOfJob(key)) continue;
    const std::string job(absl::StripSuffix(key, kJobStatusSuffix));
    const Answer state = read(job);
    if (state.outcome != Outcome::kOk) {
      return Answer{.outcome = Outcome::kUnavailable,
                    .text =
                        "this agent has no current copy of the lock table, "
                        "so it cannot tell whose job this is; if that "
                        "lasts, give it access rules (--access-file)"};
    }
    for (const LockInfo& runner : state.locks) {
      if (runner.token.IsNone() ||
          PrincipalOf(runner.client) == PrincipalOf(caller))
        continue;
      return Answer{
          .outcome = Outcome::kInvalid,
          .text = absl::StrCat(
              "access denied: the job ", Escape(job), " is run by ",
              Escape(PrincipalOf(runner.client)),
              "; ask as that client, as root or as the agent's user, or write "
              "access rules (--access-file)")};
    }
  }
  return std::nullopt;
}

}  // namespace cachalot
