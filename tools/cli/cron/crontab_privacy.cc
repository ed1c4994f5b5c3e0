#include "tools/cli/cron/crontab_privacy.h"

#include <sys/stat.h>

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "io/os/escape.h"

namespace cachalot::tools {
namespace {

constexpr absl::string_view kPublicSettings[] = {"CONTENT_TRANSFER_ENCODING",
                                                 "CONTENT_TYPE",
                                                 "CRON_TZ",
                                                 "HOME",
                                                 "LANG",
                                                 "LANGUAGE",
                                                 "LOGNAME",
                                                 "MAILFROM",
                                                 "MAILTO",
                                                 "PATH",
                                                 "RANDOM_DELAY",
                                                 "SHELL",
                                                 "TZ"};

bool MayBeSecret(const Crontab::Variable& variable) {
  return !variable.value.empty() && !variable.name.starts_with("LC_") &&
         !std::ranges::contains(kPublicSettings, variable.name);
}

}  // namespace

std::vector<Crontab::Problem> WarnOfReaders(const std::string& path,
                                            const Crontab& crontab) {
  const auto variable = absl::c_find_if(crontab.variables, MayBeSecret);
  struct stat info = {};
  if (variable == crontab.variables.end() || stat(path.c_str(), &info) != 0 ||
      (info.st_mode & S_IROTH) == 0)
    return {};
  return {{variable->line,
           absl::StrCat("warning: every user can read this file, which sets ",
                        Escape(variable->name),
                        "; if it has a secret, run `chmod 600` on it")}};
}

bool KeepPrivate(const std::string& path, int output) {
  struct stat source = {};
  struct stat copy = {};
  if (stat(path.c_str(), &source) != 0 || (source.st_mode & S_IROTH) != 0 ||
      fstat(output, &copy) != 0 || !S_ISREG(copy.st_mode))
    return true;
  const bool is_for_group =
      (source.st_mode & S_IRGRP) != 0 && source.st_gid == copy.st_gid;
  const mode_t denied = is_for_group ? S_IRWXO : S_IRWXO | S_IRWXG;
  if ((copy.st_mode & denied & (S_IRGRP | S_IROTH)) == 0) return true;
  // Others may rely on reading a file that already has content.
  return copy.st_size == 0 &&
         fchmod(output, copy.st_mode & ALLPERMS & ~denied) == 0;
}

}  // namespace cachalot::tools
