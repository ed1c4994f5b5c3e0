#include "engine/node/node.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "engine/base/check.h"
#include "engine/base/overloaded.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

// The step, and what the machines tell each other in it. What comes in is in
// node_events.cc, its copy of the lock table in node_table.cc, how a node comes
// to have a cluster in node_birth.cc, what it
// remembers of it in node_memory.cc, what two clusters that meet agree on in
// node_merge.cc, what a leader does besides ordering entries in node_duties.cc,
// what administrators order in node_admin.cc, how callers reach the leader in
// node_callers.cc, what can be seen of a node in node_views.cc.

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

Membership MakeMembership(const NodeOptions& options, NodeId self,
                          const std::vector<Address>& seeds, uint64_t seed,
                          const Now& now) {
  return Membership(options.membership, self, options.address, options.name,
                    seeds, Random(seed, "membership"), now.slow,
                    options.observer);
}

// So many replies fit a frame: each has at most a key, a name, a label and a
// reason.
constexpr size_t kRepliesPerFrame = 2048;
constexpr size_t kReadsPerFrame = 1024;  // two keys each

// As how many replies one counts in a frame.
size_t WeightOf(const Reply& reply) {
  return 1 +
         reply.values.size() * (limits::kValueBytesMax / limits::kKeyBytesMax);
}

// Calls `take` with the items, in order, in as few parts as their sizes allow.
template <typename Item, typename SizeOf, typename Take>
void ForEachPart(absl::Span<Item> items, const SizeOf& size_of, size_t part_max,
                 const Take& take) {
  size_t first = 0;
  size_t size = 0;
  for (size_t i = 0; i < items.size(); ++i) {
    const size_t item_size = static_cast<size_t>(size_of(items[i]));
    if (i > first && size + item_size > part_max) {
      take(items.subspan(first, i - first));
      first = i;
      size = 0;
    }
    size += item_size;
  }
  if (first < items.size()) take(items.subspan(first));
}

// So many commands, and so many reads, are sent to a guess at the leader that
// has not answered yet.
constexpr size_t kAskedOfAGuess = 4;

template <typename Item>
void Shorten(std::vector<Item>& items, size_t size_max) {
  if (items.size() > size_max) items.resize(size_max);
}

// Whether `later` says all that `earlier` does: both accept entries of one
// leader, and wait for the same save.
bool SaysAllOf(const Outgoing& later, const Outgoing& earlier) {
  const auto* reply = std::get_if<AppendReply>(&later.message);
  const auto* before = std::get_if<AppendReply>(&earlier.message);
  return reply != nullptr && before != nullptr && later.to == earlier.to &&
         later.after == earlier.after && reply->accepted && before->accepted &&
         reply->term == before->term && reply->index >= before->index &&
         reply->read_round >= before->read_round;
}

// Leaves its memory to what `items` are part of: the next turn needs it again.
template <typename Item>
std::vector<Item> MoveOut(absl::Span<Item> items) {
  return std::vector<Item>(std::make_move_iterator(items.begin()),
                           std::make_move_iterator(items.end()));
}

// Every part of a saved state that comes from a disk is checked before use.
absl::Status Validate(const SavedState& saved) {
  if (saved.identity.node.IsNone()) {
    return absl::InvalidArgumentError("the saved state names no node");
  }
  if (saved.snapshot.has_value() &&
      saved.first != saved.snapshot->index.Next()) {
    return absl::InvalidArgumentError(
        "the saved log does not go on from the saved snapshot");
  }
  Term term = saved.snapshot.has_value() ? saved.snapshot->term : Term();
  ClusterTime time =
      saved.snapshot.has_value() ? saved.snapshot->time : ClusterTime();
  for (const Entry& entry : saved.entries) {
    if (entry.term < term || entry.time < time) {
      return absl::InvalidArgumentError("terms or times fall in the saved log");
    }
    term = entry.term;
    time = entry.time;
    if (entry.kind == EntryKind::kConfiguration) {
      const auto configuration = DecodeConfiguration(entry.payload.view());
      if (!configuration.ok()) return configuration.status();
    }
  }
  return absl::OkStatus();
}

// A holder is told that its lock is lost before another caller of this process
// may be told that it has the lock. Notices about a grant of this step come
// after the grant. The notices about one grant keep their order.
void TellCallers(absl::Span<AnswerRequest> answers,
                 absl::Span<NotifyHolder> notices, Actions& actions) {
  actions.reserve(actions.size() + answers.size() + notices.size());
  if (notices.empty()) {  // the usual case, for speed
    std::move(answers.begin(), answers.end(), std::back_inserter(actions));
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
Node& Node::operator=(const Node& other) = default;
Node::Node(Node&& other) noexcept = default;
Node& Node::operator=(Node&& other) noexcept = default;
Node::~Node() = default;

NodeId Node::DrawId(const NodeOptions& options, Random& random) {
  NodeId id = {.high = random.Next(), .low = random.Next() | 1};
  if (options.id_mark != 0) id.low = options.id_mark;
  return id;
}

absl::StatusOr<Node> Node::Create(NodeOptions options, const Now& now,
                                  std::optional<SavedState> saved) {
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
    // A person says so.
    if (node.options_.force_bootstrap) {
      node.memory_.is_lost = true;
      node.tokens_seen_ = AboveUnheard(node.tokens_seen_);
    }
    node.BeginToSeek(node.ListeningTime());
    node.deadline_ = node.FindDeadline();
    return node;
  }
  if (absl::Status status = Validate(*saved); !status.ok()) return status;
  if (options.id_mark != 0 && saved->identity.node.low != options.id_mark) {
    return absl::InvalidArgumentError(
        "the saved log is of a member that had no certificate, or one with "
        "another name: start it as before, let it leave its cluster, and start "
        "it again");
  }
  LockTable table;
  if (saved->snapshot.has_value() && saved->snapshot->index != LogIndex()) {
    absl::StatusOr<LockTable> decoded =
        LockTable::Decode(saved->snapshot->table);
    if (!decoded.ok()) return decoded.status();
    const absl::Status end =
        decoded->CheckEnd(saved->snapshot->index, saved->snapshot->time);
    if (!end.ok()) return end;
    table = *std::move(decoded);
  }
  Node node(std::move(options), now, saved->identity);
  node.table_ = std::move(table);
  node.RestartHistory();
  node.consensus_.Restore(now.slow, *saved);
  if ((node.consensus_.configuration().features & ~node.options_.features) !=
      0) {
    return absl::InvalidArgumentError(
        "the saved log uses a feature that this release lacks: start the newer "
        "release again");
  }
  node.RestoreWitness(*saved);
  node.ComeBackToCluster();
  node.identity_saved_ = true;
  node.tokens_seen_ = std::max(node.tokens_seen_, saved->identity.token_base);
  // The other voters may still listen where they did.
  for (const Voter& voter : node.consensus_.configuration().voters) {
    if (voter.id != node.identity_.node && !voter.address.IsNone()) {
      node.options_.seeds.push_back(voter.address);
    }
  }
  node.membership_.SetSeeds(now.slow, node.options_.seeds);
  // A number that no earlier process of this node has used. Without a memory
  // only the wall clock can tell.
  node.client_.NumberFrom(node.options_.memory.has_value()
                              ? node.memory_.starts << 20
                              : node.options_.token_base >> 10);
  node.JoinSession();
  node.deadline_ = node.FindDeadline();
  return node;
}

Node::Node(NodeOptions options, const Now& now, Identity identity)
    : options_(std::move(options)),
      random_(options_.seed, "node"),
      identity_(identity),
      profile_(ProfileOf(options_)),
      now_(now),
      created_(now.slow),
      membership_(MakeMembership(options_, identity_.node, options_.seeds,
                                 options_.seed, now)),
      consensus_(options_.consensus, identity_.node,
                 Random(options_.seed, "consensus"), now.slow,
                 options_.observer),
      client_(options_.lease, identity_.node, options_.name, options_.observer),
      next_votes_asked_(now.slow),
      next_join_ask_(now.slow),
      next_founder_ask_(now.slow),
      majority_(options_.consensus),
      next_guess_(now.slow),
      expiry_not_before_(now.slow),
      next_voter_review_(now.slow),
      review_not_before_(now.slow),
      next_leave_intent_(now.slow),
      stall_remembered_until_(now.slow),
      introductions_since_(now.slow),
      cluster_name_(HashClusterName(options_.cluster)) {
  for (Address& address : options_.local_addresses) address.port = 0;
  std::sort(options_.local_addresses.begin(), options_.local_addresses.end());
  std::sort(options_.founders.begin(), options_.founders.end());
  if (MayRecover()) {
    survivors_ =
        Survivors(options_.name, options_.founders, options_.recovery_delay);
  }
  if (!options_.memory.has_value()) return;
  memory_ = *options_.memory;
  tokens_seen_ = memory_.tokens_seen;
  AddRememberedSeeds();
  membership_.SetSeeds(now.slow, options_.seeds);
}

// The members of the cluster that it remembers may still listen where they did.
void Node::AddRememberedSeeds() {
  std::vector<Address>& seeds = options_.seeds;
  for (const Address& peer : memory_.peers) {
    if (seeds.size() == limits::kSeedsMax) return;
    const bool is_known =
        peer == options_.address ||
        std::find(seeds.begin(), seeds.end(), peer) != seeds.end();
    if (!is_known) seeds.push_back(peer);
  }
}

// --- The step ---------------------------------------------------------------

Actions Node::Step(const Now& now, const Event& event) {
  CHECK(now_.slow <= now.slow) << "the slow clock went backwards";
  CHECK(now_.fast <= now.fast) << "the fast clock went backwards";
  if (phase_ == Phase::kLeft) return StepAfterLeaving(now, event);
  Outbox& out = outbox_;
  FireTimers(now, out);                                       // 1. time
  std::visit([&](const auto& e) { Handle(e, out); }, event);  // 2. news
  Settle(out);                                                // 3. effects
  Emit(out);                                                  // 4. orders
  if (std::holds_alternative<TurnEnded>(event)) EndTurn();
  deadline_ = FindDeadline();
  CHECK(!deadline_.IsDue(now_)) << "the driver would spin";
  if (actions_.empty()) return {};
  Actions actions = std::move(actions_);
  actions_.clear();
  return actions;
}

// After leaving, events have no effect, but callers are answered.
Actions Node::StepAfterLeaving(const Now& now, const Event& event) {
  now_ = now;
  FinishLeaving(event);
  deadline_ = FindDeadline();
  Actions actions = std::move(actions_);
  actions_.clear();
  if (const auto* submitted = std::get_if<RequestSubmitted>(&event)) {
    Answer answer;
    answer.outcome = Outcome::kLeaving;
    answer.text = "this node has left the cluster";
    actions.push_back(AnswerRequest{.request = submitted->request,
                                    .answer = std::move(answer)});
  }
  return actions;
}

void Node::FireTimers(const Now& now, Outbox& out) {
  now_ = now;
  const SlowInstant due = deadline_.slow;
  if (due <= now.slow && now.slow - due >= StallMin()) {
    ++stats_.stalls;
    majority_.NoteStall(now.slow - due);
    // Sleep does not count as time without a leader.
    if (last_led_.has_value()) last_led_ = *last_led_ + (now.slow - due);
    // Otherwise a node that is always late would put off its timers for ever.
    if (due > stall_remembered_until_) NoteStall(now.slow - due);
  }
  if (deadline_.IsDue(now)) {
    client_.FireTimers(now.fast);  // belief ends before anything else happens
    membership_.FireTimers(now.slow, out);
    consensus_.FireTimers(now.slow, out);
  }
  if (next_turn_ <= now.slow) {
    next_turn_ = SlowInstant::Never();
    applied_in_turn_ = listed_in_turn_ = 0;
  }
  if (flush_by_ <= now.slow) Flush(out);
}

// What is too much for one turn would keep all others waiting.
void Node::GoOnNextTurn() {
  if (next_turn_ == SlowInstant::Never()) next_turn_ = now_.slow + TurnMax();
}

void Node::EndTurn() {
  applied_in_turn_ = listed_in_turn_ = 0;
  if (next_turn_ != SlowInstant::Never()) {
    next_turn_ = now_.slow + absl::Nanoseconds(1);
  }
}

// Messages that would have kept timers from firing, keep-alives among them, may
// be waiting in our sockets. They are to be read before timers fire
// (engine/consensus/README.md, rule 20).
void Node::NoteStall(absl::Duration lateness) {
  stall_remembered_until_ = now_.slow + std::max(lateness, StallMemory());
  Observe([&] { return Stalled{.late = lateness}; });
  consensus_.NoteStall(now_.slow, lateness);
  membership_.NoteStall(now_.slow, lateness);
  // A keep-alive that is still to be read came within its session's time.
  expiry_not_before_ =
      std::max(expiry_not_before_,
               now_.slow + std::min(lateness, options_.lease.session_ttl));
  review_not_before_ =
      now_.slow + std::min(lateness, options_.consensus.election_timeout);
}

Deadline Node::FindDeadline() const {
  Deadline deadline;
  if (phase_ == Phase::kLeft) {
    if (parting_.has_value()) deadline.slow = parting_->until;
    return deadline;
  }
  deadline.fast = client_.NextDeadline();
  deadline.slow =
      std::min({membership_.NextDeadline(), consensus_.NextDeadline(),
                majority_.NextDeadline(), survivors_.NextDeadline(), unbind_at_,
                leave_by_, flush_by_, next_expiry_, next_turn_,
                watches_.NextDeadline()});
  if (phase_ == Phase::kSeeking) {
    deadline.slow = std::min(deadline.slow, birth_.NextDeadline());
    if (birth_.takes_part() && !membership_.others().empty()) {
      deadline.slow = std::min(deadline.slow, next_founder_ask_);
    }
  }
  // Without a cluster they are remembered as soon as there is one.
  if (peers_have_changed_ && next_peers_ > now_.slow) {
    deadline.slow = std::min(deadline.slow, next_peers_);
  }
  if (consensus_.leads()) {
    deadline.slow = std::min(deadline.slow, next_voter_review_);
  }
  if (!orders_.empty()) {
    deadline.slow = std::min(deadline.slow, next_order_look_);
  }
  if (phase_ == Phase::kLeaving && client_.closed() && !comes_back_) {
    deadline.slow = std::min(deadline.slow, next_leave_intent_);
  }
  if (merge_.has_met_any()) {
    deadline.slow = std::min(deadline.slow, merge_.NextDeadline());
  }
  if (farewell_.has_value()) {
    deadline.slow =
        std::min({deadline.slow, farewell_->until, farewell_->next_telling});
  }
  const bool guesses =
      !identity_.cluster.IsNone() && consensus_.leader().IsNone();
  if (guesses) deadline.slow = std::min(deadline.slow, next_guess_);
  if (table_.is_encoding() || decoder_.has_value() || !old_tables_.empty()) {
    deadline.slow = std::min(deadline.slow, next_slice_);
  }
  return deadline;
}

// Passes the results of each machine to the next, in one fixed order.
void Node::Settle(Outbox& out) {
  for (const Membership::Change& change : membership_.TakeChanges()) {
    if (change.fact.state != MemberState::kAlive) birth_.Forget(change.fact.id);
    const bool was_there =
        !change.is_new && change.was <= MemberState::kSuspect;
    if (!was_there && change.fact.state <= MemberState::kSuspect) {
      last_arrival_ = now_.slow;
    }
    peers_have_changed_ = true;
    const bool is_gone = change.fact.state >= MemberState::kFailed;
    if (is_gone && change.fact.id == leader_guess_) next_guess_ = now_.slow;
    // Who has said goodbye has ended (engine/consensus/README.md, rule 24).
    if (change.fact.state == MemberState::kLeft) {
      consensus_.NoteEnded(now_.slow, change.fact.id);
    }
    next_voter_review_ = now_.slow;
  }
  RecoverWithoutOrder();
  FireBirth(out);
  TakeSnapshot(out);
  ApplyCommitted();
  FireSnapshot();
  DestroyOldTables();
  SettleMerge(out);
  AnswerReads(out);
  FireOrders(out);
  // The last lock may have been given back just now.
  if (phase_ == Phase::kLeaving) FireLeave(out);
  roster_.NoteVoters(consensus_.configuration());
  ReviewVoters();
  ProposeExpiry();
  UpdateLeader();
  AnnounceSessionEnd();
  DrainClient();
  NoteLeadership();
  WatchMajority(out);
  AskForFormerVotes(out);
  AskWitnesses(out);
  NoteMemory();
  Announce();
  const bool has_proposals =
      !proposals_.empty() && (!consensus_.leads() || MayPropose());
  const bool has_work = has_proposals || !forward_.commands.empty() ||
                        !forward_.reads.empty() || !replies_.empty() ||
                        consensus_.NeedsFlush();
  if (!has_work) {
    flush_by_ = SlowInstant::Never();
  } else if (flush_by_ == SlowInstant::Never()) {
    flush_by_ = now_.slow + TurnMax();
  }
}

// Runs before DrainClient(): a driver learns the session's end before it hands
// out what was granted in the session.
void Node::AnnounceSessionEnd() {
  if (!client_.has_session()) return;
  const AnnounceSession session = {.session = client_.session(),
                                   .belief_end = client_.session_belief_end()};
  if (session.session == session_announced_.session &&
      session.belief_end == session_announced_.belief_end) {
    return;
  }
  session_announced_ = session;
  actions_.push_back(session);
}

void Node::DrainClient() {
  client_.SendMore(now_.fast);
  if (!client_.has_output()) return;
  Client::Output& output = client_.output();
  TellCallers(absl::MakeSpan(output.answers), absl::MakeSpan(output.notices),
              actions_);
  std::vector<LockCommand>& commands =
      consensus_.leads() ? proposals_ : forward_.commands;
  for (LockCommand& command : output.commands) {
    commands.push_back(std::move(command));
  }
  for (Read& read : output.reads) {
    if (consensus_.leads()) {
      TakeRead(identity_.node, std::move(read));
    } else {
      forward_.reads.push_back(std::move(read));
    }
  }
  output.Clear();
}

void Node::Announce() {
  AnnounceStanding standing;
  standing.joined = !identity_.cluster.IsNone();
  standing.has_leader = !leader().IsNone();
  standing.has_session = client_.has_session();
  standing.was_kicked = was_kicked_;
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

// Nothing follows a leader's first entry before that is committed: not in a
// birth (B4), nor later, when what a leader appends and cannot commit would be
// sent again by each one after it, over links that may be slow. And one that
// hands over appends nothing (engine/consensus/README.md, rule 9).
bool Node::MayPropose() const {
  return consensus_.HasCommittedInTerm() && !consensus_.is_handing_over();
}

void Node::Flush(Outbox& out) {
  flush_by_ = SlowInstant::Never();
  if (!consensus_.leads()) {
    FlushForward(out);
    proposals_.clear();
  } else if (MayPropose()) {
    DropCommandsOfKicked();
    AdmitLongSessions();
    FlushProposals();
    proposals_.clear();
  }  // else they wait
  forward_.commands.clear();
  forward_.reads.clear();
  std::optional<SaveState> save = consensus_.Flush(now_.slow, out);
  if (save.has_value()) {
    if (!identity_.cluster.IsNone() && !std::exchange(identity_saved_, true)) {
      save->change.identity = identity_;
    }
    if (!std::exchange(memory_is_saved_, true)) save->change.memory = memory_;
    if (options_.keeps_log) {
      save->change.witnessed = witness_.NoteOrdered(
          save->save, consensus_.promised(), consensus_.configuration());
    }
    actions_.push_back(*std::move(save));
  }
  for (auto& [peer, gathered] : replies_) {
    const NodeId node = peer;
    size_t weight = 0;
    for (const Reply& reply : gathered.replies) weight += WeightOf(reply);
    if (weight <= kRepliesPerFrame) {
      out.Send({.to = node, .message = std::move(gathered)});
      continue;
    }
    ForEachPart(
        absl::MakeSpan(gathered.replies), WeightOf, kRepliesPerFrame,
        [&](absl::Span<Reply> part) {
          out.Send({.to = node, .message = Replies{.replies = MoveOut(part)}});
        });
  }
  replies_.clear();
}

void Node::FlushForward(Outbox& out) {
  const NodeId leader =
      consensus_.leader().IsNone() ? leader_guess_ : consensus_.leader();
  // Without one the requests are dropped here; the client sends them again when
  // their retries are due.
  if (leader.IsNone()) return;
  if (forward_.commands.empty() && forward_.reads.empty()) return;
  // A guess is asked for little: whoever it is has to carry elections, too.
  if (consensus_.leader().IsNone() && !guess_answers_) {
    Shorten(forward_.commands, kAskedOfAGuess);
    Shorten(forward_.reads, kAskedOfAGuess);
  }
  NoteAsked(leader);
  ForEachPart(
      absl::MakeSpan(forward_.commands),
      [](const LockCommand& command) { return EncodedSizeMax(command); },
      options_.consensus.portions.entry_bytes,
      [&](absl::Span<LockCommand> part) {
        out.Send({.to = leader, .message = Forward{.commands = MoveOut(part)}});
      });
  ForEachPart(
      absl::MakeSpan(forward_.reads), [](const Read&) { return 1; },
      kReadsPerFrame,
      [&](absl::Span<Read> part) {
        out.Send({.to = leader, .message = Forward{.reads = MoveOut(part)}});
      });
}

// Before a session opens that is longer than any before it, the log says so: a
// majority remembers it when the session is granted something, and a cluster
// that is founded after this one is quarantined for as long
// (engine/birth/README.md, B5).
void Node::AdmitLongSessions() {
  const absl::Duration allowed = consensus_.configuration().session_ttl_max;
  const auto is_too_long = [allowed](const LockCommand& command) {
    const auto* open = std::get_if<OpenSession>(&command);
    // The table refuses what is beyond the limit.
    return open != nullptr && open->ttl > allowed &&
           open->ttl <= limits::TtlMax();
  };
  if (std::none_of(proposals_.begin(), proposals_.end(), is_too_long)) return;
  if (!consensus_.CanChangeVoters()) {
    std::erase_if(proposals_, is_too_long);  // they are sent again
    return;
  }
  absl::Duration longest;
  for (const LockCommand& command : proposals_) {
    if (!is_too_long(command)) continue;
    longest = std::max(longest, std::get<OpenSession>(command).ttl);
  }
  consensus_.AllowSessions(now_.slow, longest);
}

void Node::FlushProposals() {
  // R13 of engine/membership/README.md.
  const bool is_fair =
      (consensus_.configuration().features & kFeatureFairClaims) != 0;
  for (LockCommand& command : proposals_) {
    if (auto* const acquire = std::get_if<Acquire>(&command)) {
      acquire->is_fair = is_fair;
      if (!is_fair) acquire->client.clear();
    }
  }
  const size_t entry_bytes =
      std::min<size_t>(options_.consensus.portions.entry_bytes,
                       limits::kEntryBytesMax - kEnvelopeBytesMax);
  // All of a turn in one entry, unless it would grow too large.
  ForEachPart(
      absl::MakeSpan(proposals_),
      [](const LockCommand& command) { return EncodedSizeMax(command); },
      entry_bytes,
      [&](absl::Span<LockCommand> batch) {
        consensus_.Propose(now_.slow, EncodeCommands(batch));
      });
}

// --- Actions ----------------------------------------------------------------

// Withholds each promise until its save is done (engine/consensus/README.md,
// rule 11).
void Node::Emit(Outbox& out) {
  for (Outgoing& outgoing : out.sends) {
    if (outgoing.after > consensus_.saved()) {
      // A disk that hangs withholds the first answer and the last, not one for
      // each heartbeat.
      if (withheld_.size() > 1 && SaysAllOf(outgoing, withheld_.back()) &&
          SaysAllOf(withheld_.back(), *std::prev(withheld_.end(), 2))) {
        withheld_.pop_back();
      }
      withheld_.push_back(std::move(outgoing));
    } else {
      Emit(std::move(outgoing));
    }
  }
  out.sends.clear();
}

void Node::Emit(Outgoing outgoing) {
  const Address address = outgoing.address.IsNone()
                              ? AddressOf(outgoing.to).value_or(Address())
                              : outgoing.address;
  if (address.IsNone()) {
    ++stats_.unroutable;
    return;
  }
  if (auto* list = std::get_if<PushPull>(&outgoing.message)) {
    list->cluster_name = options_.cluster;
  }
  Envelope envelope{.cluster_name = cluster_name_,
                    .cluster = identity_.cluster,
                    .from = identity_.node,
                    .to = outgoing.to,
                    .from_address = options_.address,
                    .profile = profile_,
                    .message = std::move(outgoing.message)};
  // No member is sent a log that it cannot apply (engine/membership/README.md,
  // R13).
  if (std::holds_alternative<Append>(envelope.message) ||
      std::holds_alternative<SnapshotChunk>(envelope.message)) {
    envelope.needs = consensus_.configuration().features;
  }
  if (std::holds_alternative<Append>(envelope.message)) {
    const absl::Span<const NodeId> failing = roster_.FailingBy(identity_.node);
    envelope.failing.assign(failing.begin(), failing.end());
  }
  if (outgoing.channel != Outgoing::Channel::kDatagram) {
    witness_.Stamp(envelope);
  }
  std::string bytes = Encode(envelope);
  switch (outgoing.channel) {
    case Outgoing::Channel::kDatagram:
      actions_.push_back(
          SendDatagram{.to = address, .bytes = std::move(bytes)});
      return;
    case Outgoing::Channel::kStream:
      actions_.push_back(SendFrame{.to = address, .bytes = std::move(bytes)});
      return;
    case Outgoing::Channel::kSameStream:
      actions_.push_back(AnswerFrame{.to = address, .bytes = std::move(bytes)});
      return;
  }
}

// A voter that keeps its log may come back elsewhere, and until there is a
// leader the configuration does not say so: where a member has shown itself
// counts first.
std::optional<Address> Node::AddressOf(NodeId id) const {
  if (id == identity_.node) return options_.address;
  const auto member = membership_.others().find(id);
  const bool is_known = member != membership_.others().end();
  if (is_known && membership_.ProvenSince(id) != SlowInstant::Never()) {
    return member->second.address;
  }
  if (std::optional<Address> voter = consensus_.AddressOf(id)) return voter;
  if (is_known) return member->second.address;
  return std::nullopt;
}

}  // namespace cachalot
