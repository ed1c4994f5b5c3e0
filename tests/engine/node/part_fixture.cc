#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {

NodeId PartTest::Id(int member) {
  return {static_cast<uint64_t>(member), static_cast<uint64_t>(member)};
}

Address PartTest::At(int member) {
  return Address::V4(10, 0, static_cast<uint8_t>(member >> 8),
                     static_cast<uint8_t>(member), 7946);
}

Origin PartTest::StreamFrom(int member) {
  return {At(member), At(member), /*on_stream=*/true};
}

MemberFact PartTest::Fact(int member, MemberState state) {
  return {Id(member), At(member), absl::StrCat("n", member), 0, state};
}

std::vector<Voter> PartTest::Voters(const Numbers& members) {
  std::vector<Voter> voters;
  for (const int member : members) voters.push_back({Id(member), At(member)});
  return voters;
}

Profile PartTest::Announced(Profile profile) {
  profile.is_announced = profile.relays = true;
  return profile;
}

PartTest::PartTest()
    : core_({.name = "n1", .address = At(1), .observer = this},
            {SlowInstant() + absl::Hours(1), FastInstant() + absl::Hours(1)},
            {.node = kSelf}) {}

PartTest::~PartTest() = default;

void PartTest::Pass(absl::Duration time) {
  core_.now = {core_.now.slow + time, core_.now.fast + time};
}

void PartTest::Meet(const Numbers& members, const Profile& profile) {
  for (const int member : members) {
    HearOf(Fact(member));
    core_.membership.NoteSpeaker(now(), Id(member), StreamFrom(member));
    Announce(member, profile);
  }
}

void PartTest::Announce(int member, const Profile& profile) {
  core_.roster.Hear({.from = Id(member), .profile = profile},
                    /*on_stream=*/true, [](NodeId) { return true; });
}

void PartTest::HearOf(const MemberFact& fact) {
  Outbox answers;
  core_.membership.Receive(now(), Id(999), {.is_local = true},
                           Gossip{.facts = {fact}}, answers);
}

void PartTest::Join() {
  core_.identity.cluster = kCluster;
  core_.phase = Phase::kMember;
}

void PartTest::Lead(const Numbers& others, Configuration configuration) {
  Join();
  answering_ = others;
  configuration.voters = Voters(others);
  configuration.voters.push_back({kSelf, At(1)});
  configuration.session_ttl_max = absl::Seconds(10);
  if (has_features_ && !configuration.is_new)
    configuration.features |= kBaseFeatures;
  core_.consensus.SetOpening(
      EncodeCommands({BeginTerm{.token_base = FencingToken(1),
                                .quarantine = core_.identity.quarantine}}));
  core_.consensus.Found(now(), std::move(configuration), core_.out);
  for (const int voter : others) Receive(voter, VoteReply{Term(1), true});
  Commit();
  core_.out.sends.clear();
}

void PartTest::Follow(const Numbers& voters, Configuration configuration) {
  Join();
  configuration.voters = Voters(voters);
  const Entry entry = {
      .term = Term(1),
      .kind = EntryKind::kConfiguration,
      .payload = SharedBytes(EncodeConfiguration(configuration))};
  Receive(2,
          Append{.term = Term(1), .commit = LogIndex(1), .entries = {entry}});
  Commit();
  core_.out.sends.clear();
}

void PartTest::Receive(int from, const ConsensusMessage& message) {
  core_.consensus.Receive(now(), Id(from), message, core_.out);
}

void PartTest::OpenSessionOf(NodeId node, absl::Duration ttl) {
  core_.consensus.Propose(
      now(), EncodeCommands({OpenSession{.session = {node, 1}, .ttl = ttl}}));
}

void PartTest::OpenOwnSession(FencingToken last_token) {
  Client& client = core_.client;
  client.Join(core_.now.fast, FencingToken());
  client.NoteLeader(core_.now.fast, kOther);
  client.Receive(core_.now.fast, Reply{.kind = Reply::Kind::kOpened,
                                       .session = client.session(),
                                       .token = last_token,
                                       .features = kAllFeatures});
  client.Take();
}

void PartTest::Save() {
  while (const std::optional<SaveState> order =
             core_.consensus.Flush(now(), core_.out)) {
    core_.consensus.NoteSaved(now(), order->save, core_.out);
  }
}

void PartTest::Commit() {
  Consensus& consensus = core_.consensus;
  Save();
  for (const int member : answering_) {
    if (!consensus.leads()) break;
    Receive(member, AppendReply{.term = consensus.term(),
                                .accepted = true,
                                .index = consensus.last_index(),
                                .read_round = consensus.last_round()});
  }
  while (consensus.NextCommitted() != nullptr)
    core_.replica.ApplyNext(consensus);
}

void PartTest::Apply(const std::vector<LockCommand>& commands) {
  core_.consensus.Propose(now(), EncodeCommands(commands));
  Commit();
}

void PartTest::Replicate(absl::Duration time) {
  for (const SlowInstant end = now() + time; now() < end;) {
    Pass(core_.options.consensus.heartbeat_interval);
    core_.consensus.FireTimers(now(), core_.out);
    Commit();
    core_.out.sends.clear();
  }
}

std::string PartTest::TakeReceivers(bool (*is_of_kind)(const Message&)) {
  std::string receivers;
  for (const Outgoing& sent : std::exchange(core_.out.sends, {})) {
    if (is_of_kind(sent.message))
      absl::StrAppend(&receivers, receivers.empty() ? "" : " ", sent.to.low);
  }
  return receivers;
}

void PartTest::Observe(const Observation& observation) {
  observations_.push_back(observation);
}

}  // namespace cachalot
