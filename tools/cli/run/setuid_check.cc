#include "tools/cli/run/setuid_check.h"

#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "io/os/escape.h"
#include "tools/cli/run/job_cgroup.h"
#include "tools/cli/run/named_programs.h"

namespace cachalot::tools {
namespace {

// Under no_new_privs or the mount option nosuid, the bit has no effect.
bool BecomesAnotherUser(const std::string& program) {
  struct stat file = {};
  struct statvfs mount = {};
  return stat(program.c_str(), &file) == 0 && (file.st_mode & S_ISUID) != 0 &&
         file.st_uid != geteuid() &&
         prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) != 1 &&
         (statvfs(program.c_str(), &mount) != 0 ||
          (mount.f_flag & ST_NOSUID) == 0);
}

bool MaySignalOtherUsers() {
  __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets = {};
  return syscall(SYS_capget, &header, sets.data()) == 0 &&
         (sets[0].effective & (1U << CAP_KILL)) != 0;
}

bool GivesJobsACgroup() {
  const JobCgroup probe(JobCgroup::FindDelegated(),
                        absl::StrCat("cachalot-probe.", getpid()));
  probe.Remove();
  return probe.is_open();
}

}  // namespace

absl::Status CheckCanEnd(const std::vector<std::string>& programs,
                         absl::string_view safe_way) {
  const auto program = std::ranges::find_if(programs, BecomesAnotherUser);
  if (program == programs.end() || MaySignalOtherUsers() || GivesJobsACgroup())
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "cannot run ", Escape(*program),
      ": it is setuid to another user, so it could not be ended when the lock "
      "is lost; ",
      safe_way));
}

absl::Status CheckCanEndCommand(const std::vector<std::string>& command,
                                absl::string_view invocation) {
  // Without PATH, execvp(3) searches these.
  const char* const path = std::getenv("PATH");
  return CheckCanEnd(
      FindNamedPrograms(command, path == nullptr ? "/bin:/usr/bin" : path, "."),
      absl::StrCat("change the user first: sudo cachalot ", invocation,
                   " -- PROGRAM"));
}

}  // namespace cachalot::tools
