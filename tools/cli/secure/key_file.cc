#include "tools/cli/secure/key_file.h"

#include <unistd.h>

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "io/os/file_bytes.h"
#include "io/secure/key_ring.h"
#include "tools/cli/secure/secret_files.h"

namespace cachalot::tools {
namespace {

// Empty if the line has no key.
std::string IdOf(const std::string& line) {
  const absl::StatusOr<KeyRing> ring = KeyRing::Parse(line);
  return ring.ok() ? absl::BytesToHexString(ring->first().id) : "";
}

absl::Status Apply(KeyEdit edit, const std::string& key_or_id,
                   std::vector<std::string>& lines) {
  if (edit == KeyEdit::kList) return absl::OkStatus();
  const std::string id = edit == KeyEdit::kAdd ? IdOf(key_or_id) : key_or_id;
  const auto first = absl::c_find_if(
      lines, [](const auto& line) { return !IdOf(line).empty(); });
  const auto found = absl::c_find_if(
      lines, [&](const auto& line) { return IdOf(line) == id; });
  if (edit == KeyEdit::kAdd) {
    if (id.empty()) {
      return absl::InvalidArgumentError(
          "the input is not a valid key: create one with `cachalot key "
          "generate`");
    }
    if (found == lines.end()) lines.push_back(key_or_id);
  } else if (id.empty() || found == lines.end()) {
    return absl::InvalidArgumentError(
        "expected the id of a key, as shown by `cachalot key list`");
  } else if (edit == KeyEdit::kUse) {
    std::rotate(first, found, found + 1);
  } else if (found == first) {
    return absl::InvalidArgumentError(
        "that key is in use: first run `cachalot key use` with another key on "
        "all agents");
  } else {
    lines.erase(found);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> EditKeyFile(const std::string& path, KeyEdit edit,
                                        const std::string& key_or_id) {
  const bool is_new = edit == KeyEdit::kAdd && access(path.c_str(), F_OK) != 0;
  const absl::StatusOr<std::string> old =
      is_new ? "" : ReadSmallFile(path, "the key file", Secrecy::kSecret);
  if (!old.ok()) return old.status();
  std::vector<std::string> lines = absl::StrSplit(*old, '\n');
  if (lines.back().empty()) lines.pop_back();
  absl::Status status = Apply(edit, key_or_id, lines);
  const std::string text = absl::StrJoin(lines, "\n") + "\n";
  const absl::StatusOr<KeyRing> ring = KeyRing::Parse(text);
  status.Update(ring.status());
  if (status.ok() && edit != KeyEdit::kList) {
    status = ReplaceFile(path, text, 0600);
  }
  if (!status.ok()) return status;
  std::string list;
  for (const KeyRing::Key& key : ring->keys()) {
    absl::StrAppend(&list, absl::BytesToHexString(key.id),
                    list.empty() ? "  in use\n" : "  understood\n");
  }
  return list;
}

}  // namespace cachalot::tools
