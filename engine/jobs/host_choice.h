#ifndef ENGINE_JOBS_HOST_CHOICE_H_
#define ENGINE_JOBS_HOST_CHOICE_H_

#include <string>

#include "engine/jobs/job_options.h"
#include "engine/jobs/job_status.h"
#include "engine/types/request.h"

namespace cachalot {

// The standby that should start `run` instead of the runner, as
// ReleaseRequest::heir; empty if there is none. `lock` answers a GetRequest for
// the job's lock, and has a holder.
std::string ChooseSuccessor(const JobOptions& job, const JobRun& run,
                            bool has_failed_here, const Answer& lock);

}  // namespace cachalot

#endif  // ENGINE_JOBS_HOST_CHOICE_H_
