#include "tools/cli/commands/init_command.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "io/os/wait_deadline.h"
#include "tools/base/interrupt.h"
#include "tools/base/json_text.h"
#include "tools/base/output.h"

namespace cachalot::tools {
namespace {

constexpr absl::Duration kInitPoll = absl::Milliseconds(100);
// A member that is about to join its cluster refuses for a moment.
constexpr absl::Duration kRefusalGrace = absl::Seconds(5);
// Founders that start together are missing for a moment.
constexpr absl::Duration kQuietInitWait = absl::Seconds(2);

// A service manager returns before the agent listens.
absl::StatusOr<std::unique_ptr<LocalClient>> AwaitStartingAgent(
    const ClientOptions& options, const WaitDeadline& end) {
  auto client = ConnectToAgent(options, end);
  while (absl::IsUnavailable(client.status()) && end.left() > 2 * kInitPoll &&
         Pause(kInitPoll)) {
    client = ConnectToAgent(options, end);
  }
  return client;
}

// Repeats the order until its answer is final, or the time is up.
Answer AwaitCluster(const ClientOptions& options, LocalClient& client,
                    const WaitDeadline& end) {
  const WaitDeadline grace = WaitDeadline::After(kRefusalGrace);
  const WaitDeadline quiet = WaitDeadline::After(kQuietInitWait);
  std::string told;
  while (true) {
    absl::StatusOr<LocalReply> reply =
        client.Call(InitRequest(), options.timeout);
    if (!reply.ok()) return NoAnswer(reply.status());
    Answer answer = std::move(reply->answer);
    const bool lacks_founders = answer.outcome == Outcome::kUnavailable;
    const bool may_change =
        answer.more || lacks_founders ||
        (answer.outcome == Outcome::kRefused && !grace.has_passed());
    if (!may_change) return answer;
    if (end.has_passed() || !Pause(std::min(kInitPoll, end.left()))) {
      if (lacks_founders)
        answer.text += ". The order stands while this agent runs";
      return answer;
    }
    if (lacks_founders && !options.json && quiet.has_passed() &&
        std::exchange(told, answer.text) != answer.text) {
      Complain(absl::StrCat("waiting: ", answer.text));
    }
  }
}

}  // namespace

ExitCode Init(const ClientOptions& options) {
  const std::string doing = "cannot initialize the cluster";
  const WaitDeadline end = WaitDeadline::After(options.timeout);
  const auto client = AwaitStartingAgent(options, end);
  if (!client.ok()) return Refuse(options, doing, NoAnswer(client.status()));
  const absl::StatusOr<LocalReply> before =
      (*client)->Call(StatusRequest(), options.timeout);
  if (!before.ok()) return Refuse(options, doing, NoAnswer(before.status()));
  if (before->answer.outcome != Outcome::kOk)
    return Refuse(options, doing, before->answer);
  const AgentStatus status = before->status.value_or(AgentStatus());
  const Answer answer = AwaitCluster(options, **client, end);
  if (answer.outcome != Outcome::kOk) return Refuse(options, doing, answer);
  const bool existed = !status.cluster.IsNone();
  if (options.json) {
    Json body = {{"outcome", OutcomeName(Outcome::kOk)}, {"existed", existed}};
    AddText(body, "text", answer.text);
    return Finish(WriteJson(body));
  }
  return Finish(WriteOutput(absl::StrCat(
      answer.text, existed ? "; nothing has been changed\n" : "\n")));
}

}  // namespace cachalot::tools
