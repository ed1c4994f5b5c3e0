#include "tools/cli/commands/read_backup.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/storage/backup_file.h"
#include "io/api/lock_query.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "io/os/wait_deadline.h"
#include "tools/base/output.h"

namespace cachalot::tools {
namespace {

// Fewer than a member takes at a time.
constexpr size_t kValuesAtATime = 256;

// A refusal of the agent as a status. InvalidArgument: an access rule.
absl::StatusOr<LocalReply> RequireOk(absl::StatusOr<LocalReply> reply) {
  if (!reply.ok()) return absl::UnavailableError(reply.status().message());
  const Answer& answer = reply->answer;
  if (answer.outcome == Outcome::kOk) return reply;
  return answer.outcome == Outcome::kInvalid
             ? absl::InvalidArgumentError(answer.text)
             : absl::UnavailableError(answer.text);
}

absl::StatusOr<std::vector<std::string>> ListStayingKeys(
    LocalClient& client, absl::Duration timeout) {
  std::vector<std::string> keys;
  ListLocksRequest request;
  while (true) {
    const absl::StatusOr<LocalReply> page =
        RequireOk(client.Call(ClusterRequest{request}, timeout));
    if (!page.ok()) return page.status();
    for (const LockInfo& lock : page->answer.locks) {
      // A shared lock is listed once for each holder.
      if (lock.value_stays && lock.key != kRestoreKey &&
          lock.key != request.after)
        keys.push_back(lock.key);
      request.after = lock.key;
    }
    if (!page->answer.more) return keys;
  }
}

// The last entry that the leader has applied. The agent's own log may lag, or
// be missing.
absl::StatusOr<LogIndex> ReadLeaderPosition(LocalClient& client,
                                            absl::Duration timeout) {
  const absl::StatusOr<LocalReply> reply =
      RequireOk(client.Call(WatchRequest{.key = kRestoreKey}, timeout));
  if (!reply.ok()) return reply.status();
  const uint64_t next = reply->answer.news.next.place.index.value();
  return LogIndex(next == 0 ? 0 : next - 1);
}

absl::StatusOr<KeptValues> ReadStayingValues(LocalClient& client,
                                             const ClientOptions& options) {
  const auto keys = ListStayingKeys(client, options.timeout);
  if (!keys.ok()) return keys.status();
  KeptValues values;
  std::map<uint64_t, std::string> asked;
  for (auto next = keys->begin(); next != keys->end() || !asked.empty();) {
    for (; next != keys->end() && asked.size() < kValuesAtATime; ++next) {
      asked[client.Send(ClusterRequest{GetRequest{.key = *next}})] = *next;
    }
    if (absl::Status sent = client.Flush(options.timeout); !sent.ok())
      return sent;
    const absl::StatusOr<LocalReply> reply =
        RequireOk(client.Receive(options.timeout));
    if (!reply.ok()) return reply.status();
    auto key = asked.extract(reply->id);
    LockState lock = LockState::From(reply->answer);
    if (!key.empty() && lock.value_stays)
      values.emplace_back(std::move(key.mapped()), std::move(lock.value));
  }
  return values;
}

// `age`, if given, receives how old the values may be.
absl::StatusOr<Backup> Download(LocalClient& client,
                                const ClientOptions& options,
                                const AgentStatus& agent, bool with_values,
                                std::string* age = nullptr) {
  std::string file;
  for (bool more = true; more && file.size() <= kBackupBytesMax;) {
    const absl::StatusOr<LocalReply> part = RequireOk(client.Call(
        BackupRequest{static_cast<uint32_t>(file.size()), with_values},
        options.timeout));
    if (!part.ok()) return part.status();
    if (age != nullptr) *age += part->answer.text;
    file += part->backup;
    more = part->answer.more;
  }
  absl::StatusOr<Backup> backup = DecodeBackup(agent.cluster_name, file);
  if (backup.ok()) return backup;
  return absl::UnavailableError(
      absl::StrCat("the agent's backup ", backup.status().message()));
}

}  // namespace

absl::StatusOr<TakenBackup> ReadBackup(const ClientOptions& options,
                                       const AgentStatus& agent,
                                       bool with_values) {
  const auto connect = [&options] {
    return ConnectToAgent(options, WaitDeadline::After(options.timeout));
  };
  auto client = connect();
  if (!client.ok()) return absl::UnavailableError(client.status().message());
  // Before the token, so that it is above those that have written the values.
  absl::StatusOr<KeptValues> values =
      absl::UnavailableError("the quorum is lost");
  VotingRecord position;
  if (!with_values) {
    values = KeptValues();
  } else if (agent.outage.kind != Outage::Kind::kMajorityLost) {
    const auto index = ReadLeaderPosition(**client, options.timeout);
    // After a denial the list is denied too, and names the rule that suffices.
    values = absl::IsUnavailable(index.status())
                 ? index.status()
                 : ReadStayingValues(**client, options);
    if (values.ok() && !index.ok()) values = index.status();
    position = {
        .last_term = agent.role == MemberRole::kMember ? Term() : agent.term,
        .configured_at = index.value_or(LogIndex())};
  }
  if (absl::IsUnavailable(values.status())) {
    client = connect();  // replies may still arrive on the first connection
    if (!client.ok()) return absl::UnavailableError(client.status().message());
    std::string age;
    absl::StatusOr<Backup> own =
        Download(**client, options, agent, /*with_values=*/true, &age);
    if (!age.empty()) {
      Complain(absl::StrCat(
          "no leader answers, so the backup has this agent's own values: ",
          age));
    }
    if (own.ok()) return TakenBackup{*std::move(own)};
    values = own.status();
  }
  if (absl::IsInvalidArgument(values.status())) {
    return absl::InvalidArgumentError(
        absl::StrCat(values.status().message(),
                     "; a backup needs the right to read all keys, unless it "
                     "is saved with --tokens-only"));
  }
  if (!values.ok()) return values.status();
  absl::StatusOr<Backup> backup =
      Download(**client, options, agent, /*with_values=*/false);
  if (!backup.ok()) return backup.status();
  const ClusterId cluster = backup->memory.cluster;
  if (cluster.IsNone() ||
      (!agent.cluster.IsNone() && cluster != agent.cluster)) {
    return absl::UnavailableError(
        "the agent left its cluster during the backup; try again");
  }
  backup->values = *std::move(values);
  backup->memory.votes = position;
  return TakenBackup{.backup = *std::move(backup), .is_current = true};
}

absl::StatusOr<KeptValues> ReadOwnValues(LocalClient& client,
                                         const ClientOptions& options,
                                         const AgentStatus& agent) {
  absl::StatusOr<Backup> own =
      Download(client, options, agent, /*with_values=*/true);
  if (!own.ok()) return own.status();
  return std::move(own->values);
}

}  // namespace cachalot::tools
