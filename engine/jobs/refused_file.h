#ifndef ENGINE_JOBS_REFUSED_FILE_H_
#define ENGINE_JOBS_REFUSED_FILE_H_

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "engine/types/backup.h"
#include "engine/types/limits.h"

namespace cachalot {

// A crontab file that a runner has refused. The runner holds the lock
// "cron/#refused/HOST:PATH" for as long as that is so. The access rules for
// jobs cover this key, and it never has a value, so no release lists it as a
// job.
struct RefusedFile {
  static constexpr absl::string_view kMark = "#refused/";

  // Nothing if it is another kind of key.
  static std::optional<RefusedFile> FromKey(absl::string_view key) {
    if (!absl::ConsumePrefix(&key, kCronPrefix) ||
        !absl::ConsumePrefix(&key, kMark))
      return std::nullopt;
    const size_t colon = key.find(':');
    if (colon == absl::string_view::npos) return std::nullopt;
    return RefusedFile{std::string{key.substr(0, colon)},
                       std::string{key.substr(colon + 1)}};
  }

  // A path that is too long loses its beginning.
  std::string Key() const {
    const std::string start = absl::StrCat(kCronPrefix, kMark, host, ":");
    const size_t kept =
        std::min(path.size(), limits::kKeyBytesMax - start.size());
    return start + path.substr(path.size() - kept);
  }

  std::string host;
  std::string path;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_REFUSED_FILE_H_
