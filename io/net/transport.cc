#include "io/net/transport.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <functional>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/types/limits.h"
#include "engine/wire/parcel.h"
#include "io/os/descriptors.h"
#include "io/os/frame_writer.h"

namespace cachalot {
namespace {

// Of one connection and turn: others get their turn before the next.
constexpr size_t kPeerReadBytesMax = size_t{256} << 10;
// Datagrams of one turn.
constexpr size_t kDatagramsPerReadMax = 16;
constexpr int kPeerAcceptsPerTurnMax = 64;
// For so long the listener is left alone when nobody can be taken or refused.
constexpr absl::Duration AcceptPause() { return absl::Milliseconds(100); }
constexpr int kSilentLooksMax = 3;

// It begins with the hello of TLS (RFC 8446, 4.1.2 and 5.1). No frame does: in
// its sixth byte is a part of where its table lies, which is near.
bool SpeaksWithKey(absl::string_view arrived) {
  return arrived.size() >= 6 && absl::StartsWith(arrived, "\x16\x03") &&
         arrived[5] == '\x01';
}

}  // namespace

// One connection that another node opened.
class Transport::Incoming : public EventLoop::Handler {
 public:
  Incoming(Transport* transport, FileDescriptor socket, const Address& from)
      : transport(transport),
        socket(std::move(socket)),
        from(from),
        reader(limits::kFrameBytesMax) {}

  void OnReady(uint32_t events) override {
    transport->OnIncomingReady(this, events);
  }
  void Watch(uint32_t events) {
    if (std::exchange(watched, events) == events) return;
    transport->loop_->Modify(socket.get(), events);
  }

  Transport* const transport;
  FileDescriptor socket;
  const Address from;
  std::unique_ptr<SecureStream> secure;  // null: the stream is plain
  // With certificates.
  std::string key_id;
  std::unique_ptr<SealedDatagrams> datagrams;
  FrameReader reader;
  FrameWriter writer;  // answers
  uint32_t watched = EPOLLIN;
  std::list<Incoming>::iterator position;
  bool is_stranger = true;
  // As they are contained in the sums of the transport.
  size_t unfinished_bytes = 0;
  size_t answer_bytes = 0;
  // Numbers the frame that is not complete, among those of all streams; zero if
  // there is none.
  uint64_t frame_begun = 0;
  bool has_spoken = true;  // since the last look
  int silent_looks = 0;
};

absl::StatusOr<std::unique_ptr<Transport>> Transport::Create(
    const TransportOptions& options, EventLoop* loop, Clock* clock,
    Receiver* receiver) {
  absl::StatusOr<BoundSockets> sockets = BindSockets(options.bind);
  if (!sockets.ok()) return sockets.status();
  std::unique_ptr<Transport> transport(
      new Transport(options, *std::move(sockets), loop, clock, receiver));
  for (const auto& [fd, handler] :
       {std::pair<int, EventLoop::Handler*>(transport->sockets_.listener.get(),
                                            transport.get()),
        std::pair<int, EventLoop::Handler*>(transport->sockets_.datagrams.get(),
                                            &transport->datagram_handler_)}) {
    const absl::Status added = loop->Add(fd, EPOLLIN, handler);
    if (!added.ok()) return added;
  }
  return transport;
}

Transport::Transport(const TransportOptions& options, BoundSockets sockets,
                     EventLoop* loop, Clock* clock, Receiver* receiver)
    : options_(options),
      sockets_(std::move(sockets)),
      loop_(loop),
      clock_(clock),
      receiver_(receiver),
      random_(options.seed, "transport"),
      log_(options.log),
      acceptor_(sockets_.listener.get()),
      buffer_(kPeerReadBytesMax) {
  const DescriptorShares shares = ShareDescriptors(DescriptorsMax());
  options_.links_max = std::min(options_.links_max, shares.links);
  options_.incoming_max = std::min(options_.incoming_max, shares.incoming);
  if (options_.security == nullptr) return;
  if (options_.security->ring().has_value()) {
    sealed_ = std::make_unique<SealedDatagrams>(*options_.security->ring());
  } else {
    signatures_.emplace(options_.security);
  }
  handshakes_.emplace(Handshakes::Options{
      .security = &options_.security,
      .loop = loop_,
      .places = std::max<size_t>(1, options_.incoming_max / 4),
      .on_proved = std::bind_front(&Transport::AcceptProved, this),
      .on_refused = std::bind_front(&Transport::NoteRefused, this)});
  options_.incoming_max -= options_.incoming_max / 4;
}

void Transport::UseSecurity(std::shared_ptr<const StreamSecurity> security) {
  CHECK(options_.security != nullptr);
  CHECK(security->ring().has_value() == (sealed_ != nullptr));
  if (sealed_ != nullptr) sealed_->UseKeys(*security->ring());
  if (signatures_.has_value()) signatures_.emplace(security);
  options_.security = std::move(security);
}

Transport::~Transport() {
  for (Incoming& incoming : incoming_) loop_->Remove(incoming.socket.get());
  loop_->Remove(sockets_.listener.get());
  loop_->Remove(sockets_.datagrams.get());
}

void Transport::SendDatagram(const Address& to, absl::string_view bytes) {
  if (options_.security == nullptr) return PutOnWire(to, bytes);
  if (sealed_ != nullptr) return PutOnWire(to, sealed_->Seal(bytes));
  FindOrAddLink(to).SendDatagram(bytes);
}

void Transport::PutOnWire(const Address& to, absl::string_view datagram) {
  const int family = FamilyOf(sockets_.address);
  const bool is_reachable = family == AF_INET6 || to.IsV4();
  const SocketAddress name = ToSocketAddress(to, family);
  if (!is_reachable ||
      sendto(sockets_.datagrams.get(), datagram.data(), datagram.size(),
             MSG_NOSIGNAL, name.get(), name.length) < 0) {
    ++stats_.datagrams_unsent;
  }
}

void Transport::SendFrame(const Address& to, std::string bytes) {
  // One that is passed on has its proof, or Deliver() would have dropped it.
  if (const auto parcel = DecodeParcel(bytes);
      signatures_.has_value() && parcel.has_value() && parcel->proof.empty()) {
    bytes += signatures_->Sign(bytes);
  }
  Link& link = FindOrAddLink(to);
  // If something waits already, the link is listed, or writes when it can.
  if (link.bytes_waiting() == 0) unflushed_.push_back(to);
  link.Send(std::move(bytes));
}

void Transport::AnswerFrame(const Address& to, std::string bytes) {
  const auto found = incoming_by_source_.find(to);
  if (found == incoming_by_source_.end()) {
    // What it said was an answer, on our own stream to it.
    const auto link = links_.find(to);
    if (link != links_.end() && link->second.link->is_open()) {
      return SendFrame(to, std::move(bytes));
    }
    ++stats_.answers_dropped;
    return;
  }
  Incoming& incoming = *found->second;
  if (incoming.writer.empty()) unflushed_answers_.push_back(to);
  incoming.writer.Add(std::move(bytes));
  Account(&incoming);
}

void Transport::Flush() {
  for (const Address& source : unflushed_answers_) {
    const auto incoming = incoming_by_source_.find(source);
    if (incoming != incoming_by_source_.end()) Write(incoming->second);
  }
  unflushed_answers_.clear();
  for (size_t i = 0; i < unflushed_.size(); ++i) {
    const auto link = links_.find(unflushed_[i]);
    if (link != links_.end()) link->second.link->Flush();
  }
  unflushed_.clear();
  BoundAnswers();
}

FastInstant Transport::NextDeadline() const {
  return std::min({links_deadline_, accept_at_, look_at_,
                   handshakes_.has_value() ? handshakes_->NextDeadline()
                                           : FastInstant::Never()});
}

void Transport::OnTime(FastInstant now) {
  if (handshakes_.has_value()) handshakes_->OnTime(now);
  if (accept_at_ <= now) {
    accept_at_ = FastInstant::Never();
    loop_->Modify(sockets_.listener.get(), EPOLLIN);
  }
  if (look_at_ <= now) {
    look_at_ = FastInstant::Never();
    LookAtIncoming();
    if (!incoming_.empty()) look_at_ = now + options_.look_interval;
  }
  if (now < links_deadline_) return;
  links_deadline_ = FastInstant::Never();
  for (auto it = links_.begin(); it != links_.end();) {
    Link& link = *it->second.link;
    link.OnTime(now);
    if (link.IsForgotten(now)) {
      it = links_.erase(it);
      continue;
    }
    OnLinkDeadline(link.deadline());
    ++it;
  }
}

// --- Streams from others ----------------------------------------------------

void Transport::OnReady(uint32_t) {
  for (int i = 0; i < kPeerAcceptsPerTurnMax; ++i) {
    FileDescriptor socket;
    SocketAddress from;
    switch (acceptor_.Accept(&socket, &from)) {
      case Acceptor::Outcome::kAccepted:
        if (handshakes_.has_value()) {
          handshakes_->Add(clock_->Read().fast, std::move(socket),
                           FromSocketAddress(from));
        } else {
          Accept(std::move(socket), FromSocketAddress(from));
        }
        break;
      case Acceptor::Outcome::kNobody:
        return;
      case Acceptor::Outcome::kRefused:
        ++stats_.streams_refused;
        log_.Write(clock_->Read().fast, LogEvent::kDescriptorsShort, Address(),
                   [] {
                     constexpr char kWhy[] =
                         "no file descriptor is left for a stream from a peer";
                     return LogText{kWhy, {{"reason", std::string(kWhy)}}};
                   });
        // Whoever comes next finds room.
        if (Incoming* const stranger = LongestSilentStranger()) {
          Close(stranger, &stats_.streams_evicted, "");
        }
        break;
      case Acceptor::Outcome::kStuck:
        loop_->Modify(sockets_.listener.get(), 0);
        accept_at_ = clock_->Read().fast + AcceptPause();
        return;
    }
  }
}

Transport::Incoming* Transport::Accept(FileDescriptor socket,
                                       const Address& from) {
  const size_t strangers_max = std::max<size_t>(1, options_.incoming_max / 2);
  const bool is_full = incoming_.size() >= options_.incoming_max;
  if (is_full || strangers_ >= strangers_max) {
    Incoming* victim = LongestSilentStranger();
    if (victim == nullptr) victim = &incoming_.front();
    Close(victim, &stats_.streams_evicted, "too many streams");
  }
  ProbeWhenSilent(socket.get());
  SetOption(socket.get(), IPPROTO_TCP, TCP_NODELAY, 1);
  Incoming& incoming = incoming_.emplace_back(this, std::move(socket), from);
  incoming.position = std::prev(incoming_.end());
  incoming_by_source_[from] = &incoming;
  ++strangers_;
  if (!loop_->Add(incoming.socket.get(), EPOLLIN, &incoming).ok()) {
    Close(&incoming, &stats_.streams_refused, "");
    return nullptr;
  }
  if (look_at_ == FastInstant::Never()) {
    look_at_ = clock_->Read().fast + options_.look_interval;
  }
  return &incoming;
}

void Transport::AcceptProved(ProvedStream stream) {
  Incoming* const incoming = Accept(std::move(stream.socket), stream.from);
  if (incoming == nullptr) return;
  receiver_->OnBytesRead();
  incoming->secure = std::move(stream.secure);
  NoteMember(incoming);
  if (certificates() != nullptr) {
    KeyRing key = incoming->secure->ExportKey();
    incoming->key_id = key.first().id;
    incoming->datagrams =
        std::make_unique<SealedDatagrams>(std::move(key), /*senders_max=*/1);
    incoming_by_key_.emplace(incoming->key_id, incoming);
    for (auto& [address, outgoing] : links_) {
      outgoing.link->OnNewStreamOf(incoming->secure->peer());
    }
  }
  if (Write(incoming)) TakeBytes(incoming, stream.said);
}

void Transport::NoteRefused(const Address& from, Handshakes::Refusal refusal,
                            absl::string_view why) {
  switch (refusal) {
    case Handshakes::Refusal::kUnproven:
      ++stats_.streams_unproven;
      break;
    case Handshakes::Refusal::kTooMany:
      ++stats_.streams_evicted;
      break;
    case Handshakes::Refusal::kTooSlow:
      ++stats_.streams_stalled;
      break;
  }
  Tell(from, why);
}

void Transport::OnIncomingReady(Incoming* incoming, uint32_t events) {
  // Reading may close it.
  const Address from = incoming->from;
  if ((events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) Receive(incoming);
  if ((events & EPOLLOUT) == 0) return;
  const auto found = incoming_by_source_.find(from);
  if (found != incoming_by_source_.end()) Write(found->second);
}

void Transport::Receive(Incoming* incoming) {
  const ssize_t count =
      recv(incoming->socket.get(), buffer_.data(), buffer_.size(), 0);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (count <= 0) {
    Close(incoming, nullptr, "");
    return;
  }
  receiver_->OnBytesRead();
  NoteSpoken(incoming);
  absl::string_view bytes(buffer_.data(), static_cast<size_t>(count));
  std::string plain;
  if (incoming->secure != nullptr) {
    if (!Unseal(incoming, bytes, &plain)) return;
    bytes = plain;
  } else if (incoming->reader.is_between_frames() && SpeaksWithKey(bytes)) {
    static_cast<void>(send(incoming->socket.get(), RefusalOfKey().data(),
                           RefusalOfKey().size(), MSG_NOSIGNAL | MSG_DONTWAIT));
    Close(incoming, &stats_.streams_unproven,
          "the peer uses a key (--key-file) or a certificate (--cert), but "
          "this process has neither");
    return;
  }
  TakeBytes(incoming, bytes);
}

void Transport::TakeBytes(Incoming* incoming, absl::string_view bytes) {
  const bool is_well_formed = incoming->reader.Read(bytes, &frames_);
  if (!frames_.empty() || incoming->reader.is_between_frames()) {
    incoming->frame_begun = 0;
  }
  Account(incoming);
  stats_.frames_received += frames_.size();
  // Taking one in may close any stream, this one too.
  const Address from = incoming->from;
  const Incoming* const before = incoming;
  const Speaker speaker =
      incoming->secure == nullptr ? Speaker() : incoming->secure->peer();
  bool is_closed = false;
  for (std::string& frame : frames_) {
    const bool is_member = Deliver({from, std::move(frame), speaker});
    const auto found = incoming_by_source_.find(from);
    is_closed = found == incoming_by_source_.end() || found->second != before;
    if (is_closed) break;
    if (is_member) NoteMember(incoming);
  }
  frames_.clear();
  if (is_closed) return;
  if (!is_well_formed) {
    Close(incoming, &stats_.streams_malformed, "malformed frame");
    return;
  }
  BoundUnfinished();
}

bool Transport::Deliver(FrameReceived frame) {
  const std::optional<Parcel> parcel = DecodeParcel(frame.bytes);
  if (parcel.has_value() && signatures_.has_value()) {
    absl::string_view signed_part = frame.bytes;
    signed_part.remove_suffix(parcel->proof.size());
    std::optional<Speaker> signer =
        signatures_->Verify(signed_part, parcel->proof, absl::Now());
    if (!signer.has_value()) {
      ++stats_.parcels_unproven;
      return false;
    }
    frame.speaker = *std::move(signer);
  }
  return receiver_->OnFrame(std::move(frame));
}

void Transport::NoteSpoken(Incoming* incoming) {
  incoming_.splice(incoming_.end(), incoming_, incoming->position);
  incoming->has_spoken = true;
}

void Transport::NoteMember(Incoming* incoming) {
  if (!std::exchange(incoming->is_stranger, false)) return;
  --strangers_;
  stranger_bytes_ -= incoming->unfinished_bytes;
}

bool Transport::CheckTrust(Incoming* incoming) {
  if (incoming->secure->StillTrusts(options_.security)) return true;
  Close(incoming, &stats_.streams_unproven, incoming->secure->problem());
  return false;
}

bool Transport::Unseal(Incoming* incoming, absl::string_view arrived,
                       std::string* plain) {
  if (!CheckTrust(incoming)) return false;
  SecureStream& secure = *incoming->secure;
  if (!secure.Receive(arrived, plain)) {
    // The other side is told why, too.
    static_cast<void>(secure.Write(incoming->writer, incoming->socket.get()));
    Close(incoming, &stats_.streams_unproven, secure.problem());
    return false;
  }
  return secure.bytes_waiting() == 0 || Write(incoming);
}

bool Transport::Write(Incoming* incoming) {
  const int socket = incoming->socket.get();
  switch (incoming->secure == nullptr
              ? incoming->writer.WriteTo(socket)
              : incoming->secure->Write(incoming->writer, socket)) {
    case FrameWriter::Progress::kDrained:
      incoming->Watch(EPOLLIN);
      break;
    case FrameWriter::Progress::kBlocked:
      incoming->Watch(EPOLLIN | EPOLLOUT);
      break;
    case FrameWriter::Progress::kBroken:
      Close(incoming, nullptr, "");
      return false;
  }
  Account(incoming);
  return true;
}

// Whoever reads leaves little: the one that waits for most does not.
void Transport::BoundAnswers() {
  while (answer_bytes_ > options_.answer_bytes_max) {
    const auto greediest =
        std::max_element(incoming_.begin(), incoming_.end(),
                         [](const Incoming& a, const Incoming& b) {
                           return a.answer_bytes < b.answer_bytes;
                         });
    Close(&*greediest, &stats_.streams_greedy,
          "the peer is not reading its responses");
  }
}

void Transport::Account(Incoming* incoming) {
  const size_t unfinished = incoming->reader.bytes_kept();
  unfinished_bytes_ += unfinished - incoming->unfinished_bytes;
  if (incoming->is_stranger) {
    stranger_bytes_ += unfinished - incoming->unfinished_bytes;
  }
  incoming->unfinished_bytes = unfinished;
  if (!incoming->reader.is_between_frames() && incoming->frame_begun == 0) {
    incoming->frame_begun = ++frames_begun_;
  }
  size_t answers = incoming->writer.bytes();
  if (incoming->secure != nullptr) answers += incoming->secure->bytes_waiting();
  answer_bytes_ += answers - incoming->answer_bytes;
  incoming->answer_bytes = answers;
}

// A frame from a peer that means well is complete within moments: what others
// have begun, and leave so, is older.
void Transport::BoundUnfinished() {
  const auto is_beyond = [this](bool of_strangers) {
    return of_strangers ? stranger_bytes_ > options_.stranger_bytes_max
                        : unfinished_bytes_ > options_.unfinished_bytes_max;
  };
  for (const bool of_strangers : {true, false}) {
    while (is_beyond(of_strangers)) {
      Incoming* oldest = nullptr;
      for (Incoming& incoming : incoming_) {
        if (incoming.unfinished_bytes == 0) continue;
        if (of_strangers && !incoming.is_stranger) continue;
        if (oldest == nullptr || incoming.frame_begun < oldest->frame_begun) {
          oldest = &incoming;
        }
      }
      if (oldest == nullptr) return;
      Close(oldest, &stats_.streams_greedy,
            "too much data in incomplete frames");
    }
  }
}

void Transport::Close(Incoming* incoming, uint64_t* counter,
                      absl::string_view why) {
  if (counter != nullptr) ++*counter;
  if (!why.empty()) Tell(incoming->from, why);
  unfinished_bytes_ -= incoming->unfinished_bytes;
  answer_bytes_ -= incoming->answer_bytes;
  if (incoming->is_stranger) {
    --strangers_;
    stranger_bytes_ -= incoming->unfinished_bytes;
  }
  loop_->Remove(incoming->socket.get());
  const auto found = incoming_by_source_.find(incoming->from);
  if (found != incoming_by_source_.end() && found->second == incoming) {
    incoming_by_source_.erase(found);
  }
  incoming_by_key_.erase(incoming->key_id);
  incoming_.erase(incoming->position);
}

Transport::Incoming* Transport::LongestSilentStranger() {
  for (Incoming& incoming : incoming_) {
    if (incoming.is_stranger) return &incoming;
  }
  return nullptr;
}

void Transport::LookAtIncoming() {
  for (auto it = incoming_.begin(); it != incoming_.end();) {
    Incoming& incoming = *it++;  // it may be closed
    if (std::exchange(incoming.has_spoken, false)) {
      incoming.silent_looks = 0;
      continue;
    }
    ++incoming.silent_looks;
    if (incoming.frame_begun != 0) {
      Close(&incoming, &stats_.streams_stalled,
            "timed out in the middle of a frame");
    } else if (incoming.is_stranger &&
               incoming.silent_looks >= kSilentLooksMax) {
      Close(&incoming, &stats_.streams_stalled, "");
    }
  }
}

void Transport::Tell(const Address& from, absl::string_view why) {
  log_.WriteOncePerHost(
      clock_->Read().fast, LogEvent::kStrangerRefused, from, [&] {
        return LogText{
            absl::StrCat("closed the stream from ", from.ToString(), ": ", why),
            {{"reason", std::string(why)}}};
      });
}

// --- Datagrams --------------------------------------------------------------

void Transport::ReceiveDatagrams() {
  // One byte more than allowed, so that a longer one shows.
  using Buffer = std::array<char, limits::kDatagramBytesMax +
                                      SealedDatagrams::kOverheadBytes + 1>;
  std::array<Buffer, kDatagramsPerReadMax> buffers;
  std::array<SocketAddress, kDatagramsPerReadMax> names;
  std::array<iovec, kDatagramsPerReadMax> parts;
  std::array<mmsghdr, kDatagramsPerReadMax> messages = {};
  for (size_t i = 0; i < kDatagramsPerReadMax; ++i) {
    parts[i] = {.iov_base = buffers[i].data(), .iov_len = buffers[i].size()};
    messages[i].msg_hdr.msg_name = names[i].get();
    messages[i].msg_hdr.msg_namelen = sizeof(names[i].storage);
    messages[i].msg_hdr.msg_iov = &parts[i];
    messages[i].msg_hdr.msg_iovlen = 1;
  }
  const int count = recvmmsg(sockets_.datagrams.get(), messages.data(),
                             kDatagramsPerReadMax, 0, nullptr);
  if (count <= 0) return;
  receiver_->OnBytesRead();
  for (size_t i = 0; i < static_cast<size_t>(count); ++i) {
    TakeDatagram(FromSocketAddress(names[i]),
                 absl::string_view(buffers[i].data(), messages[i].msg_len));
  }
}

void Transport::TakeDatagram(const Address& from, absl::string_view bytes) {
  if (bytes.size() > DatagramBytesMax()) {
    ++stats_.datagrams_oversized;
    return;
  }
  std::optional<DatagramReceived> datagram = Unseal(from, bytes);
  if (!datagram.has_value()) {
    ++stats_.datagrams_unproven;
    return;
  }
  ++stats_.datagrams_received;
  // Datagrams come from the port at which their sender listens: here is a sign
  // of life of a peer whose stream may have broken.
  const auto link = links_.find(from);
  if (link != links_.end()) link->second.link->OnPeerHeard();
  receiver_->OnDatagram(*std::move(datagram));
}

std::optional<DatagramReceived> Transport::Unseal(const Address& from,
                                                  absl::string_view sealed) {
  if (options_.security == nullptr) {
    return DatagramReceived{from, std::string(sealed)};
  }
  Incoming* stream = nullptr;
  if (sealed_ == nullptr) {
    const auto found =
        incoming_by_key_.find(sealed.substr(0, KeyRing::kIdBytes));
    if (found == incoming_by_key_.end()) return std::nullopt;
    stream = found->second;
    if (!CheckTrust(stream)) return std::nullopt;
  }
  std::optional<std::string> bytes =
      (stream == nullptr ? sealed_ : stream->datagrams)->Open(sealed);
  if (!bytes.has_value()) return std::nullopt;
  if (stream == nullptr) return DatagramReceived{from, *std::move(bytes)};
  NoteSpoken(stream);
  return DatagramReceived{from, *std::move(bytes), stream->secure->peer()};
}

size_t Transport::DatagramBytesMax() const {
  return limits::kDatagramBytesMax +
         (options_.security == nullptr ? 0 : SealedDatagrams::kOverheadBytes);
}

// --- Streams to others ------------------------------------------------------

void Transport::OnLinkUp(const Address& peer) { receiver_->OnLinkUp(peer); }

void Transport::OnLinkRefused(const Address& peer, absl::string_view why) {
  log_.Write(clock_->Read().fast, LogEvent::kKeyRefused, peer, [&] {
    return LogText{absl::StrCat("cannot communicate securely with ",
                                peer.ToString(), ": ", why)};
  });
}

void Transport::OnLinkBroken(const Address& peer, int connect_error) {
  receiver_->OnLinkBroken(peer, connect_error);
}

void Transport::OnLinkNarrowed(const Address& peer) {
  log_.Write(clock_->Read().fast, LogEvent::kSegmentsReduced, peer,
             [&] { return LogText{DescribeNarrowPath(peer)}; });
}

std::vector<Address> Transport::FindNarrowPaths() const {
  std::vector<Address> peers;
  const FastInstant now = clock_->Read().fast;
  for (const auto& [peer, outgoing] : links_) {
    if (outgoing.link->segments().IsNews(now)) peers.push_back(peer);
  }
  return peers;
}

void Transport::OnLinkDeadline(FastInstant deadline) {
  links_deadline_ = std::min(links_deadline_, deadline);
}

void Transport::OnAnswers(const Address& peer, Speaker speaker,
                          std::vector<std::string> frames) {
  receiver_->OnBytesRead();
  stats_.frames_received += frames.size();
  answering_ = &peer;
  for (std::string& frame : frames) {
    static_cast<void>(Deliver({peer, std::move(frame), speaker}));
  }
  answering_ = nullptr;
}

Link& Transport::FindOrAddLink(const Address& to) {
  const auto found = links_.find(to);
  if (found != links_.end()) {
    found->second.last_use = ++link_uses_;
    return *found->second.link;
  }
  if (links_.size() >= options_.links_max) EvictLink();
  auto link = std::make_unique<Link>(
      to, options_.link,
      Link::Surroundings{.loop = loop_,
                         .clock = clock_,
                         .random = &random_,
                         .stats = &stats_.links,
                         .watcher = this,
                         .buffer = &buffer_,
                         .listener = sockets_.address,
                         .security = &options_.security});
  Outgoing& outgoing = links_[to];
  outgoing = {.link = std::move(link), .last_use = ++link_uses_};
  return *outgoing.link;
}

// Members are spoken to all the time: what has not been used for longest was
// opened for somebody else.
void Transport::EvictLink() {
  auto victim = links_.end();
  for (auto it = links_.begin(); it != links_.end(); ++it) {
    if (answering_ != nullptr && it->first == *answering_) continue;
    if (victim == links_.end() ||
        it->second.last_use < victim->second.last_use) {
      victim = it;
    }
  }
  if (victim == links_.end()) return;
  ++stats_.links_evicted;
  victim->second.link->Yield();
  links_.erase(victim);
}

}  // namespace cachalot
