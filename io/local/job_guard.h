#ifndef IO_LOCAL_JOB_GUARD_H_
#define IO_LOCAL_JOB_GUARD_H_

#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "engine/types/request.h"

namespace cachalot {

// Whether `acquire` asks for the lock or the status of a scheduled job.
bool AsksForJob(const AcquireRequest& acquire);

// Under the default access rules, a job belongs to the user or certificate of
// its runner. Returns the refusal of `acquire` if it asks for the job of
// another than `caller`, which is in the form of AcquireRequest::client. `read`
// answers a GetRequest for a key from the agent's copy of the lock table.
std::optional<Answer> RefuseForeignJob(
    absl::string_view caller, const AcquireRequest& acquire,
    absl::FunctionRef<Answer(std::string key)> read);

}  // namespace cachalot

#endif  // IO_LOCAL_JOB_GUARD_H_
