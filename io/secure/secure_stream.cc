#include "io/secure/secure_stream.h"

#include <errno.h>
#include <openssl/bio.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/base/check.h"
#include "io/os/escape.h"
#include "io/secure/certificates.h"

namespace cachalot {
namespace {

// Otherwise OpenSSL frees its state in an exit handler
// (OPENSSL_init_crypto(3)), while a member's thread or a later handler of the
// host may still use it. Only the first initialization decides that, so this
// one precedes main().
[[gnu::constructor(101)]] void KeepOpenSslUntilTheEnd() {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

constexpr char kCipherSuite[] = "TLS_AES_128_GCM_SHA256";
// The policy of an HTTP client may forbid the first.
constexpr char kCipherSuitesForClients[] =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:"
    "TLS_CHACHA20_POLY1305_SHA256";
constexpr std::array<unsigned char, 2> kCipherSuiteNumber = {0x13, 0x01};
constexpr std::array<unsigned char, 2> kRenegotiationSignal = {0x00, 0xff};
// So much is sealed before the socket takes it.
constexpr size_t kSealedBytesMax = size_t{256} << 10;
// So much memory of it a stream keeps for later.
constexpr size_t kRestBytesMax = size_t{64} << 10;
// A record of TLS has no more.
constexpr size_t kRecordBytesMax = size_t{16} << 10;
// Of a stranger, before it has shown that it has the key. A hello has some 300.
constexpr size_t kHelloBytesMax = size_t{16} << 10;
// Heartbeats reach it within seconds, and probes of a large cluster do not.
constexpr uint64_t kBusyUses = 256;
// AES-GCM is safe for 2^24.5 full records under one key (RFC 8446, 5.5), and a
// stream may live for months. OpenSSL 3.0 never changes a key by itself.
constexpr uint64_t kRecordsPerKeyMax = uint64_t{1} << 16;

SecureStream& Of(const SSL* stream) {
  return *static_cast<SecureStream*>(SSL_get_app_data(stream));
}

const KeyRing& RingOf(SSL* stream) {
  const SSL_CTX* const context = SSL_get_SSL_CTX(stream);
  return *static_cast<StreamSecurity*>(SSL_CTX_get_app_data(context))->ring();
}

// As if both sides had met before, and agreed on a secret: an external key is
// such a session (RFC 8446, 2.2).
SSL_SESSION* SessionOf(SSL* stream, const KeyRing::Key& key) {
  const std::string secret = DeriveSecret(key.secret, "cachalot: streams");
  SSL_SESSION* const session = SSL_SESSION_new();
  const SSL_CIPHER* const cipher =
      SSL_CIPHER_find(stream, kCipherSuiteNumber.data());
  const bool done =
      session != nullptr && cipher != nullptr &&
      SSL_SESSION_set1_master_key(
          session, reinterpret_cast<const unsigned char*>(secret.data()),
          secret.size()) == 1 &&
      SSL_SESSION_set_cipher(session, cipher) == 1 &&
      SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) == 1;
  CHECK(done);
  return session;
}

int UseKey(SSL* stream, const EVP_MD* /*digest*/, const unsigned char** id,
           size_t* id_length, SSL_SESSION** session) {
  const KeyRing::Key& key = RingOf(stream).first();
  *id = reinterpret_cast<const unsigned char*>(key.id.data());
  *id_length = key.id.size();
  *session = SessionOf(stream, key);
  return 1;
}

SSL_CTX* NewContext() {
  SSL_CTX* const context = SSL_CTX_new(TLS_method());
  CHECK(context != nullptr);
  const bool done =
      SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
      SSL_CTX_set_ciphersuites(context, kCipherSuite) == 1 &&
      SSL_CTX_set_num_tickets(context, 0) == 1;
  CHECK(done);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  return context;
}

// Why a handshake with certificates has failed, if we have refused nothing.
const char* ExplainRefusal(int reason) {
  switch (reason) {
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "our certificate has expired according to the peer's clock";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
      return "the peer refuses our certificate: it may expect another name "
             "(`cachalot cert node --san`), or its clock may be behind";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
      return "the peer reports that our certificate is revoked";
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      return "that port requires a member certificate: clients must use the "
             "port of --clients";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return "the peer does not have our authority in its --ca";
    default:
      return "the peer has no certificate (--cert), or refuses ours";
  }
}

}  // namespace

StreamSecurity::StreamSecurity(KeyRing ring)
    : ring_(std::move(ring)), context_(NewContext(), SSL_CTX_free) {
  SSL_CTX* const context = context_.get();
  CHECK(SSL_CTX_set_app_data(context, this) == 1);
  SSL_CTX_set_psk_use_session_callback(context, UseKey);
  SSL_CTX_set_psk_find_session_callback(context, SecureStream::FindKey);
}

StreamSecurity::StreamSecurity(std::shared_ptr<const Certificates> certificates,
                               StreamUse use)
    : certificates_(std::move(certificates)),
      use_(use),
      context_(NewContext(), SSL_CTX_free) {
  SSL_CTX* const context = context_.get();
  CHECK(certificates_->ShowIn(context));
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     nullptr);
  SSL_CTX_set_cert_verify_callback(context, SecureStream::CheckCertificate,
                                   nullptr);
  if (use == StreamUse::kClients) {
    SSL_CTX_set_client_hello_cb(context, SecureStream::NoteHello, nullptr);
  }
}

SecureStream::SecureStream(std::shared_ptr<const StreamSecurity> security,
                           Side side)
    : security_(std::move(security)),
      trust_(security_),
      side_(side),
      stream_(SSL_new(security_->context()), SSL_free) {
  CHECK(stream_ != nullptr);
  BIO* const channel = NewChannel();
  SSL_set_bio(stream_.get(), channel, channel);
  SSL_set_app_data(stream_.get(), this);
  if (side == Side::kAccepted) {
    if (security_->use() == StreamUse::kClients) {
      CHECK(SSL_set_ciphersuites(stream_.get(), kCipherSuitesForClients) == 1);
      SSL_set_options(stream_.get(), SSL_OP_CIPHER_SERVER_PREFERENCE);
    }
    SSL_set_accept_state(stream_.get());
    return;
  }
  SSL_set_connect_state(stream_.get());
  // Only the key shows who the other side is, and no certificate: without this
  // OpenSSL would take any, from whoever ignores the key.
  if (security_->ring().has_value()) {
    key_id_ = security_->ring()->first().id;
    SSL_set_verify(stream_.get(), SSL_VERIFY_PEER,
                   [](int, X509_STORE_CTX*) { return 0; });
  }
  SSL_do_handshake(stream_.get());  // says hello, and waits for the answer
  ERR_clear_error();
}

BIO* SecureStream::NewChannel() {
  static const BIO_METHOD* const kind = [] {
    BIO_METHOD* const method =
        BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "cachalot");
    CHECK(method != nullptr);
    BIO_meth_set_read(method, [](BIO* channel, char* to, int room) {
      auto& arrived =
          static_cast<SecureStream*>(BIO_get_data(channel))->arrived_;
      const size_t count = arrived.copy(to, static_cast<size_t>(room));
      arrived.remove_prefix(count);
      BIO_clear_retry_flags(channel);
      if (count > 0) return static_cast<int>(count);
      BIO_set_retry_read(channel);
      return -1;
    });
    BIO_meth_set_write(method, [](BIO* channel, const char* bytes, int count) {
      static_cast<SecureStream*>(BIO_get_data(channel))
          ->sealed_.append(bytes, static_cast<size_t>(count));
      return count;
    });
    BIO_meth_set_ctrl(method, [](BIO*, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH;
    });
    return method;
  }();
  BIO* const channel = BIO_new(kind);
  CHECK(channel != nullptr);
  BIO_set_data(channel, this);
  BIO_set_init(channel, 1);
  return channel;
}

// Most streams are quiet, and give their buffers back after each record. The
// few that carry the log keep them.
void SecureStream::CountUse() {
  if (++uses_ == kBusyUses && security_->use() == StreamUse::kMembers) {
    SSL_clear_mode(stream_.get(), SSL_MODE_RELEASE_BUFFERS);
  }
}

void SecureStream::UpdateKey() {
  CHECK(is_open());
  if (SSL_key_update(stream_.get(), SSL_KEY_UPDATE_NOT_REQUESTED) == 1) {
    SSL_do_handshake(stream_.get());
  }
  ERR_clear_error();
}

void SecureStream::End(int socket) {
  SSL_shutdown(stream_.get());
  ERR_clear_error();
  send(socket, sealed_.data() + written_, bytes_waiting(), MSG_NOSIGNAL);
}

int SecureStream::FindKey(SSL* stream, const unsigned char* id,
                          size_t id_length, SSL_SESSION** session) {
  const KeyRing::Key* const key = RingOf(stream).Find(
      absl::string_view(reinterpret_cast<const char*>(id), id_length));
  *session = key == nullptr ? nullptr : SessionOf(stream, *key);
  if (key != nullptr) Of(stream).key_id_ = key->id;
  return 1;
}

// Our own clients name neither a server nor a protocol, and wait for the
// StreamUse. An HTTP client would take that byte for part of its response.
int SecureStream::NoteHello(SSL* stream, int* /*alert*/, void* /*unused*/) {
  for (const unsigned int extension :
       {unsigned{TLSEXT_TYPE_server_name},
        unsigned{TLSEXT_TYPE_application_layer_protocol_negotiation}}) {
    const unsigned char* bytes = nullptr;
    size_t size = 0;
    Of(stream).speaks_http_ |=
        SSL_client_hello_get0_ext(stream, extension, &bytes, &size) == 1;
  }
  // They also offer one cipher suite of TLS 1.3, and at most a signalling value
  // (RFC 5746, 3.3) beside it.
  const unsigned char* suites = nullptr;
  const size_t size = SSL_client_hello_get0_ciphers(stream, &suites);
  for (size_t i = 0; i + 1 < size; i += 2) {
    const std::array<unsigned char, 2> suite = {suites[i], suites[i + 1]};
    Of(stream).speaks_http_ |=
        suite != kCipherSuiteNumber && suite != kRenegotiationSignal;
  }
  return SSL_CLIENT_HELLO_SUCCESS;
}

int SecureStream::CheckCertificate(X509_STORE_CTX* check, void*) {
  const auto* const stream = static_cast<SSL*>(
      X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const int error = Of(stream).CheckPeer(X509_STORE_CTX_get0_cert(check),
                                         X509_STORE_CTX_get0_untrusted(check));
  X509_STORE_CTX_set_error(check, error);
  return error == 0;
}

int SecureStream::CheckPeer(X509* certificate, STACK_OF(X509) * others) {
  const bool is_client =
      side_ == Side::kAccepted && security_->use() == StreamUse::kClients;
  const Certified peer = trust_->certificates()->Verify(
      certificate, others,
      is_client ? CertificateRole::kClient : CertificateRole::kMember,
      absl::Now());
  if (peer.error == 0) {
    peer_ = {IdMarkOf(peer.name), peer.name};
    peer_end_ = peer.end;
    peer_warn_from_ = peer.warn_from;
  } else {
    problem_ = absl::StrCat("the certificate of \"", Escape(peer.name), "\" ",
                            peer.problem);
  }
  return peer.error;
}

bool SecureStream::StillTrusts(
    const std::shared_ptr<const StreamSecurity>& present) {
  if (!problem_.empty()) return false;
  if (present == trust_ && absl::FromTimeT(time(nullptr)) <= peer_end_) {
    return true;
  }
  if (present->ring().has_value()) {
    if (key_id_.empty() || present->ring()->Find(key_id_) != nullptr) {
      return true;
    }
    problem_ = "its key is no longer in the key file";
    return false;
  }
  trust_ = present;
  X509* const certificate = SSL_get0_peer_certificate(stream_.get());
  return certificate == nullptr ||
         CheckPeer(certificate, SSL_get_peer_cert_chain(stream_.get())) == 0;
}

bool SecureStream::HasOldKey(const StreamSecurity& present) const {
  return present.ring().has_value() && present.ring()->first().id != key_id_;
}

bool SecureStream::Welcome(std::string* plain, size_t first) {
  if (is_open_ || SSL_is_init_finished(stream_.get()) != 1) return true;
  if (security_->ring().has_value()) {
    // A session that is used again is the key (SessionOf()).
    is_open_ = SSL_session_reused(stream_.get()) == 1;
    return is_open_;
  }
  CHECK(peer_.id_mark != 0);
  const char use = static_cast<char>(security_->use());
  if (side_ == Side::kAccepted) {
    is_open_ = speaks_http_ || SSL_write(stream_.get(), &use, 1) == 1;
    return is_open_;
  }
  if (plain->size() == first) return true;
  is_open_ = (*plain)[first] == use;
  plain->erase(first, 1);
  if (!is_open_) {
    problem_ =
        "wrong port: members must use the port of --bind, and clients the port "
        "of --clients";
  }
  return is_open_;
}

KeyRing SecureStream::ExportKey() const {
  constexpr absl::string_view kLabel = "EXPORTER-cachalot-datagrams";
  std::string secret(KeyRing::kSecretBytes, '\0');
  const int done = SSL_export_keying_material(
      stream_.get(), reinterpret_cast<unsigned char*>(secret.data()),
      secret.size(), kLabel.data(), kLabel.size(), nullptr, 0,
      /*use_context=*/0);
  CHECK(done == 1);
  return KeyRing::Parse(absl::Base64Escape(secret)).value();
}

absl::string_view RefusalOfKey() {
  return absl::string_view("\x15\x03\x03\0\x02\x02\x28", 7);
}

bool SecureStream::Receive(absl::string_view arrived, std::string* plain) {
  CHECK(problem_.empty());
  const bool was_open = is_open();
  const size_t first = plain->size();
  if (!was_open) hello_bytes_ += arrived.size();
  std::array<char, kRecordBytesMax> buffer;
  CountUse();
  if (ERR_peek_error() != 0) ERR_clear_error();
  arrived_ = arrived;
  int result = 0;
  do {
    result =
        SSL_read(stream_.get(), buffer.data(), static_cast<int>(buffer.size()));
    if (result > 0) plain->append(buffer.data(), static_cast<size_t>(result));
  } while (result > 0 && !arrived_.empty());
  const bool is_all_read = std::exchange(arrived_, {}).empty();
  const int error =
      result > 0 ? SSL_ERROR_NONE : SSL_get_error(stream_.get(), result);
  has_peer_ended_ = error == SSL_ERROR_ZERO_RETURN && speaks_http_ &&
                    SSL_is_init_finished(stream_.get()) == 1;
  const bool is_sound =
      is_all_read &&
      (result > 0 || error == SSL_ERROR_WANT_READ || has_peer_ended_) &&
      Welcome(plain, first);
  if (is_sound && (is_open() || hello_bytes_ <= kHelloBytesMax)) return true;
  if (problem_.empty()) problem_ = DescribeError(result, was_open);
  // The thread may have other streams of OpenSSL, which would take this error
  // for theirs (SSL_get_error(3)).
  ERR_clear_error();
  // To who does not speak TLS at all OpenSSL says nothing.
  if (!was_open && bytes_waiting() == 0) sealed_ = std::string(RefusalOfKey());
  return false;
}

std::string SecureStream::DescribeError(int result, bool was_open) const {
  if (SSL_get_error(stream_.get(), result) == SSL_ERROR_ZERO_RETURN) {
    return "the connection was closed";
  }
  const unsigned long error = ERR_peek_error();
  const char* const reason = ERR_reason_error_string(error);
  const std::string detail = reason == nullptr ? "unknown reason" : reason;
  if (was_open) return absl::StrCat("the stream is corrupt (", detail, ")");
  if (security_->certificates() != nullptr) {
    return absl::StrCat(ExplainRefusal(ERR_GET_REASON(error)), " (", detail,
                        ")");
  }
  return absl::StrCat("the peer has a different key (--key-file), or none (",
                      detail, ")");
}

FrameWriter::Progress SecureStream::Write(FrameWriter& frames, int socket) {
  while (true) {
    while (is_open() && !frames.empty() && bytes_waiting() < kSealedBytesMax) {
      const absl::string_view next = frames.Front().substr(0, kRecordBytesMax);
      const int sealed =
          SSL_write(stream_.get(), next.data(), static_cast<int>(next.size()));
      if (sealed <= 0) {
        ERR_clear_error();
        return FrameWriter::Progress::kBroken;
      }
      frames.Consume(static_cast<size_t>(sealed));
      CountUse();
      if (++records_ % kRecordsPerKeyMax == 0) UpdateKey();
    }
    if (bytes_waiting() == 0) return FrameWriter::Progress::kDrained;
    const ssize_t count =
        send(socket, sealed_.data() + written_, bytes_waiting(), MSG_NOSIGNAL);
    if (count < 0) {
      if (errno == EINTR) continue;
      const bool is_full = errno == EAGAIN || errno == EWOULDBLOCK;
      return is_full ? FrameWriter::Progress::kBlocked
                     : FrameWriter::Progress::kBroken;
    }
    written_ += static_cast<size_t>(count);
    if (bytes_waiting() == 0) {
      written_ = 0;
      sealed_.clear();
      // A snapshot has gone: the stream may live for months after it.
      if (sealed_.capacity() > kRestBytesMax) sealed_.shrink_to_fit();
    } else if (written_ >= kSealedBytesMax) {
      sealed_.erase(0, std::exchange(written_, 0));
    }
  }
}

}  // namespace cachalot
