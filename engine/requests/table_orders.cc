#include "engine/requests/table_orders.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/locks/token_counter.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

AnswerRequest AnswerOrder(RequestId request, Outcome outcome,
                          std::string text = "") {
  return {request, {.outcome = outcome, .text = std::move(text)}};
}

}  // namespace

bool TableOrders::Submit(const NodeCore& core, const RequestSubmitted& event,
                         Actions& actions) {
  const auto* const raise = std::get_if<RaiseTokensRequest>(&event.body);
  if (raise == nullptr &&
      !std::holds_alternative<EndQuarantineRequest>(event.body))
    return false;
  if (raise != nullptr && raise->floor.number() > limits::kRaisedTokenMax) {
    actions.emplace_back(AnswerOrder(
        event.request, Outcome::kInvalid,
        absl::StrCat("the token must be at most ", limits::kRaisedTokenMax)));
  } else if (orders_.size() == limits::kOrdersMax) {
    actions.emplace_back(AnswerOrder(
        event.request, Outcome::kBusy,
        "too many admin requests are pending at this member; try again"));
  } else {
    orders_.push_back(
        {.request = event.request,
         .floor = raise == nullptr ? std::nullopt : std::optional(raise->floor),
         .next_send = core.now.fast,
         .answer_by = core.now.fast + core.options.lease.request_timeout});
  }
  return true;
}

void TableOrders::Fire(NodeCore& core, bool has_values, Actions& actions) {
  const FastInstant now = core.now.fast;
  Client& client = core.client;
  const bool is_open =
      client.has_session() && now < client.session_belief_end();
  const bool is_quarantined = now < client.quarantine_end();
  std::erase_if(orders_, [&](const Order& order) {
    // A cluster that has answered knows the tokens that the client has seen.
    const bool is_done = order.floor.has_value()
                             ? (is_open || is_quarantined) &&
                                   client.tokens_seen() >= *order.floor
                             : is_open;
    if (is_done) {
      actions.emplace_back(AnswerOrder(order.request, Outcome::kOk));
    } else if (order.answer_by <= now) {
      actions.emplace_back(AnswerOrder(
          order.request, Outcome::kUnknown,
          is_quarantined ? "the cluster is still restoring values; try again"
                         : "no leader answered in time; try again"));
    }
    return is_done || order.answer_by <= now;
  });
  for (Order& order : orders_) {
    if (now < order.next_send) continue;
    order.next_send = now + core.options.lease.retry_min;
    if (order.floor.has_value()) {
      // The table rounds a floor down to its steps.
      client.SendOrder(
          now, FencingToken(order.floor->number() + TokenCounter::kStep),
          /*ends_quarantine=*/false);
    } else if (!has_values) {
      client.SendOrder(now, FencingToken(), /*ends_quarantine=*/true);
    }
  }
}

void TableOrders::Abandon(Actions& actions) {
  for (const Order& order : std::exchange(orders_, {})) {
    actions.emplace_back(
        AnswerOrder(order.request, Outcome::kUnknown,
                    "this member left its cluster before the answer arrived"));
  }
}

FastInstant TableOrders::NextDeadline() const {
  FastInstant next = FastInstant::Never();
  for (const Order& order : orders_)
    next = std::min({next, order.next_send, order.answer_by});
  return next;
}

}  // namespace cachalot
