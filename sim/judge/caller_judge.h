#ifndef SIM_JUDGE_CALLER_JUDGE_H_
#define SIM_JUDGE_CALLER_JUDGE_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "engine/types/action.h"
#include "engine/types/demand.h"
#include "engine/types/event.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/portable.h"
#include "engine/types/request.h"
#include "sim/checkers/belief_checkers.h"
#include "sim/checkers/checkers.h"

namespace cachalot::sim {

struct JudgedStep;

// Judges what the node of one process tells its callers: answers, notices, and
// the validity of their locks.
class CallerJudge {
 public:
  CallerJudge() = default;
  explicit CallerJudge(FastInstant session_end) : session_end_(session_end) {}

  void NoteRequest(const JudgedStep& step, const RequestSubmitted& submitted);
  void NoteAnswer(JudgedStep& step, const AnswerRequest& answer);
  void NoteNotice(const JudgedStep& step, const NotifyHolder& notice);
  void NoteSession(const AnnounceSession& session) { announced_ = session; }
  void CheckAnnounced(const JudgedStep& step) const;
  // Judges the beliefs that may have grown in this step, or all if
  // `is_thorough`.
  void EndStep(JudgedStep& step, bool is_thorough);

  const CallersBeliefs& beliefs() const { return beliefs_; }
  size_t unanswered() const { return answers_.open(); }

 private:
  // A list, a lock or events that were asked for, and what had been committed
  // then.
  struct Reading {
    Request request;
    ClusterId cluster;
    LogIndex asked;
    std::optional<Term> led;  // by the node that was asked: it answers itself
  };

  // A lock that was asked for.
  struct Acquiring {
    std::string key;
    Demand demand;
    std::vector<FencingToken> holding;
    std::vector<KeyDemand> also;
    Portable portable;
  };

  void NoteGrant(JudgedStep& step, const AnswerRequest& answer,
                 Acquiring asked);
  void NoteReading(const JudgedStep& step, const Reading& reading,
                   const Answer& answer);
  void NoteBeliefs(const JudgedStep& step);

  // Requests without an answer.
  absl::btree_map<RequestId, Acquiring> acquires_;
  absl::btree_map<RequestId, Reading> readings_;
  absl::btree_set<RequestId> renewals_;
  bool has_late_renewals_ = false;  // answered kUnknown; may yet succeed
  AnsweredOnce answers_;
  CallersBeliefs beliefs_;
  // As its callers are told, over all clusters that it was in.
  TokensRise tokens_ = TokensRise(/*clocks_in_bound=*/true);
  FastInstant session_end_;  // of the belief in the session
  AnnounceSession announced_;
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_CALLER_JUDGE_H_
