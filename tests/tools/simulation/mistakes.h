#ifndef TESTS_TOOLS_SIMULATION_MISTAKES_H_
#define TESTS_TOOLS_SIMULATION_MISTAKES_H_

#include <cstdint>

#include "cachalot/simulation.h"

// Programs with a planted mistake, and their corrected forms.
namespace cachalot {

enum class DepositMistake : uint8_t {
  kNone,
  kNoToken,
  kTokenOnlyAtTheWrite,
  kReleaseBeforeTheWrite,  // without a token, which would hide it
  kCheckInsteadOfToken,    // state() directly before the write
};

// Fails if an update is lost. Each of these two returns how often it has
// worked.
int RunDeposits(Simulation& sim, DepositMistake mistake);

enum class LeaderMistake : uint8_t {
  kNone,
  kIgnoresStopInLead,
  kIgnoresStopUnderLock,
  kShutdownAfterCampaign,
};

// Fails if two leaders work at a time, which a pause would make them do.
int RunLeaders(Simulation& sim, LeaderMistake mistake);

}  // namespace cachalot

#endif  // TESTS_TOOLS_SIMULATION_MISTAKES_H_
