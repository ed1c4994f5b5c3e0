#ifndef ENGINE_CLIENT_REFUSALS_H_
#define ENGINE_CLIENT_REFUSALS_H_

#include <string>

#include "engine/types/command.h"
#include "engine/types/request.h"

namespace cachalot {

inline constexpr char kOtherOwnerText[] =
    "the idempotency key is in use by a request with another owner; use a new "
    "key for each acquire";
inline constexpr char kNoAnswerInTimeText[] =
    "no answer came in time; it may have happened, or may yet";

// Why requests are refused, for people.

// What is wrong with a request, whatever the cluster has. Empty: nothing.
std::string FindFault(const Request& request);

// Which limit was reached.
std::string LimitText(Limit limit);

// The key of `acquire` that `reply` speaks of, and what is wanted of it.
KeyDemand PartOf(const Acquire& acquire, const Reply& reply);
// Why the cluster refuses `acquire`. Empty if the holder says it all.
std::string RefusalText(const Acquire& acquire, const Reply& reply);

}  // namespace cachalot

#endif  // ENGINE_CLIENT_REFUSALS_H_
