#include "tools/cli/commands/journal_command.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/storage/journal.h"
#include "engine/types/saved_state.h"
#include "io/disk/journal_dir.h"
#include "io/disk/offline.h"
#include "io/os/escape.h"
#include "tools/base/json_text.h"
#include "tools/base/output.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {
namespace {

using File = JournalDir::File;

// The parts of a change, for people.
std::string InWords(const StateChange& change) {
  std::vector<std::string> parts;
  if (change.identity.has_value()) {
    parts.push_back(change.identity->node.IsNone()
                        ? "no identity"
                        : absl::StrCat("node ",
                                       change.identity->node.ToString(),
                                       " in cluster ",
                                       change.identity->cluster.ToString()));
  }
  for (const SnapshotPart& part : change.parts) {
    parts.push_back(absl::StrCat("bytes ", part.offset, " to ", part.end(),
                                 " of the locks as of entry ",
                                 part.snapshot.index.value()));
  }
  if (change.snapshot.has_value()) {
    parts.push_back(absl::StrCat("locks as of entry ",
                                 change.snapshot->index.value(), ", ",
                                 change.snapshot->table.size(), " bytes"));
  }
  if (!change.entries.empty()) {
    const uint64_t first = change.first.value();
    parts.push_back(absl::StrCat("entries ", first, " to ",
                                 first + change.entries.size() - 1));
  }
  if (change.term.has_value()) {
    parts.push_back(
        absl::StrCat("term ", change.term->value(),
                     change.vote.IsNone() ? "" : ", vote for ",
                     change.vote.IsNone() ? "" : change.vote.ToShortString()));
  }
  if (change.memory.has_value()) {
    parts.push_back(absl::StrCat("memory of start ", change.memory->starts));
  }
  for (const Witnessed& other : change.witnessed) {
    parts.push_back(absl::StrCat(other.id.ToShortString(), " has saved term ",
                                 other.promised.term.value(), ", entry ",
                                 other.promised.index.value()));
  }
  return parts.empty() ? "nothing" : absl::StrJoin(parts, "; ");
}

Json ToJson(const File& file, const JournalRecord& record) {
  Json line;
  line["file"] = file.number;
  line["offset"] = record.offset;
  line["bytes"] = record.size;
  line["synced_before"] = record.synced;
  if (record.change.has_value()) line["says"] = InWords(*record.change);
  return line;
}

std::string ToText(const JournalRecord& record) {
  return absl::StrCat(
      "  at ", record.offset, ", ", record.size, " bytes: ",
      record.change.has_value()
          ? InWords(*record.change)
          : absl::StrCat("the first ", record.synced, " bytes are synced"),
      "\n");
}

struct Summary {
  uint64_t records = 0;
  uint64_t end = 0;  // of the last record
};

Json ToJson(const File& file, const Summary& summary,
            const JournalContents& contents) {
  Json line;
  AddText(line, "path", file.name);
  line["file"] = file.number;
  line["records"] = summary.records;
  line["bytes"] = summary.end;
  const SavedState& state = contents.state;
  line["unfinished_bytes"] = contents.unfinished_bytes;
  line["node"] = state.identity.node.ToString();
  line["cluster"] = state.identity.cluster.ToString();
  line["term"] = state.term.value();
  line["first_entry"] = state.first.value();
  line["entries"] = state.entries.size();
  return line;
}

std::string ToText(const File& file, const Summary& summary,
                   const JournalContents& contents) {
  const SavedState& state = contents.state;
  std::string text = absl::StrCat(file.name, " is intact: ", summary.records,
                                  " records in ", summary.end, " bytes");
  if (contents.unfinished_bytes > 0) {
    absl::StrAppend(&text, ", and ", contents.unfinished_bytes,
                    " bytes of an incomplete write");
  }
  if (state.identity.cluster.IsNone()) {
    return absl::StrCat(text,
                        "\n"
                        "  no cluster\n");
  }
  return absl::StrCat(text, "\n  node ", state.identity.node.ToString(),
                      " in cluster ", state.identity.cluster.ToString(),
                      ", term ", state.term.value(), ", ", state.entries.size(),
                      " entries from index ", state.first.value(), "\n");
}

struct Shown {
  absl::Status status;  // of ReadJournalFile(), with the file's name
  std::string text;
};

Shown Show(const File& file, const JournalArguments& arguments) {
  Summary summary;
  std::string records;
  const absl::StatusOr<JournalContents> contents = ReadJournalFile(
      arguments.cluster, file.number, file.bytes,
      [&](const JournalRecord& record) {
        ++summary.records;
        summary.end = record.offset + record.size;
        if (arguments.what != "dump") return;
        if (arguments.json) {
          absl::StrAppend(&records, ToLine(ToJson(file, record)), "\n");
        } else {
          absl::StrAppend(&records, ToText(record));
        }
      });
  if (!contents.ok()) {
    return {
        absl::Status(contents.status().code(),
                     absl::StrCat(file.name, " ", contents.status().message())),
        std::move(records)};
  }
  const std::string text =
      arguments.json
          ? absl::StrCat(ToLine(ToJson(file, summary, *contents)), "\n")
          : ToText(file, summary, *contents);
  return {absl::OkStatus(), absl::StrCat(text, records)};
}

// All files as they are now; an error if one is damaged.
absl::StatusOr<std::vector<Shown>> ShowAll(const JournalArguments& arguments) {
  const absl::StatusOr<std::vector<File>> files =
      JournalDir::ReadFiles(arguments.directory);
  if (!files.ok()) return files.status();
  if (files->empty() && arguments.what == "dump") {
    return absl::InvalidArgumentError(
        absl::StrCat(Escape(arguments.directory),
                     " contains no journal: pass the --data-dir of an agent"));
  }
  std::vector<Shown> shown;
  for (const File& file : *files) shown.push_back(Show(file, arguments));
  return shown;
}

bool IsSound(const absl::StatusOr<std::vector<Shown>>& all) {
  return all.ok() && absl::c_all_of(*all, [](const Shown& shown) {
           return shown.status.ok();
         });
}

ExitCode VerifyDirectory(const JournalArguments& arguments,
                         const std::vector<Shown>& journals) {
  // The error of the newest file has been printed. Older ones are not needed.
  if (!journals.empty() && !journals.front().status.ok())
    return ExitCode::kRefused;
  absl::Status status = CheckDirectory(arguments.directory, arguments.cluster);
  if (!status.ok())
    status = CheckDirectory(arguments.directory,
                            arguments.cluster);  // an agent may be writing
  if (!status.ok()) {
    Complain(status.message());
    return absl::IsNotFound(status) ? ExitCode::kInvalid : ExitCode::kRefused;
  }
  if (journals.empty()) {
    Complain(absl::StrCat(Escape(arguments.directory),
                          " is intact, but contains no journal: an agent "
                          "starts from it as a new member"));
  }
  return ExitCode::kOk;
}

}  // namespace

ExitCode ShowJournal(const JournalArguments& arguments) {
  absl::StatusOr<std::vector<Shown>> all = ShowAll(arguments);
  // An agent may write meanwhile: what was read in parts may look damaged, and
  // a file may be gone. Damage is there the second time, too.
  if (!IsSound(all)) all = ShowAll(arguments);
  if (absl::IsDataLoss(all.status())) {
    Complain(all.status().message());
    return ExitCode::kRefused;
  }
  if (!all.ok()) return Fail(kProgram, all.status());
  for (const Shown& shown : *all) {
    const absl::Status written = WriteOutput(shown.text);
    if (!written.ok()) return Finish(written);
    if (!shown.status.ok()) Complain(shown.status.message());
  }
  if (arguments.what == "verify") return VerifyDirectory(arguments, *all);
  return IsSound(all) ? ExitCode::kOk : ExitCode::kRefused;
}

}  // namespace cachalot::tools
