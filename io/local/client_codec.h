#ifndef IO_LOCAL_CLIENT_CODEC_H_
#define IO_LOCAL_CLIENT_CODEC_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "io/local/protocol.h"

namespace cachalot {

// Translates a second protocol, such as HTTP, for one connection of a
// LocalServer. A codec does no I/O, and no decision of it depends on a clock.
class ClientCodec {
 public:
  // What the connection must do next, in this order.
  struct Step {
    std::string bytes;    // to send
    bool closes = false;  // once the bytes are sent
    // To carry out and pass to Reply(). No other follows before its reply.
    std::optional<LocalRequest> request;
    // The same, but their replies may come in any order.
    std::vector<LocalRequest> concurrent;
  };

  virtual ~ClientCodec() = default;

  // Takes bytes from the client. Bytes behind an open request are kept, up to a
  // limit, until that request is answered.
  virtual Step Receive(absl::string_view bytes) = 0;
  // Takes the reply to an open request.
  virtual Step Reply(const LocalReply& reply) = 0;
  // Whether a request has begun to arrive and is not complete.
  virtual bool is_receiving() const = 0;
  // The last bytes for a client that has taken too long to send its request.
  virtual std::string RefuseSlowSender() = 0;
};

using ClientCodecFactory = std::function<std::unique_ptr<ClientCodec>()>;

}  // namespace cachalot

#endif  // IO_LOCAL_CLIENT_CODEC_H_
