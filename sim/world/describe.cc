#include "sim/world/describe.h"

#include <sstream>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "engine/base/overloaded.h"
#include "engine/types/command.h"
#include "engine/types/demand.h"
#include "engine/wire/codec.h"
#include "engine/wire/parcel.h"

namespace cachalot::sim {
namespace {

template <typename T>
std::string Text(const T& value) {
  std::ostringstream out;
  out << value;
  return out.str();
}

std::string Facts(const std::vector<MemberFact>& facts) {
  if (facts.empty()) return "";
  return absl::StrCat(
      " {",
      absl::StrJoin(facts, " ",
                    [](std::string* out, const MemberFact& fact) {
                      absl::StrAppend(out, fact.name, ":",
                                      MemberStateName(fact.state), "@",
                                      fact.incarnation);
                    }),
      "}");
}

std::string Position(LogIndex index, Term term) {
  return absl::StrCat(index.value(), "/", term.value());
}

std::string CommandName(const LockCommand& command) {
  return std::visit(
      Overloaded{
          [](const OpenSession&) -> std::string { return "open"; },
          [](const KeepAlive&) -> std::string { return "keep-alive"; },
          [](const CloseSession&) -> std::string { return "close"; },
          [](const Acquire& c) { return absl::StrCat("acquire ", c.key); },
          [](const Renew& c) { return absl::StrCat("renew ", c.key); },
          [](const Release& c) { return absl::StrCat("release ", c.key); },
          [](const Withdraw& c) { return absl::StrCat("withdraw ", c.key); },
          [](const Expire&) -> std::string { return "expire"; },
          [](const BeginTerm&) -> std::string { return "begin term"; },
          [](const WelcomeCluster& c) {
            return absl::StrCat("welcome another cluster with ", c.number);
          },
          [](const RestoreValues& c) {
            return absl::StrCat("restore ", c.values.size(), " values from ",
                                c.first, " of ", c.total);
          },
          [](const EndCluster& c) {
            return absl::StrCat("end for cluster ", c.successor.ToShortString(),
                                " with ", c.number);
          },
          [](const Revoke& c) { return absl::StrCat("revoke ", c.key); },
          [](const SetValue& c) { return absl::StrCat("set ", c.key); },
      },
      command);
}

std::string ReplyText(const Reply& reply) {
  const char* const kind = ReplyKindName(reply.kind);
  switch (reply.kind) {
    case Reply::Kind::kOpened:
    case Reply::Kind::kKept:
    case Reply::Kind::kClosed:
    case Reply::Kind::kSessionGone:
    case Reply::Kind::kQuarantined:
      return kind;
    case Reply::Kind::kAnswered:
      return absl::StrCat("#", reply.sequence.value(), " ",
                          OutcomeName(reply.outcome));
    case Reply::Kind::kQueued:
      return absl::StrCat("#", reply.sequence.value(), " ", kind);
    case Reply::Kind::kRevoked:
    case Reply::Kind::kMustRelease:
    case Reply::Kind::kWanted:
      return absl::StrCat(kind, " ", reply.key);
  }
  return kind;
}

std::string Describe(const Ping& m) {
  return absl::StrCat("Ping ", m.probe, Facts(m.facts));
}
std::string Describe(const PingRequest& m) {
  return absl::StrCat("PingRequest ", m.probe, Facts(m.facts));
}
std::string Describe(const Ack& m) {
  return absl::StrCat("Ack ", m.probe, Facts(m.facts));
}
std::string Describe(const Nack& m) {
  return absl::StrCat("Nack ", m.probe, Facts(m.facts));
}
std::string Describe(const Gossip& m) {
  return absl::StrCat("Gossip", Facts(m.facts));
}
std::string Describe(const PushPull& m) {
  return absl::StrCat("PushPull", m.is_join ? " join" : "",
                      m.is_reply ? " reply" : "", Facts(m.members));
}
std::string Describe(const VoteRequest& m) {
  return absl::StrCat(m.is_pre_vote ? "PreVoteRequest" : "VoteRequest",
                      " term ", m.term.value(), ", log ends at ",
                      Position(m.last_index, m.last_term),
                      m.is_transfer ? ", by transfer" : "");
}
std::string Describe(const VoteReply& m) {
  return absl::StrCat(m.is_pre_vote ? "PreVoteReply" : "VoteReply", " term ",
                      m.term.value(), m.granted ? " granted" : " refused");
}
std::string Describe(const Append& m) {
  return absl::StrCat("Append term ", m.term.value(), " after ",
                      Position(m.previous_index, m.previous_term), " +",
                      m.entries.size(), ", commit ", m.commit.value());
}
std::string Describe(const AppendReply& m) {
  return absl::StrCat("AppendReply term ", m.term.value(),
                      m.accepted ? " accepted " : " rejected, try ",
                      m.index.value());
}
std::string Describe(const SnapshotChunk& m) {
  return absl::StrCat("SnapshotChunk term ", m.term.value(), " of ",
                      Position(m.index, m.index_term), ", bytes ", m.offset,
                      "+", m.bytes.size(), " of ", m.total);
}
std::string Describe(const SnapshotReply& m) {
  return absl::StrCat("SnapshotReply term ", m.term.value(), " of ",
                      m.index.value(), ", ", m.received, " bytes");
}
std::string Describe(const TimeoutNow& m) {
  return absl::StrCat("TimeoutNow term ", m.term.value());
}
std::string Describe(const LeaveIntent&) { return "LeaveIntent"; }
std::string Describe(const LeaveReply& m) {
  if (m.challenge != 0) return "LeaveReply challenge";
  return absl::StrCat("LeaveReply term ", m.term.value());
}
std::string Describe(const Forward& m) {
  return absl::StrCat(
      "Forward",
      m.reads.empty() ? "" : absl::StrCat(" +", m.reads.size(), " reads"), " {",
      absl::StrJoin(m.commands, ", ",
                    [](std::string* out, const LockCommand& c) {
                      absl::StrAppend(out, CommandName(c));
                    }),
      "}");
}
std::string Describe(const Replies& m) {
  return absl::StrCat(
      "Replies",
      m.reads.empty() ? "" : absl::StrCat(" +", m.reads.size(), " reads"), " {",
      absl::StrJoin(m.replies, ", ",
                    [](std::string* out, const Reply& reply) {
                      absl::StrAppend(out, ReplyText(reply));
                    }),
      "}");
}
std::string Describe(const Redirect& m) {
  return absl::StrCat("Redirect term ", m.term.value(), " to ",
                      m.leader.IsNone() ? "nobody" : m.leader.ToShortString(),
                      m.busy ? ", busy" : "", m.was_kicked ? ", kicked" : "");
}
std::string Describe(const BirthInvitation& m) {
  return absl::StrCat("BirthInvitation ", m.attempt, " to ",
                      m.cluster.ToShortString(), ", ", m.voters.size(),
                      " founders");
}
std::string Describe(const BirthAcceptance& m) {
  return absl::StrCat("BirthAcceptance of ", m.cluster.ToShortString());
}
std::string Describe(const ClusterMet& m) {
  return absl::StrCat("ClusterMet ", m.cluster.ToShortString());
}
std::string Describe(const MergeQuestion& m) {
  return absl::StrCat("MergeQuestion of ", m.guest.ToShortString(), " to ",
                      m.host.ToShortString(), ", ", m.voters, " voters");
}
std::string Describe(const MergeAnswer& m) {
  return absl::StrCat("MergeAnswer of ", m.host.ToShortString(), " to ",
                      m.guest.ToShortString(), ", welcome ", m.welcome);
}
std::string Describe(const ClusterEnded& m) {
  return absl::StrCat("ClusterEnded for ", m.successor.ToShortString());
}

std::string DescribeRequest(const AcquireRequest& r) {
  std::string text =
      absl::StrCat(r.wait <= absl::ZeroDuration() ? "try " : "lock ", r.key,
                   " for ", absl::FormatDuration(r.ttl));
  if (!r.demand.IsPlain()) absl::StrAppend(&text, ", ", Describe(r.demand));
  for (const KeyDemand& other : r.also) {
    absl::StrAppend(&text, ", also ", other.key);
  }
  if (r.delay > absl::ZeroDuration()) {
    absl::StrAppend(&text, ", delay ", absl::FormatDuration(r.delay));
  }
  if (r.is_cached) absl::StrAppend(&text, ", cached");
  if (r.portable.is_set()) {
    absl::StrAppend(&text, ", holder ", r.portable.holder);
    if (r.portable.resumes.IsNone()) {
      absl::StrAppend(&text, ", attempt ", r.portable.attempt);
    } else {
      absl::StrAppend(&text, ", resumes ", r.portable.resumes.ToString());
    }
  }
  if (r.wait > absl::ZeroDuration()) {
    absl::StrAppend(&text, ", waits ", absl::FormatDuration(r.wait));
  }
  return text;
}
std::string DescribeRequest(const RenewRequest& r) {
  return absl::StrCat("renew ", r.key, " ", r.token.ToString(), " for ",
                      absl::FormatDuration(r.ttl));
}
std::string DescribeRequest(const ReleaseRequest& r) {
  return absl::StrCat("release ", r.key, " ", r.token.ToString(),
                      r.heir.empty() ? "" : " to ", r.heir,
                      r.holder == 0 ? "" : absl::StrCat(", holder ", r.holder));
}
std::string DescribeRequest(const SetValueRequest& r) {
  return absl::StrCat("set ", r.key, " ", r.token.ToString(), " to \"", r.value,
                      "\"", r.stays ? ", stays" : "");
}
std::string DescribeRequest(const GetRequest& r) {
  return absl::StrCat("get ", r.key);
}
std::string DescribeRequest(const WatchRequest& r) {
  return absl::StrCat("watch ", r.key, r.is_prefix ? "*" : "");
}
std::string DescribeRequest(const ListLocksRequest&) { return "locks"; }
std::string DescribeRequest(const ListMembersRequest&) { return "members"; }
std::string DescribeRequest(const RevokeRequest& r) {
  return absl::StrCat(
      "revoke ", r.key,
      r.token.IsNone() ? "" : absl::StrCat(" ", r.token.ToString()), " (",
      r.reason, ")");
}
std::string DescribeRequest(const ListWaitersRequest& r) {
  return absl::StrCat("waiters of ", r.key);
}
std::string DescribeRequest(const TransferLeaderRequest& r) {
  return absl::StrCat("transfer the leadership",
                      r.to.IsNone() ? "" : " to " + r.to.ToShortString());
}
std::string DescribeRequest(const RaiseTokensRequest& r) {
  return absl::StrCat("raise the tokens above ", r.floor.ToString());
}

std::string DescribeRequest(const FinalizeUpgradeRequest&) {
  return "finalize the upgrade";
}

std::string DescribeRequest(const EndQuarantineRequest&) {
  return "end the quarantine";
}

std::string DescribeRequest(const RollCallRequest&) { return "roll call"; }

std::string DescribeRequest(const KickRequest& r) {
  return absl::StrCat("kick ", r.member.ToShortString());
}

}  // namespace

std::string Describer::Describe(const Message& message) {
  return std::visit([](const auto& m) { return sim::Describe(m); }, message);
}

std::string Describer::Describe(const Request& request) {
  return std::visit([](const auto& r) { return DescribeRequest(r); }, request);
}

std::string Describer::Describe(const Answer& answer) {
  std::string text = OutcomeName(answer.outcome);
  if (answer.holder.has_value()) {
    absl::StrAppend(&text, " by ", answer.holder->holder_name);
  }
  if (!answer.token.IsNone()) {
    absl::StrAppend(&text, ", token ", answer.token.ToString());
  }
  for (const LockInfo& lock : answer.locks) {
    absl::StrAppend(&text, "; ", lock.key, " held by ",
                    lock.token.IsNone() ? "nobody" : lock.holder_name);
  }
  for (const std::string& value : answer.values) {
    absl::StrAppend(&text, ", value \"", value, "\"");
  }
  if (answer.news.missed) absl::StrAppend(&text, "; missed events");
  for (const LockEvent& event : answer.news.events) {
    absl::StrAppend(&text, "; ", event.key, " ", LockEventName(event.kind), " ",
                    event.member);
  }
  for (const WaiterInfo& waiter : answer.waiters) {
    absl::StrAppend(&text, "; ", waiter.name, " waits");
  }
  for (const MemberInfo& member : answer.members) {
    absl::StrAppend(&text, "; ", member.name, " ",
                    MemberStateName(member.state), " ",
                    MemberRoleName(member.role));
  }
  if (!answer.text.empty()) absl::StrAppend(&text, " (", answer.text, ")");
  return text;
}

std::string Describer::Bytes(const std::string& bytes) const {
  if (const std::optional<Parcel> parcel = DecodeParcel(bytes)) {
    return absl::StrCat("parcel of ", Bytes(std::string(parcel->message)));
  }
  const absl::StatusOr<Envelope> envelope = Decode(bytes);
  if (!envelope.ok()) return absl::StrCat(bytes.size(), " bytes of noise");
  return Describe(envelope->message);
}

std::string Describer::Describe(const Event& event) const {
  return std::visit(
      Overloaded{
          [](const TimeAdvanced&) -> std::string { return ""; },
          [](const TurnEnded&) -> std::string { return ""; },
          [this](const DatagramReceived& e) {
            return absl::StrCat("from ", names_(e.from), ": ", Bytes(e.bytes));
          },
          [this](const FrameReceived& e) {
            return absl::StrCat("from ", names_(e.from), ": ", Bytes(e.bytes));
          },
          [this](const LinkChanged& e) {
            return absl::StrCat("stream to ", names_(e.peer),
                                e.up           ? " is up"
                                : e.is_refused ? " was refused"
                                               : " broke");
          },
          [](const SeedsResolved& e) {
            return absl::StrCat(e.seeds.size(), " seeds resolved");
          },
          [](const StateSaved& e) {
            return absl::StrCat("saved ", e.save.value());
          },
          [](const RequestSubmitted& e) {
            return absl::StrCat("is asked: ", Describe(e.body), " (#",
                                e.request.value(), ")");
          },
          [](const RequestWithdrawn& e) {
            return absl::StrCat("#", e.request.value(), " is withdrawn");
          },
          [](const LeaveRequested& e) -> std::string {
            if (e.is_forced) return "is forced to leave";
            return e.comes_back ? "is asked to pause" : "is asked to leave";
          },
          [](const WallClockRead&) -> std::string { return ""; },
          [](const DiskChecked& e) -> std::string {
            return e.has_problem ? "finds a problem with its disk"
                                 : "finds that its disk works again";
          },
          [](const DissolutionOrdered&) -> std::string {
            return "is told to dissolve its cluster";
          },
          [](const InitOrdered&) -> std::string {
            return "is told that this is the first start";
          },
          [](const RecoveryOrdered&) -> std::string {
            return "is told that its cluster is lost";
          },
      },
      event);
}

std::string Describer::Describe(const Action& action) const {
  return std::visit(
      Overloaded{
          [this](const SendDatagram& a) {
            return absl::StrCat("to ", names_(a.to), ": ", Bytes(a.bytes));
          },
          [this](const SendFrame& a) {
            return absl::StrCat("to ", names_(a.to), ": ", Bytes(a.bytes));
          },
          [this](const AnswerFrame& a) {
            return absl::StrCat("to ", names_(a.to), ": ", Bytes(a.bytes));
          },
          [](const SaveState& a) {
            return absl::StrCat(
                "save ", a.save.value(), ":",
                a.change.identity.has_value() ? " identity" : "",
                a.change.parts.empty()
                    ? ""
                    : absl::StrCat(" chunks to ", a.change.parts.back().end()),
                a.change.snapshot.has_value()
                    ? absl::StrCat(" snapshot ",
                                   a.change.snapshot->index.value())
                    : "",
                a.change.entries.empty()
                    ? ""
                    : absl::StrCat(" entries ", a.change.first.value(), "+",
                                   a.change.entries.size()),
                a.change.term.has_value()
                    ? absl::StrCat(" term ", a.change.term->value())
                    : "");
          },
          [](const AnswerRequest& a) {
            return absl::StrCat("answer to #", a.request.value(), ": ",
                                Describe(a.answer));
          },
          [](const NotifyHolder& a) {
            return absl::StrCat(
                "belief in ", a.key, " (#", a.request.value(),
                "): ", BeliefName(a.belief), a.is_wanted ? ", wanted" : "",
                a.belief == Belief::kLost
                    ? absl::StrCat(", ", LossReasonName(a.reason))
                    : "",
                a.text.empty() ? "" : absl::StrCat(" (", a.text, ")"));
          },
          [](const AnnounceStanding& a) {
            return absl::StrCat(
                "standing: ", a.joined ? "joined" : "no cluster",
                a.has_leader ? ", has a leader" : "",
                a.has_session ? ", has a session" : "",
                a.was_kicked ? ", was kicked" : "");
          },
          [](const LeaveRefused& a) {
            return absl::StrCat("stays: ", a.reason);
          },
          [](const LeaveCompleted&) -> std::string { return "has left"; },
          [](const AnnounceSession& a) {
            return absl::StrCat("session ", a.session.number,
                                ": believed in until ",
                                a.belief_end.nanoseconds(), "ns");
          },
      },
      action);
}

}  // namespace cachalot::sim
