#include "io/thin/holder_session.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "io/os/fork_guard.h"
#include "io/os/socket.h"
#include "io/os/unshared.h"
#include "io/os/wait_deadline.h"

namespace cachalot {

namespace {

// How often a lookup that is under way is looked at.
constexpr absl::Duration kLookupInterval = absl::Milliseconds(2);
// Less than the 400 ms after which the holder wakes to dial.
constexpr absl::Duration kRefreshPause = absl::Milliseconds(300);

}  // namespace

absl::StatusOr<std::unique_ptr<HolderSession>> HolderSession::Create(
    Agents agents, HolderOptions options, Listener* listener, EventLoop* loop) {
  options.agents = agents.size();
  if (getentropy(&options.salt, sizeof options.salt) != 0) {
    return SystemError("getentropy", errno);
  }
  std::array<int, 2> ends = {-1, -1};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return SystemError("pipe", errno);
  std::unique_ptr<HolderSession> session(
      new HolderSession(std::move(agents), options, listener, loop));
  session->lifeline_end_ = FileDescriptor(ends[0]);
  session->lifeline_ = FileDescriptor(ends[1]);
  if (loop != nullptr) CloseInChildren(ends[1]);
  return session;
}

HolderSession::HolderSession(Agents agents, const HolderOptions& options,
                             Listener* listener, EventLoop* loop)
    : listener_(listener),
      loop_(loop),
      dialer_(std::move(agents)),
      holder_(options),
      failures_(options.agents) {}

HolderSession::~HolderSession() { End(); }

void HolderSession::Disconnect() {
  while (!connections_.empty()) Close(connections_.begin()->first);
}

void HolderSession::KeepLifelineUntilExit() {
  KeepForever(std::make_shared<FileDescriptor>(std::move(lifeline_)));
}

void HolderSession::End() {
  Disconnect();
  lifeline_.Close();
}

absl::Status HolderSession::Connect(absl::Duration timeout, int interrupt) {
  const WaitDeadline deadline = WaitDeadline::After(timeout);
  while (true) {
    for (auto& [link, connection] : connections_) connection.is_ready = true;
    Turn();
    const AgentChooser& chooser = holder_.chooser();
    if (chooser.has_settled()) {
      return absl::OkStatus();
    }
    // An agent that is crowded may have room in a moment.
    if (chooser.is_unreachable() &&
        absl::c_none_of(failures_, absl::IsAborted)) {
      return FindFailure();
    }
    if (deadline.has_passed()) {
      if (chooser.active() != nullptr) return absl::OkStatus();
      return chooser.is_unreachable() ? FindFailure()
                                      : absl::DeadlineExceededError("");
    }
    if (!Wait(deadline.left(), interrupt)) {
      return absl::CancelledError("interrupted");
    }
  }
}

absl::Status HolderSession::FindFailure() const {
  const bool may_pass =
      absl::c_any_of(failures_, [](const absl::Status& status) {
        return status.ok() || absl::IsUnavailable(status) ||
               absl::IsAborted(status);
      });
  return absl::Status(
      may_pass ? absl::StatusCode::kUnavailable : failures_.front().code(),
      holder_.chooser().problem());
}

void HolderSession::Turn() {
  const FastInstant now = clock_.Read().fast;
  Read(now);
  Write(now);
}

void HolderSession::Read(FastInstant now) {
  for (auto next = connections_.begin(); next != connections_.end();) {
    auto& [link, connection] = *next++;
    const bool is_ready = std::exchange(connection.is_ready, false);
    if (connection.client != nullptr && (is_ready || loop_ == nullptr)) {
      Read(now, link, connection);
    }
  }
  Tell();
}

void HolderSession::Read(FastInstant now, LinkId link, Connection& connection) {
  absl::Status status = connection.client->ReadSome();
  while (std::optional<LocalReply> reply = connection.client->TakeReply()) {
    holder_.OnReply(now, link, *std::move(reply));
  }
  // To try again does not help with a certificate.
  if (absl::IsPermissionDenied(status)) {
    status = absl::InvalidArgumentError(status.message());
  }
  if (!status.ok()) Fail(now, link, std::move(status));
}

void HolderSession::Write(FastInstant now) {
  dialed_at_ = now;
  do {
    holder_.OnTime(now);
  } while (CarryOut(now));
  if (connections_.size() > 1 && refresh_at_ <= now) RefreshNames(now);
}

// While attempts hang, seconds pass between dials. The next one must not go to
// an address that the name has lost meanwhile.
void HolderSession::RefreshNames(FastInstant now) {
  refresh_at_ = now + kRefreshPause;
  const auto* const active = holder_.chooser().active();
  for (const auto& [link, connection] : connections_) {
    if (connection.client != nullptr &&
        (active == nullptr || active->id != link)) {
      dialer_.Refresh(connection.agent);
    }
  }
}

void HolderSession::Tell() {
  HolderOutput& out = holder_.output();
  for (auto& [request, answer] : out.answers) {
    listener_->OnAnswer(request, std::move(answer));
  }
  out.answers.clear();
  for (const LeaseNotice& notice : out.notices) listener_->OnNotice(notice);
  out.notices.clear();
}

bool HolderSession::CarryOut(FastInstant now) {
  Tell();
  if (!listener_->MayWrite()) return false;
  HolderOutput& out = holder_.output();
  for (auto& [link, request] : out.sends) {
    const auto found = connections_.find(link);
    if (found != connections_.end()) Send(found->second, std::move(request));
  }
  out.sends.clear();
  for (const OpenLink& open : out.opens)
    connections_[open.link].agent = open.agent;
  out.opens.clear();
  for (const LinkId link : out.closes) Close(link);
  out.closes.clear();
  has_news_ = false;
  for (auto next = connections_.begin(); next != connections_.end();) {
    auto& [link, connection] = *next++;
    if (connection.client == nullptr) {
      Dial(now, link, connection);
    } else {
      Flush(now, link, connection);
    }
  }
  return has_news_;
}

void HolderSession::Send(Connection& connection, ClientRequest&& request) {
  if (std::exchange(connection.has_greeted, true) ||
      connection.client->is_remote()) {
    return connection.client->SendAsNumbered(std::move(request));
  }
  connection.client->SendFirst(std::move(request), lifeline_end_.get());
}

void HolderSession::Dial(FastInstant now, LinkId link, Connection& connection) {
  std::optional<absl::StatusOr<Dialer::Dialed>> dialed =
      dialer_.Dial(connection.agent);
  if (!dialed.has_value()) return;
  if (!dialed->ok()) return Fail(now, link, dialed->status());
  auto& [client, facts] = **dialed;
  if (loop_ != nullptr) {
    const absl::Status added = loop_->Add(client->fd(), EPOLLIN, &connection);
    if (!added.ok()) return Fail(now, link, added);
    connection.watched = EPOLLIN;
    CloseInChildren(client->fd());
  }
  connection.client = std::move(client);
  holder_.OnConnected(now, link, std::move(facts));
  has_news_ = true;
}

void HolderSession::Flush(FastInstant now, LinkId link,
                          Connection& connection) {
  LocalClient& client = *connection.client;
  if (client.WriteSome() == FrameWriter::Progress::kBroken) {
    return Fail(now, link, client.ExplainBreak(errno));
  }
  const uint32_t wanted =
      client.wants_to_write() ? EPOLLIN | EPOLLOUT : EPOLLIN;
  if (loop_ != nullptr && std::exchange(connection.watched, wanted) != wanted) {
    loop_->Modify(client.fd(), wanted);
  }
}

void HolderSession::Fail(FastInstant now, LinkId link, absl::Status status) {
  holder_.OnDisconnected(now, link, absl::StrCat(status.message()));
  failures_[connections_.at(link).agent] = std::move(status);
  holder_.output().closes.push_back(link);
  has_news_ = true;
}

void HolderSession::Close(LinkId link) {
  const auto connection = connections_.extract(link);
  if (loop_ != nullptr && !connection.empty() &&
      connection.mapped().client != nullptr) {
    loop_->Remove(connection.mapped().client->fd());
  }
}

FastInstant HolderSession::NextDeadline() const {
  FastInstant next = holder_.NextDeadline();
  for (const auto& [link, connection] : connections_) {
    if (connection.is_ready) return dialed_at_;
    if (connection.client == nullptr) {
      next = std::min(next, dialed_at_ + kLookupInterval);
    }
  }
  return next;
}

void HolderSession::AppendPollFds(std::vector<pollfd>& fds) const {
  for (const auto& [link, connection] : connections_) {
    if (connection.client == nullptr) continue;
    pollfd& fd = fds.emplace_back(pollfd{connection.client->fd(), POLLIN, 0});
    if (connection.client->wants_to_write()) fd.events |= POLLOUT;
  }
}

bool HolderSession::Wait(absl::Duration timeout, int interrupt) {
  std::vector<pollfd> fds = {{interrupt, POLLIN, 0}};
  AppendPollFds(fds);
  // poll(2) does not count suspend.
  const absl::Duration wait =
      std::clamp(std::min(NextDeadline() - clock_.Read().fast, timeout),
                 absl::ZeroDuration(), absl::Seconds(1));
  poll(fds.data(), fds.size(), WaitDeadline::After(wait).PollTimeout());
  return fds.front().revents == 0;
}

LocalClient* HolderSession::Borrow() {
  const AgentChooser::Link* const link = holder_.chooser().active();
  if (link == nullptr) return nullptr;
  Connection& connection = connections_.at(link->id);
  // Replies to the holder may be read with those of the borrower.
  connection.is_ready = true;
  return connection.client.get();
}

void HolderSession::TakeOver(FastInstant valid_until) {
  for (auto& [link, connection] : connections_) {
    abandoned_.push_back(std::move(connection.client));
  }
  connections_.clear();
  holder_.TakeOver(clock_.Read().fast, valid_until);
}

}  // namespace cachalot
