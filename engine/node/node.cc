#include "engine/node/node.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/container/inlined_vector.h"
#include "absl/types/span.h"
#include "engine/base/check.h"
#include "engine/core/replica.h"
#include "engine/lifecycle/stored_log.h"

// The step, and what the parts tell each other in it.

namespace cachalot {
namespace {

// A step this long after the deadline, or longer, means that the process was
// stopped or starved, and that messages may be waiting which would have kept
// timers from firing.
constexpr absl::Duration StallMin() { return absl::Milliseconds(100); }
// A late step within this time after a stall is not another stall: the node is
// merely slow, and has read by now the messages that were waiting. With the
// default options this is longer than consensus and membership put off their
// timers after a stall.
constexpr absl::Duration StallMemory() { return absl::Seconds(2); }

// Whether the event can leave a node in its SteadyState. Of a frame, the
// message decides.
bool MayBeRoutine(const Event& event) {
  return std::holds_alternative<FrameReceived>(event) ||
         std::holds_alternative<RequestSubmitted>(event) ||
         std::holds_alternative<StateSaved>(event) ||
         std::holds_alternative<TurnEnded>(event);
}

// A holder is told that its lock is lost before another caller of this process
// may be told that it has the lock. Notices about a grant of this step come
// after the grant. The notices about one grant keep their order.
void TellCallers(absl::Span<AnswerRequest> answers,
                 absl::Span<NotifyHolder> notices, Actions& actions) {
  actions.reserve(actions.size() + answers.size() + notices.size());
  if (notices.empty() || answers.empty()) {  // the usual cases, for speed
    for (NotifyHolder& it : notices) actions.emplace_back(std::move(it));
    for (AnswerRequest& it : answers) actions.emplace_back(std::move(it));
    return;
  }
  absl::InlinedVector<RequestId, 16> granted;
  for (const AnswerRequest& answer : answers) {
    if (!answer.answer.token.IsNone()) granted.push_back(answer.request);
  }
  std::sort(granted.begin(), granted.end());
  const auto comes_first = [&granted](const NotifyHolder& notice) {
    return !std::binary_search(granted.begin(), granted.end(), notice.request);
  };
  std::vector<NotifyHolder> later;
  for (NotifyHolder& notice : notices) {
    if (comes_first(notice)) {
      actions.push_back(std::move(notice));
    } else {
      later.push_back(std::move(notice));
    }
  }
  std::move(answers.begin(), answers.end(), std::back_inserter(actions));
  std::move(later.begin(), later.end(), std::back_inserter(actions));
}

}  // namespace

// --- Creation ---------------------------------------------------------------

Node::Node(const Node& other) = default;
Node& Node::operator=(const Node& other) { return *this = Node(other); }
Node::Node(Node&& other) noexcept = default;
Node& Node::operator=(Node&& other) noexcept = default;
Node::~Node() = default;

NodeId Node::DrawId(const NodeOptions& options, Random& random) {
  NodeId id = {.high = random.Next(), .low = random.Next() | 1};
  if (options.id_mark != 0) id.low = options.id_mark;
  return id;
}

absl::StatusOr<Node> Node::Create(NodeOptions options, const Now& now,
                                  std::optional<SavedState> saved,
                                  Boxed<Backup> restore) {
  // The values are saved first, so the memory may be missing.
  if (restore != nullptr && options.memory.has_value() &&
      options.memory->cluster.IsNone() && !saved.has_value()) {
    const uint64_t starts = options.memory->starts;
    options.memory = restore->memory;
    options.memory->starts = starts;
  }
  if (absl::Status status = cachalot::Validate(options); !status.ok()) {
    return status;
  }
  // Nor the id whose votes others take for ended (engine/birth/README.md, B8).
  const bool has_given_up = saved.has_value() && options.memory.has_value() &&
                            options.memory->HasGivenUp(saved->identity.node);
  if (!saved.has_value() || saved->identity.cluster.IsNone() || has_given_up) {
    Random random(options.seed, "identity");
    Identity identity{.node = DrawId(options, random)};
    Node node(std::move(options), now, identity);
    node.restore_ = ValueRestore(std::move(restore));
    // An administrator says that the cluster is lost: by the option, or by
    // restoring a backup, which has no votes.
    Memory& memory = node.metadata_.mutable_memory();
    if (node.core_.options.force_bootstrap ||
        (memory.is_lost && memory.votes.ids.empty())) {
      memory.is_lost = true;
      if (node.core_.options.force_bootstrap) memory.DeclareLost();
      node.metadata_.AssumeUnknownGrants(node.core_);
    }
    node.bootstrap_.BeginToSeek(
        node.core_, node.metadata_,
        node.bootstrap_.ListeningTime(node.core_, node.metadata_));
    node.deadline_ = node.FindDeadline();
    return node;
  }
  absl::StatusOr<LockTable> table = OpenStoredLog(*saved, options.features);
  if (!table.ok()) return table.status();
  const absl::Status marked =
      CheckIdMark(saved->identity.node, options.id_mark);
  if (!marked.ok()) return marked;
  Node node(std::move(options), now, saved->identity);
  node.restore_ = ValueRestore(std::move(restore));
  node.Restore(*saved, *std::move(table));
  return node;
}

void Node::Restore(const SavedState& saved, LockTable table) {
  core_.replica = Replica(core_.options, std::move(table));
  core_.consensus.Restore(core_.now.slow, saved);
  RestoreWitness(saved);
  return_check_.NoteRestart();
  bootstrap_.ComeBackToCluster(core_, metadata_, monitor_);
  metadata_.NoteIdentitySaved();
  metadata_.RaiseTokens(saved.identity.token_base);
  // The other voters may still listen where they did.
  for (const Voter& voter : core_.consensus.configuration().voters) {
    if (voter.id != core_.id() && !voter.address.IsNone() &&
        !absl::c_linear_search(core_.options.seeds, voter.address)) {
      core_.options.seeds.push_back(voter.address);
    }
  }
  core_.membership.SetSeeds(core_.now.slow, core_.options.seeds);
  // A number that no earlier process of this node has used. Without a memory
  // only the wall clock can tell.
  core_.client.NumberFrom(core_.options.memory.has_value()
                              ? metadata_.memory().starts << 20
                              : core_.options.token_base >> 10);
  metadata_.JoinSession(core_);
  deadline_ = FindDeadline();
}

// Without a memory nobody counts the starts.
void Node::RestoreWitness(const SavedState& saved) {
  if (!core_.options.memory.has_value()) return;
  const uint64_t process = Witness::ProcessNumber(
      metadata_.memory().starts, Random(core_.options.seed, "process").Next());
  witness_ = Witness(process, core_.consensus.promised(), saved.witnessed);
  clones_ = CloneGuard(memory().peers);
  const Configuration& configuration = core_.consensus.configuration();
  std::vector<Voter> others;
  absl::c_set_union(configuration.voters, configuration.outgoing,
                    std::back_inserter(others));
  std::erase_if(others,
                [this](const Voter& voter) { return voter.id == core_.id(); });
  witness_.Await(std::move(others));
}

Node::Node(NodeOptions options, const Now& now, Identity identity)
    : core_(std::move(options), now, identity),
      duties_(now.slow),
      monitor_(core_.options.consensus),
      router_(now.slow),
      sender_(core_.options),
      admission_(core_.options, now.slow),
      metadata_(core_),
      departure_(now.slow),
      bootstrap_(now.slow),
      recovery_(core_),
      stall_remembered_until_(now.slow) {
  if (!core_.options.memory.has_value()) return;
  metadata_.AddRememberedSeeds(core_);
  core_.membership.SetSeeds(now.slow, core_.options.seeds);
}

// --- The step ---------------------------------------------------------------

Actions Node::Step(const Now& now, const Event& event, Actions spare) {
  CHECK(core_.now.slow <= now.slow) << "the slow clock went backwards";
  CHECK(core_.now.fast <= now.fast) << "the fast clock went backwards";
  if (core_.phase == Phase::kLeft) return StepAfterLeaving(now, event);
  spare.clear();
  const bool is_due = deadline_.IsDue(now);
  // Most turns end with nothing to send.
  if (std::holds_alternative<TurnEnded>(event) && !is_due && is_settled_ &&
      flush_by_ == SlowInstant::Never() &&
      core_.turn.next == SlowInstant::Never()) {
    core_.now = now;
    EndTurn();
    return spare;
  }
  actions_ = std::move(spare);
  is_settled_ = false;
  if (is_due || !MayBeRoutine(event)) steady_.End();
  // A request concerns the client alone, and the end of the turn follows.
  const bool is_only_request =
      std::holds_alternative<RequestSubmitted>(event) && !is_due;
  FireTimers(now);                                       // 1. time
  std::visit([&](const auto& e) { Handle(e); }, event);  // 2. news
  const bool asks_for_read = !core_.client.output().reads.empty();
  is_only_request ? DrainClient() : SettleRequests();  // 3. effects
  sender_.Emit(core_, witness_, actions_);             // 4. orders
  ScheduleFlush();
  if (std::holds_alternative<TurnEnded>(event)) EndTurn();
  if (is_only_request && !asks_for_read) {
    // No other deadline has moved.
    deadline_ = {.slow = std::min(deadline_.slow, flush_by_),
                 .fast = FindFastDeadline()};
  } else {
    deadline_ = FindDeadline();
  }
  CHECK(!deadline_.IsDue(core_.now)) << "the driver would spin";
  return std::exchange(actions_, {});
}

// After leaving, events have no effect, but callers are answered.
Actions Node::StepAfterLeaving(const Now& now, const Event& event) {
  core_.now = now;
  departure_.FinishLeaving(core_, actions_, event);
  sender_.Emit(core_, witness_, actions_);
  deadline_ = FindDeadline();
  Actions actions = std::exchange(actions_, {});
  if (const auto* submitted = std::get_if<RequestSubmitted>(&event)) {
    Answer answer;
    answer.outcome = Outcome::kLeaving;
    answer.text = "this node has left the cluster";
    actions.push_back(AnswerRequest{.request = submitted->request,
                                    .answer = std::move(answer)});
  }
  return actions;
}

void Node::FireTimers(const Now& now) {
  core_.now = now;
  const SlowInstant due = deadline_.slow;
  if (due <= now.slow && now.slow - due >= StallMin()) {
    ++core_.stats.stalls;
    monitor_.NoteStall(now.slow - due);
    // Otherwise a node that is always late would put off its timers for ever.
    if (due > stall_remembered_until_) NoteStall(now.slow - due);
  }
  if (deadline_.IsDue(now)) {
    // Belief ends before anything else happens.
    core_.client.FireTimers(now.fast);
    const size_t listed = core_.membership.others().size();
    core_.membership.FireTimers(now.slow, core_.out);
    // The metadata must forget a member with the list, or `leave` waits for it.
    if (core_.membership.others().size() < listed) {
      metadata_.NoteMembersChanged();
      steady_.End();
    }
    if (core_.consensus.IsHeartbeatDue(now.slow))
      router_.FlushKeepAlives(core_);
    core_.consensus.FireTimers(now.slow, core_.out);
  }
  if (core_.turn.next <= now.slow) {
    core_.turn.next = SlowInstant::Never();
    core_.turn.applied = core_.turn.listed = 0;
  }
  if (flush_by_ <= now.slow) Flush();
}

void Node::EndTurn() {
  core_.turn.applied = core_.turn.listed = 0;
  if (core_.turn.next != SlowInstant::Never()) {
    core_.turn.next = core_.now.slow + absl::Nanoseconds(1);
  }
}

// Messages that would have kept timers from firing, keep-alives among them, may
// be waiting in our sockets. They are to be read before timers fire
// (engine/consensus/README.md, rule 20).
void Node::NoteStall(absl::Duration lateness) {
  stall_remembered_until_ = core_.now.slow + std::max(lateness, StallMemory());
  core_.Observe([&] { return Stalled{.late = lateness}; });
  core_.consensus.NoteStall(core_.now.slow, lateness);
  core_.membership.NoteStall(core_.now.slow, lateness);
  duties_.NoteStall(core_, lateness);
}

FastInstant Node::FindFastDeadline() const {
  return Earliest(core_.client.NextDeadline(), orders_.NextDeadline(),
                  roll_call_.NextDeadline());
}

Deadline Node::FindDeadline() const {
  Deadline deadline;
  if (core_.phase == Phase::kLeft) {
    deadline.slow = departure_.NextDeadline(core_);
    return deadline;
  }
  deadline.fast = FindFastDeadline();
  deadline.slow =
      Earliest(core_.membership.NextDeadline(), core_.consensus.NextDeadline(),
               core_.replica.NextDeadline(), core_.turn.next, flush_by_,
               duties_.NextDeadline(core_), monitor_.majority().NextDeadline(),
               read_queue_.watches().NextDeadline(), admin_.NextDeadline(),
               router_.NextDeadline(core_), resolver_.NextDeadline(core_),
               metadata_.NextDeadline(core_), departure_.NextDeadline(core_),
               bootstrap_.NextDeadline(core_), recovery_.NextDeadline(),
               restore_.NextDeadline(), steady_.NextDeadline(core_),
               survey_.NextDeadline(), return_check_.NextDeadline(),
               wait_report_.NextDeadline());
  return deadline;
}

// The part of Settle() that callers wait for, or all of it if the node is not
// in its SteadyState.
void Node::SettleRequests() {
  const bool applies = core_.consensus.leads() &&
                       !core_.consensus.HasAppliedAll() && steady_.Holds(core_);
  if (applies) ApplyCommitted();
  if (!steady_.Holds(core_)) return Settle();
  is_settled_ = true;
  read_queue_.AnswerReads(core_);
  if (applies) duties_.ProposeExpiry(core_);
  AnnounceSessionEnd();
  DrainClient();
}

// Passes the results of each machine to the next, in one fixed order.
void Node::Settle() {
  is_settled_ = true;
  steady_.Begin(core_);
  for (const Membership::Change& change : core_.membership.TakeChanges()) {
    if (change.fact.state != MemberState::kAlive) {
      bootstrap_.Forget(change.fact.id);
    }
    const bool was_there =
        !change.is_new && change.was <= MemberState::kSuspect;
    if (!was_there && change.fact.state <= MemberState::kSuspect) {
      departure_.NoteArrival(core_.now.slow);
    }
    // Its process may have started after its address last refused a stream.
    if (!was_there && change.fact.state != MemberState::kLeft) {
      departure_.NoteListening(change.fact.address);
    }
    metadata_.NoteMembersChanged();
    const bool is_gone = change.fact.state >= MemberState::kFailed;
    if (is_gone) router_.NoteGone(core_.now.slow, change.fact.id);
    // Who has said goodbye has ended (engine/consensus/README.md, rule 24).
    if (change.fact.state == MemberState::kLeft) {
      core_.consensus.NoteEnded(core_.now.slow, change.fact.id);
    }
    duties_.ReviewNow(core_.now.slow);
  }
  if (recovery_.RecoverWithoutOrder(core_, metadata_, monitor_, bootstrap_)) {
    StartOver(ClusterDissolved::Reason::kRecovers, ClusterId(), Address());
  }
  if (bootstrap_.GiveUpDeadBirth(core_, metadata_)) {
    StartOver(ClusterDissolved::Reason::kNobodyLeads, ClusterId(), Address());
  }
  FireBirth();
  if (core_.replica.TakeSnapshot(core_.now.slow, core_.consensus, core_.out)) {
    read_queue_.DropWatches();
    if (core_.consensus.WasKicked(core_.id())) departure_.NoteKicked(core_);
  }
  ApplyCommitted();
  core_.replica.FireSnapshot(core_.now.slow, core_.consensus);
  core_.replica.DestroyOldTables(core_.now.slow);
  if (resolver_.SettleMerge(core_)) {
    if (core_.phase == Phase::kMember) {
      GoOver();
    } else {
      // There is nothing left to give up.
      departure_.StopWaiting(core_.now.slow);
    }
  }
  return_check_.Fire(core_, memory());
  read_queue_.AnswerReads(core_);
  admin_.FireOrders(core_);
  // The last lock may have been given back just now.
  if (core_.phase == Phase::kLeaving) FireLeave();
  if (departure_.IsPostponed(core_))
    Handle(LeaveRequested{.comes_back = departure_.comes_back()});
  core_.roster.NoteVoters(core_.consensus.configuration());
  survey_.Fire(core_);
  duties_.ReviewVoters(core_);
  duties_.ProposeExpiry(core_);
  router_.UpdateLeader(core_);
  restore_.Fire(core_, metadata_, router_);
  orders_.Fire(core_, restore_.ExpectsValues(core_), actions_);
  roll_call_.Fire(core_, actions_);
  AnnounceSessionEnd();
  DrainClient();
  bootstrap_.NoteProgress(core_);
  monitor_.NoteLeadership(core_);
  monitor_.WatchMajority(core_);
  if (const std::optional<PushPull> own =
          recovery_.AskForFormerVotes(core_, metadata_, monitor_)) {
    NoteFormerVoter(core_.id(), *own);
    DrainClient();  // if it has started over, its holders are told in this step
  }
  AskWitnesses();
  metadata_.NoteMemory(core_, bootstrap_.founders());
  wait_report_.Update(core_, FindAwaitedOrder());
  Announce();
  // A later message may undo what has changed here, and that is news too.
  if (!steady_.Holds(core_)) steady_.End();
}

// The source is saved with the agreement, before anybody hears of that.
void Node::FireBirth() {
  restore_.Offer(core_, memory());
  bootstrap_.FireBirth(core_, metadata_);
  if (const std::optional<uint64_t> source = bootstrap_.TakeAgreedSource())
    restore_.NameSource(core_, metadata_, *source);
}

void Node::ScheduleFlush() {
  const bool has_work =
      router_.NeedsFlush(core_) || core_.consensus.NeedsFlush();
  if (!has_work) {
    flush_by_ = SlowInstant::Never();
  } else if (flush_by_ == SlowInstant::Never()) {
    flush_by_ = core_.now.slow + Turn::Max();
  }
}

// Applies committed entries to the table. Only the leader sends the replies.
// After a restart all that the log has may be committed at once, and a leader's
// messages would wait for it: the rest follows in the next turns.
void Node::ApplyCommitted() {
  while (core_.consensus.NextCommitted() != nullptr) {
    if (core_.turn.applied >=
        core_.options.consensus.portions.commands_per_turn) {
      return core_.GoOnNextTurn();
    }
    Replica::Applied applied = core_.replica.ApplyNext(core_.consensus);
    core_.turn.applied += applied.work;
    if (applied.is_malformed) ++core_.stats.undecodable;
    // Requests wait until the leader has enabled kBaseFeatures.
    const bool lacks_features =
        applied.begins_term &&
        core_.options.features != core_.consensus.configuration().features;
    if (lacks_features || applied.is_configuration) {
      duties_.ReviewNow(core_.now.slow);
    }
    if (!applied.replies.empty())
      router_.Deliver(core_, std::move(applied.replies));
    if (applied.is_configuration && core_.consensus.WasKicked(core_.id())) {
      departure_.NoteKicked(core_);
    }
  }
}

// First the locks are released, then the vote is given up, then the others are
// told. The vote is given up when those who stay have committed a configuration
// without it, and not before: of two members the one that leaves may be the
// only voter, and an entry that only it has would be lost with it.
void Node::FireLeave() {
  const Departure::Verdict verdict =
      departure_.Decide(core_, memory(), monitor_, router_, duties_);
  if (verdict == Departure::Verdict::kStay) {
    LeaveRefused refused = departure_.Stay(core_, memory(), router_);
    DrainClient();
    actions_.push_back(std::move(refused));
  }
  if (verdict != Departure::Verdict::kGo) return;
  orders_.Abandon(actions_);
  core_.client.GiveUp();
  DrainClient();
  core_.phase = Phase::kLeft;
  if (!departure_.comes_back() || core_.ended.has_value()) {
    metadata_.RememberLeaving(core_);
  }
  const bool is_to_be_saved = !metadata_.is_saved();
  Flush();
  departure_.Part(core_, actions_, is_to_be_saved);
}

// In the first step: with many locks that is long after Create() read the
// clock.
void Node::AskWitnesses() {
  for (const Voter& voter : witness_.TakeUnasked(
           core_.now.slow, core_.options.consensus.election_timeout)) {
    core_.membership.Ask(voter.id, voter.address, core_.out);
  }
}

// Runs before DrainClient(): a driver learns the session's end before it hands
// out what was granted in the session.
void Node::AnnounceSessionEnd() {
  if (!core_.client.has_session()) return;
  const AnnounceSession session = {
      .session = core_.client.session(),
      .belief_end = core_.client.session_belief_end(),
      .validity_max = core_.client.validity_max()};
  if (session.session == session_announced_.session &&
      session.belief_end == session_announced_.belief_end) {
    return;
  }
  session_announced_ = session;
  actions_.push_back(session);
}

void Node::DrainClient() {
  core_.client.SendMore(core_.now.fast);
  if (!core_.client.has_output()) return;
  Client::Output& output = core_.client.output();
  if (!output.reads.empty()) is_settled_ = false;
  TellCallers(absl::MakeSpan(output.answers), absl::MakeSpan(output.notices),
              actions_);
  router_.Submit(core_, output.commands);
  for (Read& read : output.reads) {
    if (core_.consensus.leads()) {
      TakeRead(core_.id(), std::move(read));
    } else {
      router_.ForwardRead(std::move(read));
    }
  }
  output.Clear();
}

// A read waits for proof that this node leads, an order for what it takes.
void Node::TakeRead(NodeId from, Read&& read) {
  if (read.IsOrder()) {
    steady_.End();
    admin_.AddOrder(core_, from, std::move(read));
  } else if (!core_.is_returning && !restore_.DelaysReads(core_)) {
    // Otherwise it is sent again.
    read_queue_.AddRead(core_, from, std::move(read));
  }
}

void Node::Announce() {
  AnnounceStanding standing;
  standing.joined = !core_.identity.cluster.IsNone();
  standing.has_leader = !core_.leader().IsNone();
  standing.has_session = core_.client.has_session();
  standing.was_kicked = departure_.was_kicked();
  if (standing.joined == standing_.joined &&
      standing.has_leader == standing_.has_leader &&
      standing.has_session == standing_.has_session &&
      standing.was_kicked == standing_.was_kicked) {
    return;
  }
  standing_ = standing;
  actions_.push_back(standing);
}

// --- The end of a turn ------------------------------------------------------

void Node::Flush() {
  flush_by_ = SlowInstant::Never();
  router_.FlushRequests(core_);
  std::optional<SaveState> save =
      core_.consensus.Flush(core_.now.slow, core_.out);
  if (save.has_value()) {
    metadata_.AddTo(core_, save->change);
    restore_.AddTo(save->change);
    if (core_.options.keeps_log) {
      save->change.witnessed =
          witness_.NoteOrdered(save->save, core_.consensus.promised(),
                               core_.consensus.configuration());
    }
    actions_.push_back(*std::move(save));
  }
  router_.FlushReplies(core_);
}

}  // namespace cachalot
