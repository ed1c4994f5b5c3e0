#ifndef SIM_CALM_EPISODES_H_
#define SIM_CALM_EPISODES_H_

#include <vector>

#include "sim/calm/stage.h"

namespace cachalot::sim {

// What applications do with locks, embedded or through an agent. Each episode
// releases all that it takes.
std::vector<Episode> ListLockEpisodes();

// Each field of a request is accepted at its limit, and refused beyond it with
// a message that names it.
void TryRequestLimits(Stage& stage);

// What operators do to a cluster of at least three members. Each episode ends
// with all machines running.
std::vector<Episode> ListOperatorEpisodes();

// The agent's protocol, as commands and HTTP callers use it.
// They suit a cluster with or without portable locks.
std::vector<Episode> ListScriptEpisodes();
std::vector<Episode> ListWaitEpisodes();

// The duties of an agent to a lock, each for every way of holding it: alone,
// attached, moved and adopted. REQUIRES: the AgentLimits of
// CalmWorld::kHolding.
std::vector<Episode> ListHoldingEpisodes();

// The renewals of a shared lease: their cost, their order, and what they
// refuse.
std::vector<Episode> ListSharingEpisodes();

// Copies of the leader and of a follower receive what no correct member sends.
void HearAFaultyPeer(Stage& stage);

// Waiters that show no sign of life.
std::vector<Episode> ListSilenceEpisodes();

// Floods an agent with each kind of request. REQUIRES: small AgentLimits.
void ExceedShares(Stage& stage);

// How a client keeps its locks and requests when its connections fail.
std::vector<Episode> ListHolderEpisodes();

// One fault of a link, a disk or a process, and what the members say about it.
// The first needs a leader that has not adapted to late answers yet.
std::vector<Episode> ListOutageEpisodes();

// Members that leave or are kicked while their agents have clients.
std::vector<Episode> ListDepartureEpisodes();

// Each of these changes the cluster for good, and has a CalmWorld of its own.
void UpgradeTheMembers(Stage& stage);
void RecoverByOrder(Stage& stage);
void MergeASecondCluster(Stage& stage);
void RestartTheFounders(Stage& stage);

}  // namespace cachalot::sim

#endif  // SIM_CALM_EPISODES_H_
