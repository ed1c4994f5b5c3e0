#include "io/net/peer_watch.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/overloaded.h"
#include "engine/types/member.h"
#include "io/os/escape.h"
#include "io/telemetry/diagnosis_text.h"
#include "io/telemetry/log_event.h"

namespace cachalot {
namespace {

constexpr absl::Duration PeerCheckInterval() { return absl::Seconds(1); }
constexpr absl::Duration WriteInterval() { return absl::Minutes(1); }
// Strangers can cause some of them.
constexpr size_t kPeerProblemsMax = 8;

}  // namespace

void PeerWatch::Observe(const Observation& observation) {
  const FastInstant now = now_->fast;
  std::visit(
      Overloaded{
          [&](const MemberHeard& what) { reachability_.Note(now, what); },
          [&](const ProbeStarted& what) { reachability_.Note(now, what); },
          [&](const ProbeAnswered& what) { reachability_.Note(now, what); },
          [&](const SelfAccused& what) { reachability_.Note(now, what); },
          [&](const AddressRefused& what) { reachability_.Note(now, what); },
          [](const auto&) {}},
      observation);
  if (next_ != nullptr) next_->Observe(observation);
}

void PeerWatch::Look() {
  const FastInstant now = now_->fast;
  if (now < next_look_) return;
  next_look_ = now + PeerCheckInterval();
  reachability_.Forget(now);
  for (auto it = written_.begin(); it != written_.end();) {
    it = now - it->second >= WriteInterval() ? written_.erase(it)
                                             : std::next(it);
  }
  if (log_ == nullptr) return;
  for (const Problem& problem : FindProblems()) {
    if (written_.try_emplace(problem.key, now).second) Write(problem);
  }
  if (now < next_diagnosis_) return;
  for (const std::string& problem :
       DescribeDiagnosis(node_->Diagnose(), node_->FindOutage())) {
    next_diagnosis_ = now + WriteInterval();
    LogTo(log_, LogEvent::kServiceDegraded, [&] {
      return LogText{Escape(problem), {{"reason", problem}}};
    });
  }
}

void PeerWatch::Write(const Problem& problem) {
  if (problem.member.IsNone()) {
    LogTo(log_, LogEvent::kAddressDoubtful, [&] {
      return LogText{Escape(problem.text), {{"reason", problem.text}}};
    });
    return;
  }
  peers_log_.Write(now_->fast, LogEvent::kPeerUnreachable, problem.key, [&] {
    return LogText{Escape(problem.text),
                   {{"member", problem.name},
                    {"member_id", problem.member.ToString()},
                    {"source", problem.source.ToString()},
                    {"reason", problem.reason}}};
  });
}

std::vector<std::string> PeerWatch::Problems() const {
  std::vector<std::string> texts;
  const std::vector<Problem> problems = FindProblems();
  for (const Problem& problem : problems) {
    if (texts.size() == kPeerProblemsMax) {
      texts.push_back(absl::StrCat(problems.size() - kPeerProblemsMax,
                                   " more members cannot be reached"));
      break;
    }
    texts.push_back(problem.text);
  }
  return texts;
}

std::vector<PeerWatch::Problem> PeerWatch::FindProblems() const {
  const FastInstant now = now_->fast;
  std::vector<Problem> problems;
  if (std::optional<Problem> own = FindOwnLoopback()) {
    problems.push_back(*std::move(own));
  } else if (const auto unreached = reachability_.FindUnreached(now)) {
    problems.push_back(Describe(*unreached));
  } else if (const auto streamless = reachability_.FindStreamless(now);
             streamless.has_value() && node_->leader().IsNone()) {
    problems.push_back(Describe(*streamless));
  }
  for (const auto& peer : reachability_.FindUnreachable(now)) {
    problems.push_back(Describe(peer));
  }
  for (const AddressRefused& refused : reachability_.FindRefused(now)) {
    problems.push_back(Describe(refused));
  }
  return problems;
}

PeerWatch::Problem PeerWatch::Describe(
    const Reachability::Unreachable& peer) const {
  Problem problem = {.key = peer.address,
                     .member = peer.member,
                     .name = node_->membership().NameOf(peer.member),
                     .source = peer.source,
                     .reason = peer.reason};
  problem.text =
      absl::StrCat(problem.name, " (", peer.member.ToShortString(), " at ",
                   peer.address.ToString(),
                   ") is heard but cannot be reached: ", peer.reason);
  return problem;
}

PeerWatch::Problem PeerWatch::Describe(const AddressRefused& refused) const {
  const Address there = {.ip = refused.source.ip, .port = refused.address.port};
  Problem problem = {
      .key = there,
      .member = refused.id,
      .name = refused.name.empty() ? refused.id.ToShortString() : refused.name,
      .source = refused.source};
  const std::string address =
      absl::StrCat(refused.address.ToString(), refused.address.IsWildcard()
                                                   ? ", a wildcard address"
                                                   : ", a loopback address");
  const std::string source = refused.source.HostToString();
  problem.reason =
      refused.reported_by == refused.id
          ? absl::StrCat("it advertises ", address, ", but sends from ", source)
          : absl::StrCat(node_->membership().NameOf(refused.reported_by),
                         ", which sends from ", source,
                         ", reports that it is at ", address);
  absl::StrAppend(&problem.reason, ": start it with --advertise ",
                  there.ToString());
  problem.text =
      absl::StrCat(problem.name,
                   refused.name.empty()
                       ? ""
                       : absl::StrCat(" (", refused.id.ToShortString(), ")"),
                   " is refused: ", problem.reason);
  return problem;
}

PeerWatch::Problem PeerWatch::Describe(
    const Reachability::Unreached& unreached) const {
  return Problem{.text = absl::StrCat(
                     "other members declared this member failed ",
                     unreached.times, " times within a minute, most recently ",
                     node_->membership().NameOf(unreached.by),
                     ": can they reach it at ",
                     node_->options().address.ToString(),
                     "? Check --advertise, NAT and firewalls")};
}

PeerWatch::Problem PeerWatch::Describe(
    const Reachability::Streamless& streamless) const {
  return Problem{
      .text = absl::StrCat(
          "no leader has contacted this member, and no peer has opened a "
          "stream to "
          "it, although ",
          node_->membership().NameOf(streamless.heard), " was heard for ",
          absl::FormatDuration(absl::Trunc(streamless.time, absl::Seconds(1))),
          ": can other members connect to ",
          node_->options().address.ToString(),
          "? Check --advertise, NAT and firewalls")};
}

std::optional<PeerWatch::Problem> PeerWatch::FindOwnLoopback() const {
  const Address& own = node_->options().address;
  if (!own.IsLoopback()) return std::nullopt;
  for (const auto& [id, fact] : node_->membership().others()) {
    if (fact.state > MemberState::kSuspect) continue;
    if (node_->IsOfThisMachine(fact.address)) continue;
    return Problem{
        .text = absl::StrCat("this member advertises ", own.ToString(),
                             ", where ", node_->membership().NameOf(id),
                             " on another machine (", fact.address.ToString(),
                             ") cannot reach it: set --advertise to the "
                             "address by which others reach this machine")};
  }
  return std::nullopt;
}

}  // namespace cachalot
