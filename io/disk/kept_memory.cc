#include "io/disk/kept_memory.h"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/lifecycle/stored_log.h"
#include "engine/storage/memory_file.h"
#include "engine/types/saved_state.h"
#include "io/disk/journal_dir.h"
#include "io/disk/state_dir.h"
#include "io/os/directory_lock.h"
#include "io/os/escape.h"
#include "io/telemetry/log_event.h"

namespace cachalot {
namespace {

absl::Status Refuse(absl::string_view text) {
  return absl::InvalidArgumentError(text);
}

void TellWithout(Logger* log) {
  LogTo(log, LogEvent::kMemoryNone, [] {
    return LogText{
        "no cluster metadata is stored (no state directory): after a restart, "
        "this member may bootstrap a second cluster",
        {}};
  });
}

void TellRead(Logger* log, const Memory& memory, const std::string& path) {
  LogTo(log, LogEvent::kMemoryRead, [&] {
    std::string message = absl::StrCat("start ", memory.starts, " with ",
                                       Escape(path), ": the metadata has ");
    if (memory.cluster.IsNone()) {
      absl::StrAppend(&message, "no cluster");
    } else {
      absl::StrAppend(&message, "cluster ", memory.cluster.ToShortString(),
                      memory.is_over    ? ", which has ended"
                      : memory.has_left ? ", which it left"
                                        : "",
                      " and ", memory.peers.size(), " member addresses");
    }
    return LogText{
        std::move(message),
        {{"state_dir", path},
         {"starts", memory.starts},
         {"cluster", memory.cluster.IsNone() ? "" : memory.cluster.ToString()},
         {"has_left", memory.has_left}}};
  });
}

void TellForced(Logger* log, const Memory& memory, const std::string& path) {
  LogTo(log, LogEvent::kMemoryForced, [&] {
    return LogText{absl::StrCat("forced to bootstrap a new cluster although "
                                "the metadata names cluster ",
                                memory.cluster.ToShortString(),
                                ": unless a member of that cluster answers "
                                "first, the new one starts with tokens above ",
                                memory.tokens_seen.ToString(),
                                ", and any pending or held upgrade is finalized"
                                "; remove force_bootstrap (--force-bootstrap) "
                                "before the next start"),
                   {{"state_dir", path},
                    {"cluster", memory.cluster.ToString()},
                    {"tokens_seen", memory.tokens_seen.number()}}};
  });
}

void TellLog(Logger* log, const SavedState& saved, absl::string_view path) {
  LogTo(log, LogEvent::kLogRead, [&] {
    const uint64_t last = saved.first.value() + saved.entries.size() - 1;
    return LogText{
        absl::StrCat("resuming as ", saved.identity.node.ToShortString(),
                     " with its log up to entry ", last, " from ",
                     Escape(path)),
        {{"data_dir", std::string(path)},
         {"node", saved.identity.node.ToString()},
         {"cluster", saved.identity.cluster.ToString()},
         {"last_entry", last}}};
  });
}

// A process without the log gives it up, and its old votes with it. Who merely
// forgot to name the directory as it was is to know that before.
absl::Status CheckNoLog(const std::string& path) {
  const absl::StatusOr<bool> has_log = JournalDir::HasFiles(path);
  if (!has_log.ok()) return has_log.status();
  if (!*has_log) return absl::OkStatus();
  return Refuse(
      absl::StrCat(Escape(path),
                   " also contains this member's log: use it as the data "
                   "directory (data_dir, --data-dir). To discard the log and "
                   "rejoin as a new member, remove its journal.* files"));
}

// What others rely on is damaged, so this process must not go on with a part of
// it. It comes back as a new member and gets the log from the others. It proves
// nothing about its old votes (engine/birth/README.md, B8): should the others
// not have the log either, nobody takes the cluster for lost before a person
// has looked.
absl::Status GiveUpLog(const absl::Status& damage, StateDir& state,
                       Logger* log) {
  const std::string label = absl::StrCat("damaged-", state.memory().starts);
  Memory memory = state.memory();
  memory.ForgetVotes();
  memory.has_given_up = true;
  absl::Status status = state.Save(memory);
  if (status.ok()) status = JournalDir::PutAside(state.path(), label);
  if (!status.ok()) return status;
  LogTo(log, LogEvent::kLogDamaged, [&] {
    return LogText{
        absl::StrCat(damage.message(), ". The files are preserved as ", label,
                     "-journal.*, and this process rejoins as a new member, "
                     "which receives the log from the others"),
        {{"data_dir", state.path()},
         {"reason", std::string(damage.message())},
         {"kept_as", label}}};
  });
  return absl::OkStatus();
}

// Opens the journal beside the memory of `state`, and saves that this process
// has started. If the log is given up, `pending` gets its values.
absl::StatusOr<std::shared_ptr<JournalDir>> OpenJournal(
    StateDir& state, ValueFiles& values, Boxed<Backup>& pending,
    const MemoryChoice& choice, Logger* log) {
  const auto open = [&] {
    return JournalDir::Open(state.path(), choice.cluster,
                            {.salt = choice.salt, .syncs = choice.fsync});
  };
  absl::StatusOr<std::unique_ptr<JournalDir>> opened = open();
  if (absl::IsDataLoss(opened.status())) {
    if (state.memory().cluster.IsNone()) {
      return absl::DataLossError(absl::StrCat(
          opened.status().message(),
          "; and the metadata file (memory) names no cluster, so this process "
          "could bootstrap a second one. Start the other members, move the "
          "journal.* files away, and restart to rejoin as a new member"));
    }
    const absl::Status given_up = GiveUpLog(opened.status(), state, log);
    if (!given_up.ok()) return given_up;
    opened = open();
  }
  if (!opened.ok()) return opened.status();
  std::shared_ptr<JournalDir> journal = *std::move(opened);
  // The journal's memory is at least as new as the file's, but for this start.
  // So the file is not asked for the number of starts: each process saves its
  // own in the journal before it speaks, and one that goes on from an old copy
  // of the journal must have a number that the peers have heard.
  Memory memory = state.memory();
  if (const std::optional<Memory>& saved = journal->state().memory) {
    memory = *saved;
    memory.starts = std::min(kStartsMax, saved->starts + 1);
  }
  const absl::StatusOr<StateChange> start =
      PrepareStart(journal->state(), memory, pending, choice.force_bootstrap);
  if (!start.ok()) return start.status();
  absl::Status begun = values.SaveAdditions({&*start, 1});
  if (begun.ok()) begun = journal->Save({&*start, 1});
  // A sync has failed: nothing is damaged, and it may work the next time.
  if (absl::IsDataLoss(begun)) return absl::UnavailableError(begun.message());
  if (!begun.ok()) return begun;
  values.SaveRemovals();
  if (start->restore != nullptr) {
    pending = start->restore;
    if (pending->memory.cluster.IsNone()) pending.reset();
  }
  return journal;
}

// Writes again what somebody has removed under this process. `journal` may be
// null; it is written by its next save.
absl::Status RestoreFiles(StateDir& state, JournalDir* journal, Logger* log) {
  const absl::StatusOr<bool> memory = state.Restore();
  if (!memory.ok()) return memory.status();
  absl::StatusOr<bool> entries = false;
  if (journal != nullptr) entries = journal->NoticeRemoval();
  if (!entries.ok()) return entries.status();
  if (!*memory && !*entries) return absl::OkStatus();
  LogTo(log, LogEvent::kFilesRestored, [&] {
    return LogText{absl::StrCat("files in ", Escape(state.path()),
                                " were removed, and this member is rewriting "
                                "them; find out what removes them"),
                   {{"path", state.path()}}};
  });
  return absl::OkStatus();
}

// What saves the changes of a process that keeps its log.
std::function<absl::Status(absl::Span<const StateChange>)> SaveAll(
    std::shared_ptr<StateDir> state, std::shared_ptr<JournalDir> journal,
    std::shared_ptr<Logger> log) {
  return [state = std::move(state), journal = std::move(journal),
          log = std::move(log)](absl::Span<const StateChange> changes) {
    // The journal takes the changes even if they cannot be written now.
    const absl::Status restored =
        RestoreFiles(*state, journal.get(), log.get());
    absl::Status saved = journal->Save(changes);
    if (!restored.ok()) return restored;
    if (!saved.ok() || journal->state().memory == state->memory()) {
      return saved;
    }
    // For a start without the journal.
    return state->Save(*journal->state().memory);
  };
}

// What saves the memories of one that does not.
std::function<absl::Status(absl::Span<const StateChange>)> SaveMemories(
    std::shared_ptr<StateDir> state, std::shared_ptr<Logger> log) {
  return [state = std::move(state), log = std::move(log),
          unsaved = std::optional<Memory>()](
             absl::Span<const StateChange> changes) mutable {
    if (!changes.empty()) unsaved = *changes.back().memory;
    absl::Status status = RestoreFiles(*state, nullptr, log.get());
    if (status.ok() && unsaved.has_value()) status = state->Save(*unsaved);
    if (status.ok()) unsaved.reset();
    return status;
  };
}

// A journal has reserved its space, so it can be written long after the disk
// has filled up, whereas the next election needs a new file of metadata. The
// write decides, because root may use blocks that statvfs(3) does not offer.
absl::Status CheckRoom(StateDir& state) {
  struct statvfs disk = {};
  const bool seems_full = statvfs(state.path().c_str(), &disk) == 0 &&
                          ((disk.f_blocks > 0 && disk.f_bavail == 0) ||
                           (disk.f_files > 0 && disk.f_favail == 0));
  return seems_full ? state.Save(state.memory()) : absl::OkStatus();
}

// The latest modification time of a journal file.
std::optional<absl::Time> FindLastWrite(const std::string& directory) {
  std::optional<absl::Time> last;
  std::error_code error;
  for (std::filesystem::directory_iterator file(directory, error), end;
       !error && file != end; file.increment(error)) {
    struct stat status;
    if (file->path().stem() != "journal" ||
        stat(file->path().c_str(), &status) != 0)
      continue;
    last =
        std::max(last, std::optional(absl::TimeFromTimespec(status.st_mtim)));
  }
  return last;
}

// Saves StateChange::restore before `write` gets the changes, because they give
// up the log from which the values come.
std::function<absl::Status(absl::Span<const StateChange>)> SaveValuesFirst(
    std::shared_ptr<ValueFiles> values,
    std::function<absl::Status(absl::Span<const StateChange>)> write) {
  return [values = std::move(values), write = std::move(write),
          held = std::vector<StateChange>()](
             absl::Span<const StateChange> changes) mutable {
    const auto has_values = [](const StateChange& change) {
      return change.restore != nullptr;
    };
    absl::Status saved;
    if (held.empty() &&
        std::none_of(changes.begin(), changes.end(), has_values)) {
      saved = write(changes);
    } else {
      held.insert(held.end(), changes.begin(), changes.end());
      saved = values->SaveAdditions(held);
      if (saved.ok()) saved = write(std::exchange(held, {}));
    }
    if (saved.ok()) values->SaveRemovals();
    return saved;
  };
}

absl::Status CheckChoice(const MemoryChoice& choice) {
  if (!choice.state_dir.empty() && !choice.data_dir.empty()) {
    return Refuse(
        "both a state directory and a data directory are set: the data "
        "directory also stores the metadata, so omit state_dir (--state-dir)");
  }
  if (choice.force_bootstrap && choice.state_dir.empty() &&
      choice.data_dir.empty()) {
    return Refuse(
        "force_bootstrap overrides the metadata in a state directory, but "
        "none is set: omit it, or set the directory");
  }
  return absl::OkStatus();
}

absl::Status CheckBootstrap(const MemoryChoice& choice, const Memory& memory,
                            const std::string& path) {
  if (memory.remembers_cluster() && choice.bootstrap &&
      !choice.force_bootstrap) {
    return Refuse(absl::StrCat(
        "bootstrap is only for a cluster's first start, but ", Escape(path),
        " belongs to cluster ", memory.cluster.ToShortString(),
        ": omit it to rejoin that cluster; if all its members are permanently "
        "lost, start once with force_bootstrap instead"));
  }
  return absl::OkStatus();
}

// The last id in the metadata is that of the journal.
absl::Status CheckResumedId(const MemoryChoice& choice, const Memory& memory,
                            uint64_t id_mark) {
  const std::vector<NodeId>& ids = memory.votes.ids;
  const bool resumes = !ids.empty() && !choice.force_bootstrap &&
                       !memory.HasGivenUp(ids.back()) &&
                       JournalDir::HasFiles(choice.data_dir).value_or(false);
  return resumes ? CheckIdMark(ids.back(), id_mark) : absl::OkStatus();
}

}  // namespace

absl::Status CheckMemory(const MemoryChoice& choice, uint64_t id_mark) {
  absl::Status status = CheckChoice(choice);
  const std::string& path =
      choice.data_dir.empty() ? choice.state_dir : choice.data_dir;
  if (!status.ok() || path.empty()) return status;
  const auto found = StateDir::Check(path, choice.cluster);
  if (!found.ok() || access(path.c_str(), F_OK) != 0) return found.status();
  const Memory memory = found->value_or(Memory());
  status = DirectoryLock::Check(path);
  status.Update(ValueFiles(path, choice.cluster).ReadPending(memory).status());
  status.Update(CheckBootstrap(choice, memory, path));
  status.Update(choice.data_dir.empty()
                    ? CheckNoLog(path)
                    : CheckResumedId(choice, memory, id_mark));
  return status;
}

absl::StatusOr<KeptMemory> OpenMemory(const MemoryChoice& choice,
                                      std::shared_ptr<Logger> log) {
  if (absl::Status valid = CheckChoice(choice); !valid.ok()) return valid;
  KeptMemory kept;
  kept.keeps_log = !choice.data_dir.empty();
  const std::string& path = kept.keeps_log ? choice.data_dir : choice.state_dir;
  if (path.empty()) {
    TellWithout(log.get());
    return kept;
  }
  absl::StatusOr<std::unique_ptr<StateDir>> opened =
      StateDir::Open(path, choice.cluster);
  if (!opened.ok()) return opened.status();
  const std::shared_ptr<StateDir> state = *std::move(opened);
  kept.memory = state->memory();
  const auto values =
      std::make_shared<ValueFiles>(state->path(), choice.cluster, log);
  kept.value_files = values;
  absl::StatusOr<Boxed<Backup>> restore = values->Open(state->memory());
  if (!restore.ok()) return restore.status();
  kept.restore = *std::move(restore);
  std::shared_ptr<JournalDir> journal;
  if (kept.keeps_log) {
    kept.saved_at = FindLastWrite(state->path());
    absl::StatusOr<std::shared_ptr<JournalDir>> found =
        OpenJournal(*state, *values, kept.restore, choice, log.get());
    if (!found.ok()) return found.status();
    journal = *std::move(found);
    kept.memory = journal->state().memory;
  } else {
    const absl::Status none = CheckNoLog(state->path());
    if (!none.ok()) return none;
  }
  const Memory& memory = *kept.memory;
  const absl::Status may_start = CheckBootstrap(choice, memory, state->path());
  if (!may_start.ok()) return may_start;
  TellRead(log.get(), memory, state->path());
  if (memory.remembers_cluster() && choice.force_bootstrap) {
    TellForced(log.get(), memory, state->path());
  }
  if (journal != nullptr && !journal->state().identity.cluster.IsNone()) {
    kept.saved = journal->state();
    TellLog(log.get(), *kept.saved, state->path());
  }
  absl::StatusOr<std::unique_ptr<SaveWriter>> writer = SaveWriter::Create(
      {.write = SaveValuesFirst(values, journal != nullptr
                                            ? SaveAll(state, journal, log)
                                            : SaveMemories(state, log)),
       .log = log,
       .on_failed_sync = choice.on_failed_sync,
       .idle_write = absl::Seconds(2),
       .check_room = [state] { return CheckRoom(*state); }});
  if (!writer.ok()) return writer.status();
  kept.writer = *std::move(writer);
  return kept;
}

}  // namespace cachalot
