#ifndef IO_SECURE_SECURE_STREAM_H_
#define IO_SECURE_SECURE_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "engine/types/event.h"
#include "io/os/frame_writer.h"
#include "io/secure/key_ring.h"

extern "C" {
typedef struct bio_st BIO;
typedef struct ssl_ctx_st SSL_CTX;
typedef struct ssl_st SSL;
typedef struct x509_store_ctx_st X509_STORE_CTX;
struct stack_st_X509;
struct ssl_session_st;
struct x509_st;
}

namespace cachalot {

class Certificates;

// What is spoken on a stream. Whoever accepts it says so in one byte, when it
// has taken the certificate of the other side: TLS 1.3 does not tell that.
enum class StreamUse : char { kMembers = 'M', kClients = 'C' };

// What the secure streams of a process share: TLS 1.3 in which both sides show
// that they have a key of the ring (RFC 8446, 4.2.11), or a certificate.
class StreamSecurity {
 public:
  explicit StreamSecurity(KeyRing ring);
  StreamSecurity(std::shared_ptr<const Certificates> certificates,
                 StreamUse use);
  StreamSecurity(const StreamSecurity&) = delete;
  StreamSecurity& operator=(const StreamSecurity&) = delete;

  // It has one of the two.
  const std::optional<KeyRing>& ring() const { return ring_; }
  const Certificates* certificates() const { return certificates_.get(); }
  StreamUse use() const { return use_; }
  SSL_CTX* context() const { return context_.get(); }

 private:
  const std::optional<KeyRing> ring_;
  const std::shared_ptr<const Certificates> certificates_;
  const StreamUse use_ = StreamUse::kMembers;
  const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context_;
};

// With this a process ends a stream of somebody who has another key, or none: a
// fatal alert of TLS (RFC 8446, 6).
absl::string_view RefusalOfKey();

// One end of a stream whose bytes are sealed. It has no socket: the owner hands
// over what arrives, and writes.
class SecureStream {
 public:
  enum class Side { kOpened, kAccepted };

  SecureStream(std::shared_ptr<const StreamSecurity> security, Side side);
  SecureStream(const SecureStream&) = delete;
  SecureStream& operator=(const SecureStream&) = delete;

  // Both sides have shown that they have a key, or a certificate.
  bool is_open() const { return is_open_; }
  // Of an open stream with certificates: who is at the other end. Else empty.
  const Speaker& peer() const { return peer_; }
  // Of an accepted stream: false if the other side was sent the StreamUse.
  bool speaks_http() const { return speaks_http_; }
  // A key that only the two ends know (RFC 8446, 7.5). REQUIRES: is_open().
  KeyRing ExportKey() const;
  // Whether `present`, which may have replaced what the stream began with,
  // would still take the other side: its key may be removed, its certificate
  // revoked or expired. Cheap if nothing has changed. If not, problem() says
  // why.
  [[nodiscard]] bool StillTrusts(
      const std::shared_ptr<const StreamSecurity>& present);
  // Certified::end and Certified::warn_from of the other side.
  absl::Time peer_end() const { return peer_end_; }
  absl::Time peer_warn_from() const { return peer_warn_from_; }
  bool IsPeerExpired() const { return absl::Now() > peer_end_; }
  // Whether a new stream would be opened with another key of the ring.
  bool HasOldKey(const StreamSecurity& present) const;
  // Takes in what has arrived, and appends what it says to `plain`, which is
  // nothing before the stream is open. There may be something to write then.
  // False: the stream is of no more use, and problem() says why.
  [[nodiscard]] bool Receive(absl::string_view arrived, std::string* plain);
  // An HTTP client has sent close_notify, which ends only its own direction
  // (RFC 8446, 6.1). From any other peer, that makes Receive() fail.
  bool has_peer_ended() const { return has_peer_ended_; }
  // For people.
  const std::string& problem() const { return problem_; }

  // Writes what the handshake has to say and, once the stream is open, the
  // frames. Like FrameWriter::WriteTo().
  [[nodiscard]] FrameWriter::Progress Write(FrameWriter& frames, int socket);
  // Gives Write() a few bytes that the other side takes in silence (RFC
  // 8446, 4.6.3). ExportKey() stays as it is. REQUIRES: is_open().
  void UpdateKey();
  // Sends close_notify (RFC 8446, 6.1), if the socket has room for it.
  void End(int socket);
  // That are sealed, and wait for the socket.
  size_t bytes_waiting() const { return sealed_.size() - written_; }

 private:
  friend class StreamSecurity;

  // Through which OpenSSL reads arrived_, and appends to sealed_.
  BIO* NewChannel();
  // OpenSSL calls these within the handshake.
  static int FindKey(SSL* stream, const unsigned char* id, size_t id_length,
                     ssl_session_st** session);
  static int NoteHello(SSL* stream, int* alert, void* unused);
  static int CheckCertificate(X509_STORE_CTX* check, void* unused);
  // Certified::error.
  int CheckPeer(x509_st* certificate, stack_st_X509* others);
  // Opens the stream if its handshake is done. With certificates that sends or
  // takes the StreamUse, which `plain` has at `first`.
  bool Welcome(std::string* plain, size_t first);
  void CountUse();
  std::string DescribeError(int result, bool was_open) const;

  const std::shared_ptr<const StreamSecurity> security_;
  std::shared_ptr<const StreamSecurity> trust_;  // the latest of StillTrusts()
  const Side side_;
  bool is_open_ = false;
  bool has_peer_ended_ = false;
  bool speaks_http_ = false;  // the other side, to judge by its hello
  std::string key_id_;        // of the ring, once it is known
  Speaker peer_;
  absl::Time peer_end_ = absl::InfiniteFuture();
  absl::Time peer_warn_from_ = absl::InfiniteFuture();
  std::unique_ptr<SSL, void (*)(SSL*)> stream_;
  absl::string_view arrived_;  // during Receive(): what is not read yet
  uint64_t uses_ = 0;          // reads and writes
  uint64_t records_ = 0;       // that were written
  std::string sealed_;
  size_t written_ = 0;      // of sealed_
  size_t hello_bytes_ = 0;  // that arrived before the stream was open
  std::string problem_;
};

}  // namespace cachalot

#endif  // IO_SECURE_SECURE_STREAM_H_
