#include "engine/legacy/old_agent_adapter.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace cachalot {

namespace {

bool IsActive(const LeaseHolder& holder, LinkId link) {
  const AgentChooser::Link* const active = holder.chooser().active();
  return active != nullptr && active->id == link;
}

// Returns whether there were any.
bool PassReplies(FastInstant now, LinkId id, OldAgentLink& link,
                 LeaseHolder& holder) {
  std::vector<SendReply> replies = std::exchange(link.for_holder(), {});
  for (SendReply& each : replies)
    holder.OnReply(now, id, std::move(each.reply));
  return !replies.empty();
}

}  // namespace

void OldAgentAdapter::OnReply(FastInstant now, LinkId link, AgentReply&& reply,
                              LeaseHolder& holder) {
  if (reply.greeting != nullptr && reply.greeting->version == 0 &&
      links_.try_emplace(link).second) {
    holder.Limit(link, {.frees_locks_at_close = true,
                        .ignores_first_caller = true,
                        .ignores_write_numbers = true});
  }
  const auto old = links_.find(link);
  if (old == links_.end()) return holder.OnReply(now, link, std::move(reply));
  // The holder judges the silence before a greeting.
  if (reply.greeting == nullptr) holder.NoteHeard(now, link);
  old->second.OnReply(now, holder, std::move(reply));
  PassReplies(now, link, old->second, holder);
}

void OldAgentAdapter::OnDisconnected(FastInstant now, LinkId link,
                                     std::string problem, LeaseHolder& holder) {
  if (links_.erase(link) > 0 && IsActive(holder, link))
    holder.LoseImmovable(now);
  holder.OnDisconnected(now, link, std::move(problem));
}

void OldAgentAdapter::OnTime(FastInstant now, LeaseHolder& holder) {
  if (links_.empty()) return holder.OnTime(now);
  std::vector<SendRequest> sends;
  for (bool has_news = true; has_news;) {
    holder.OnTime(now);
    for (SendRequest& send : std::exchange(holder.output().sends, {})) {
      const auto old = links_.find(send.link);
      if (old == links_.end()) {
        sends.push_back(std::move(send));
      } else {
        old->second.Send(now, holder, std::move(send.request));
      }
    }
    has_news = false;
    for (auto& [id, link] : links_) {
      if (!IsActive(holder, id)) link.ForgetGrants();
      link.OnTime(now, holder);
      for (ClientRequest& request : std::exchange(link.for_agent(), {}))
        sends.push_back({id, std::move(request)});
      has_news |= PassReplies(now, id, link, holder);
    }
  }
  holder.output().sends = std::move(sends);
  std::erase_if(links_, [&holder](const auto& link) {
    return holder.chooser().Find(link.first) == nullptr;
  });
}

FastInstant OldAgentAdapter::NextDeadline(const LeaseHolder& holder) const {
  FastInstant next = holder.NextDeadline();
  for (const auto& [id, link] : links_)
    next = std::min(next, link.NextDeadline());
  return next;
}

}  // namespace cachalot
