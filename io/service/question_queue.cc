#include "io/service/question_queue.h"

#include <optional>
#include <variant>

#include "absl/strings/str_cat.h"

namespace cachalot {

void QuestionQueue::Ask(absl::FunctionRef<FastInstant()> clock,
                        RequestId request, Request&& body, Limit limit,
                        Done done) {
  if (limit == Limit::kApplies && questions_.size() >= options_.questions_max) {
    done({.outcome = Outcome::kBusy,
          .text =
              absl::StrCat("more than ", options_.questions_max,
                           " calls of this process are waiting for answers")});
    return;
  }
  const bool is_asked = in_engine_ < options_.in_engine_max;
  questions_.TryEmplace(
      request,
      Question{.is_read = std::holds_alternative<ListLocksRequest>(body) ||
                          std::holds_alternative<ListWaitersRequest>(body) ||
                          std::holds_alternative<GetRequest>(body) ||
                          std::holds_alternative<ListMembersRequest>(body),
               .is_release = std::holds_alternative<ReleaseRequest>(body),
               .is_asked = is_asked,
               .done = std::move(done)});
  if (is_asked) {
    ++in_engine_;
    submit_(request, std::move(body));
    return;
  }
  waiting_.emplace_back(request, std::move(body));
  deadlines_.emplace_back(clock() + options_.patience, request);
}

bool QuestionQueue::OnAnswer(RequestId request, Answer& answer) {
  std::optional<Question> question = questions_.Take(request);
  if (!question.has_value()) return false;
  --in_engine_;
  SubmitWaiting();
  if (question->done != nullptr) question->done(std::move(answer));
  return true;
}

void QuestionQueue::SubmitWaiting() {
  while (in_engine_ < options_.in_engine_max && !waiting_.empty()) {
    auto [request, body] = std::move(waiting_.front());
    waiting_.pop_front();
    Question* const found = questions_.Find(request);
    if (found == nullptr) continue;  // answered by OnTime()
    found->is_asked = true;
    ++in_engine_;
    submit_(request, std::move(body));
  }
}

void QuestionQueue::OnTime(FastInstant now) {
  while (!deadlines_.empty() && deadlines_.front().first <= now) {
    const RequestId request = deadlines_.front().second;
    deadlines_.pop_front();
    Question* const found = questions_.Find(request);
    if (found == nullptr || found->is_asked) continue;
    Done done = std::exchange(found->done, nullptr);
    if (found->is_release) {
      done({.outcome = Outcome::kUnknown,
            .text = "the release is queued behind other requests of this "
                    "process, and will still be sent"});
      continue;
    }
    questions_.Erase(request);
    done({.outcome = Outcome::kUnavailable,
          .text =
              "the request timed out behind other requests of this process"});
  }
}

FastInstant QuestionQueue::NextDeadline() const {
  return deadlines_.empty() ? FastInstant::Never() : deadlines_.front().first;
}

void QuestionQueue::Abandon(const char* why) {
  // In the order of asking. The callbacks may come back, and are refused.
  std::vector<std::pair<RequestId, Question>> all = questions_.TakeAll();
  waiting_.clear();
  deadlines_.clear();
  in_engine_ = 0;
  for (auto& [request, question] : all) {
    if (question.done == nullptr) continue;
    const bool is_refused = question.is_read || !question.is_asked;
    question.done(
        {.outcome = is_refused ? Outcome::kLeaving : Outcome::kUnknown,
         .text = why});
  }
}

}  // namespace cachalot
