#include "io/service/value_restore.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/storage/backup_file.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

// A restore, and a cluster that has only values and holders.
class ValueRestoreTest : public testing::Test {
 protected:
  void Begin(KeptValues values) {
    restore_.emplace(
        ValueRestore::Options{"backup", std::move(values),
                              [this](size_t written, size_t skipped) {
                                counts_ = {written, skipped};
                              }},
        ValueRestore::Engine{
            .new_request = [this] { return RequestId(++last_); },
            .submit =
                [this](RequestId id, Request body) {
                  submitted_.emplace_back(id, std::move(body));
                },
            .answer =
                [this](RequestId id, const Answer& answer) {
                  refused_[id] = answer.outcome;
                },
            .request_timeout = absl::Seconds(5)});
  }

  void RunToTheEnd() {
    for (int round = 0; round < 100 && !restore_->is_done(); ++round) {
      now_ = restore_->NextDeadline();
      restore_->OnTime(now_);
      for (; !submitted_.empty(); submitted_.pop_front()) {
        const auto& [id, body] = submitted_.front();
        ASSERT_TRUE(restore_->OnAnswer(id, CarryOut(body)));
      }
    }
    ASSERT_TRUE(restore_->is_done());
    EXPECT_TRUE(held_.empty());
  }

  Answer CarryOut(const Request& body) {
    if (const auto* const release = std::get_if<ReleaseRequest>(&body)) {
      held_.erase(release->key);
      return {.outcome = Outcome::kOk};
    }
    if (++requests_ == failing_) return {.outcome = Outcome::kUnavailable};
    if (const auto* const set = std::get_if<SetValueRequest>(&body)) {
      EXPECT_TRUE(held_.contains(set->key) && set->stays);
      values_[set->key] = set->value;
      return {.outcome = Outcome::kOk};
    }
    const std::string& key = std::get<AcquireRequest>(body).key;
    if (key == "busy") return {.outcome = Outcome::kTimedOut};
    EXPECT_TRUE(held_.insert(key).second) << key;
    Answer grant = {.outcome = Outcome::kOk, .token = FencingToken(++last_)};
    if (values_.contains(key)) grant.values = {values_[key]};
    return grant;
  }

  using Values = std::map<std::string, std::string>;
  const std::string marker_ = kRestoreKey;
  std::optional<ValueRestore> restore_;
  FastInstant now_;
  uint64_t last_ = 100;
  int requests_ = 0;
  int failing_ = 0;  // the request with this number fails
  std::deque<std::pair<RequestId, Request>> submitted_;
  std::map<RequestId, Outcome> refused_;
  std::pair<size_t, size_t> counts_;
  Values values_;
  std::set<std::string> held_;
};

TEST_F(ValueRestoreTest, WritesEveryValueWhicheverRequestFails) {
  for (failing_ = 1; failing_ <= 6; ++failing_) {
    requests_ = 0;
    values_.clear();
    Begin({{"a", "1"}, {"b", "2"}});
    RunToTheEnd();
    EXPECT_EQ(values_, (Values{{"a", "1"}, {"b", "2"}, {marker_, "backup"}}))
        << failing_;
  }
}

TEST_F(ValueRestoreTest, WritesMoreValuesThanItHasInFlight) {
  KeptValues many;
  many.reserve(1000);
  for (int i = 0; i < 1000; ++i) many.emplace_back(absl::StrCat(i), "v");
  Begin(many);
  RunToTheEnd();
  EXPECT_EQ(values_.size(), 1001);
}

TEST_F(ValueRestoreTest, KeepsANewerValueAndSkipsALockInUse) {
  values_["a"] = "newer";
  Begin({{"a", "1"}, {"b", "2"}, {"busy", "3"}});
  RunToTheEnd();
  EXPECT_EQ(values_, (Values{{"a", "newer"}, {"b", "2"}, {marker_, "backup"}}));
  EXPECT_EQ(counts_, (std::pair<size_t, size_t>(1, 1)));
}

TEST_F(ValueRestoreTest, WritesNothingIfAnotherMemberHasFinished) {
  values_[marker_] = "backup";
  Begin({{"erased", "1"}});
  RunToTheEnd();
  EXPECT_EQ(values_.size(), 1);
}

TEST_F(ValueRestoreTest, ARequestIsHeldBackNoLongerThanItWouldWait) {
  Begin({{"a", "1"}});
  Request read = GetRequest{.key = "a"};
  Request waits = AcquireRequest{.key = "a", .wait = absl::Seconds(20)};
  Request members = ListMembersRequest{};
  EXPECT_TRUE(restore_->HoldBack(now_, RequestId(1), read));
  EXPECT_TRUE(restore_->HoldBack(now_, RequestId(2), waits));
  EXPECT_FALSE(restore_->HoldBack(now_, RequestId(3), members));
  restore_->OnTime(now_ + absl::Seconds(5));
  EXPECT_EQ(
      refused_,
      (std::map<RequestId, Outcome>{{RequestId(1), Outcome::kUnavailable}}));
  restore_->LetAllThrough(now_ + absl::Seconds(5));
  EXPECT_EQ(std::get<AcquireRequest>(submitted_.back().second).wait,
            absl::Seconds(15));
}

}  // namespace
}  // namespace cachalot
