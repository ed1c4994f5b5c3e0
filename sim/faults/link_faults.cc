#include "sim/faults/link_faults.h"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/address.h"
#include "sim/faults/victims.h"
#include "sim/world/chance.h"
#include "sim/world/fault.h"
#include "sim/world/host.h"
#include "sim/world/network.h"

namespace cachalot::sim::faults {
namespace {

constexpr uint64_t kFlapsMax = 12;

// How often a cut link has stopped something.
uint64_t CutEffects(const World& world) {
  const NetworkCounters& counters = world.network().counters();
  return counters.datagrams_cut + counters.streams_stalled;
}

// How often a clogged link has held something back.
uint64_t ClogEffects(const World& world) {
  const NetworkCounters& counters = world.network().counters();
  return counters.datagrams_clogged + counters.streams_stalled;
}

// How many messages of another version nodes have received.
uint64_t OtherVersionsHeard(const World& world) {
  uint64_t heard = 0;
  for (const HostId host : world.hosts()) {
    const Node* node = world.node(host);
    if (node != nullptr) heard += node->stats().other_version;
  }
  return heard;
}

void CutFromAll(World& world, HostId host) {
  for (const HostId other : world.hosts()) {
    world.network().Cut(HostAddress(host), HostAddress(other));
    world.network().Cut(HostAddress(other), HostAddress(host));
  }
}

// In the functions that undo a fault, `seen` is the value of a counter when the
// fault began. If it has grown since, a node has noticed the fault.

void Mend(World& world, Fault fault, uint64_t seen) {
  if (CutEffects(world) > seen) world.fault_counts().AddObserved(fault);
  world.network().MendAll(world.now());
  world.NoteIntervention("every link is mended");
}

void Unclog(World& world, HostId host, Fault fault, uint64_t seen) {
  if (ClogEffects(world) > seen) {
    world.fault_counts().AddObserved(fault);
  }
  world.NoteIntervention(
      absl::StrCat("what ", HostName(host), " sent comes through"));
  for (const HostId other : world.hosts()) {
    world.network().Unclog(world.now(), HostAddress(host), HostAddress(other));
  }
}

void EndOtherVersion(World& world, HostId host, uint64_t seen) {
  if (OtherVersionsHeard(world) > seen) {
    world.fault_counts().AddObserved(Fault::kOtherVersion);
  }
  world.NoteIntervention(
      absl::StrCat(HostName(host), " speaks as the others do"));
  world.SetOtherVersion(host, false);
}

// The links of a machine fail or recover, `left` more times.
void Flap(World& world, Nemesis& nemesis, HostId host, uint64_t left) {
  // `left` is even while the links are up, odd while they are cut.
  if (left % 2 == 0) {
    if (left == 0 || world.network().HasCuts()) return;
    CutFromAll(world, host);
    nemesis.UndoAt(world.now() + nemesis.chance().Draw(nemesis.options().flap),
                   Mend, Fault::kFlapping, CutEffects(world));
  }
  nemesis.ContinueAt(
      world.now() + nemesis.chance().Draw(nemesis.options().flap), Flap, host,
      left - 1);
}

// Clogs the links from one machine.
void ClogHost(World& world, Nemesis& /*nemesis*/, HostId host) {
  world.NoteIntervention(
      absl::StrCat("what ", HostName(host), " sends is held up"));
  for (const HostId other : world.hosts()) {
    world.network().Clog(HostAddress(host), HostAddress(other));
  }
}

}  // namespace

bool Partition(World& world, Nemesis& nemesis) {
  if (world.host_count() < 2 || world.network().HasCuts()) return false;
  const uint64_t sides =
      2 + (nemesis.chance().Happens(Rate::Percent(20)) ? 1 : 0);
  std::vector<uint64_t> side_of(world.host_count());
  for (uint64_t& side : side_of) side = nemesis.chance().Below(sides);
  const absl::Duration duration =
      nemesis.chance().Draw(nemesis.options().partition);
  const std::optional<HostId> leader = FindLatestLeader(world);
  if (nemesis.chance().Happens(Rate::Percent(30)) && leader.has_value()) {
    // The leader is alone on its side, and may not notice for a while.
    const uint64_t side = side_of[leader->value() - 1];
    for (uint64_t& other : side_of) {
      if (other == side) other = (side + 1) % sides;
    }
    side_of[leader->value() - 1] = side;
  }
  std::string text = "partition:";
  for (size_t i = 0; i < side_of.size(); ++i) {
    absl::StrAppend(&text, " ", HostName(HostId(i + 1)), "@", side_of[i]);
    for (size_t j = 0; j < side_of.size(); ++j) {
      if (side_of[i] == side_of[j]) continue;
      world.network().Cut(HostAddress(HostId(i + 1)),
                          HostAddress(HostId(j + 1)));
    }
  }
  if (!world.network().HasCuts()) return false;  // all on one side
  world.NoteIntervention(text);
  nemesis.UndoAt(world.now() + duration, Mend, Fault::kPartition,
                 CutEffects(world));
  return true;
}

bool CutOneWay(World& world, Nemesis& nemesis) {
  if (world.host_count() < 2 || world.network().HasCuts()) return false;
  const HostId victim = nemesis.victims().PickAny(world);
  const bool is_deaf = nemesis.chance().Happens(Rate::Percent(50));
  for (const HostId other : world.hosts()) {
    if (other == victim || nemesis.chance().Happens(Rate::Percent(30)))
      continue;
    const Address a = HostAddress(is_deaf ? other : victim);
    const Address b = HostAddress(is_deaf ? victim : other);
    world.network().Cut(a, b);
  }
  if (!world.network().HasCuts()) return false;
  world.NoteIntervention(
      absl::StrCat(HostName(victim), is_deaf ? " is deaf" : " is mute"));
  nemesis.UndoAt(
      world.now() + nemesis.chance().Draw(nemesis.options().partition), Mend,
      Fault::kOneWayCut, CutEffects(world));
  return true;
}

bool CutManySided(World& world, Nemesis& nemesis) {
  if (world.host_count() < 3 || world.network().HasCuts()) return false;
  std::string text = "cut off from each other:";
  for (const HostId a : world.hosts()) {
    for (const HostId b : world.hosts()) {
      if (b <= a || !nemesis.chance().Happens(Rate::Percent(40))) continue;
      absl::StrAppend(&text, " ", HostName(a), "|", HostName(b));
      world.network().Cut(HostAddress(a), HostAddress(b));
      world.network().Cut(HostAddress(b), HostAddress(a));
    }
  }
  if (!world.network().HasCuts()) return false;
  world.NoteIntervention(text);
  nemesis.UndoAt(
      world.now() + nemesis.chance().Draw(nemesis.options().partition), Mend,
      Fault::kManySidedCut, CutEffects(world));
  return true;
}

bool BeginFlapping(World& world, Nemesis& nemesis) {
  if (world.host_count() < 2 || world.network().HasCuts()) return false;
  const HostId victim = nemesis.victims().PickAny(world);
  world.NoteIntervention(
      absl::StrCat("the links of ", HostName(victim), " flap"));
  Flap(world, nemesis, victim, 2 * (1 + nemesis.chance().Below(kFlapsMax)));
  return true;
}

bool ClogLinks(World& world, Nemesis& nemesis) {
  if (world.host_count() < 2) return false;
  const HostId victim = nemesis.victims().PickAny(world);
  ClogHost(world, nemesis, victim);
  nemesis.UndoAt(
      world.now() + nemesis.chance().Draw(nemesis.options().partition), Unclog,
      victim, Fault::kClog, ClogEffects(world));
  return true;
}

// FoundationDB's "swizzled clogging": clogs some machines one after another and
// unclogs them in another order.
bool Swizzle(World& world, Nemesis& nemesis) {
  if (world.host_count() < 2) return false;
  const absl::Duration length =
      nemesis.chance().Draw(nemesis.options().partition);
  for (const HostId host : world.hosts()) {
    if (!nemesis.chance().Happens(Rate::Percent(60))) continue;
    const absl::Duration begin =
        nemesis.chance().Between(absl::ZeroDuration(), length);
    const absl::Duration end =
        nemesis.chance().Between(absl::ZeroDuration(), length);
    nemesis.ContinueAt(world.now() + begin, ClogHost, host);
    nemesis.UndoAt(world.now() + length + end, Unclog, host, Fault::kSwizzle,
                   ClogEffects(world));
    nemesis.chance().BeginItem();
  }
  return true;
}

bool Reset(World& world, Nemesis& nemesis) {
  const HostId victim = nemesis.victims().PickAny(world);
  world.NoteIntervention(
      absl::StrCat("streams of ", HostName(victim), " are reset"));
  bool was_felt = false;
  for (const HostId host : world.hosts()) {
    const Address self = HostAddress(victim);
    const Address other = HostAddress(host);
    was_felt |= world.network().Reset(world.now(), self, other);
    was_felt |= world.network().Reset(world.now(), other, self);
  }
  if (was_felt) world.fault_counts().AddObserved(Fault::kReset);
  return true;
}

bool SpeakOtherVersion(World& world, Nemesis& nemesis) {
  const HostId victim = nemesis.victims().PickAny(world);
  if (world.SpeaksOtherVersion(victim)) return false;
  world.NoteIntervention(
      absl::StrCat(HostName(victim), " speaks another version"));
  world.SetOtherVersion(victim, true);
  nemesis.UndoAt(
      world.now() + nemesis.chance().Draw(nemesis.options().partition),
      EndOtherVersion, victim, OtherVersionsHeard(world));
  return true;
}

void Split(World& world, Nemesis& nemesis) {
  if (!nemesis.options().split.has_value()) return;
  world.fault_counts().AddAttempted(Fault::kSplit);
  world.fault_counts().AddApplied(Fault::kSplit);
  for (const HostId a : world.hosts()) {
    for (const HostId b : world.hosts()) {
      if (a.value() % kSplitGroups == b.value() % kSplitGroups) continue;
      world.network().Cut(HostAddress(a), HostAddress(b));
    }
  }
  nemesis.UndoAt(nemesis.begin() + *nemesis.options().split, Mend,
                 Fault::kSplit, uint64_t{0});
}

}  // namespace cachalot::sim::faults
