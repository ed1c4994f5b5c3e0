#include "io/secure/secure_stream.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/socket.h>

#include <array>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "io/os/frame_writer.h"
#include "io/os/socket.h"
#include "io/secure/key_ring.h"
#include "tests/io/secure/stream_pair.h"

namespace cachalot {
namespace {

// A server of TLS with a certificate of its own, which knows of no keys.
class OtherServer {
 public:
  explicit OtherServer(int fd) : context_(SSL_CTX_new(TLS_server_method())) {
    EVP_PKEY* const key = EVP_EC_gen("P-256");
    X509* const certificate = X509_new();
    X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
    X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
    X509_set_pubkey(certificate, key);
    X509_sign(certificate, key, EVP_sha256());
    EXPECT_EQ(SSL_CTX_use_certificate(context_, certificate), 1);
    EXPECT_EQ(SSL_CTX_use_PrivateKey(context_, key), 1);
    X509_free(certificate);
    EVP_PKEY_free(key);
    stream_ = SSL_new(context_);
    SSL_set_fd(stream_, fd);
    SSL_set_accept_state(stream_);
  }
  ~OtherServer() {
    SSL_free(stream_);
    SSL_CTX_free(context_);
  }
  OtherServer(const OtherServer&) = delete;
  OtherServer& operator=(const OtherServer&) = delete;

  // Takes in what has arrived, and says what the handshake wants.
  std::string Read() {
    std::array<char, 1024> bytes;
    const int count = SSL_read(stream_, bytes.data(), bytes.size());
    return std::string(bytes.data(),
                       count > 0 ? static_cast<size_t>(count) : 0);
  }

 private:
  SSL_CTX* const context_;
  SSL* stream_ = nullptr;
};

TEST(SecureStreamTest, ACertificateIsNoKey) {
  std::array<int, 2> fds;
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds.data()), 0);
  const FileDescriptor ours(fds[0]);
  const FileDescriptor theirs(fds[1]);
  OtherServer server(theirs.get());
  SecureStream stream(std::make_shared<const StreamSecurity>(
                          *KeyRing::Parse(KeyRing::MakeKey())),
                      SecureStream::Side::kOpened);
  FrameWriter frames;
  frames.Add("a secret");
  bool is_sound = true;
  for (int i = 0; i < 10 && is_sound; ++i) {
    static_cast<void>(stream.Write(frames, ours.get()));
    EXPECT_EQ(server.Read(), "");
    std::array<char, 8192> bytes;
    const ssize_t count = recv(ours.get(), bytes.data(), bytes.size(), 0);
    if (count <= 0) continue;
    std::string plain;
    ERR_clear_error();  // of the server
    is_sound = stream.Receive(
        absl::string_view(bytes.data(), static_cast<size_t>(count)), &plain);
    EXPECT_EQ(ERR_peek_error(), 0u) << "others would take it for theirs";
  }
  EXPECT_FALSE(is_sound);
  EXPECT_FALSE(stream.is_open());
  static_cast<void>(stream.Write(frames, ours.get()));
  EXPECT_EQ(server.Read(), "");
}

TEST(SecureStreamTest, ALongStreamChangesItsKeyAndLosesNothing) {
  const auto security = std::make_shared<const StreamSecurity>(
      *KeyRing::Parse(KeyRing::MakeKey()));
  int updates = 0;
  SSL_CTX_set_msg_callback_arg(security->context(), &updates);
  SSL_CTX_set_msg_callback(
      security->context(), [](int is_sent, int, int type, const void* message,
                              size_t, SSL*, void* count) {
        *static_cast<int*>(count) +=
            is_sent == 0 && type == SSL3_RT_HANDSHAKE &&
            *static_cast<const char*>(message) == SSL3_MT_KEY_UPDATE;
      });
  StreamPair pair(security, security);
  ASSERT_NE(pair.Speak(), "");
  const std::string datagram_key = pair.opener.ExportKey().first().id;
  for (int record = 0; record < 140'000; ++record) {
    ASSERT_EQ(pair.Send("frame").substr(4), "frame") << record;
  }
  EXPECT_EQ(updates, 2);
  EXPECT_EQ(pair.acceptor.ExportKey().first().id, datagram_key);
}

}  // namespace
}  // namespace cachalot
