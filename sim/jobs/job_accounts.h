#ifndef SIM_JOBS_JOB_ACCOUNTS_H_
#define SIM_JOBS_JOB_ACCOUNTS_H_

#include "engine/jobs/job_options.h"
#include "sim/checkers/complaint.h"
#include "sim/jobs/job_stage.h"

namespace cachalot::sim {

// Compares the stored status and the log of a job with what has run.
// REQUIRES: its runners have stopped, and each could write its status.
Complaint CheckAccounts(JobStage& stage, const JobOptions& job);

}  // namespace cachalot::sim

#endif  // SIM_JOBS_JOB_ACCOUNTS_H_
