#ifndef IO_LOCAL_TRANSLATOR_H_
#define IO_LOCAL_TRANSLATOR_H_

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/instant.h"
#include "io/local/client_codec.h"
#include "io/os/frame_writer.h"

namespace cachalot {

// Runs a ClientCodec for one connection: queues its bytes, keeps the request
// that is to be carried out next, and times a request that arrives slowly.
class Translator {
 public:
  static constexpr absl::Duration kRequestTimeMax = absl::Seconds(10);
  // How many bytes IsMeantBy() needs.
  static constexpr size_t kBytesToTell = 4;

  // Whether a stream begins like an HTTP request. Read as the length of a
  // frame, these bytes would exceed the limit.
  static bool IsMeantBy(absl::string_view first_bytes);

  // `out` is not owned and outlives this object.
  Translator(std::unique_ptr<ClientCodec> codec, FrameWriter* out)
      : codec_(std::move(codec)), out_(out) {}

  void Receive(FastInstant now, absl::string_view bytes);
  void Reply(FastInstant now, const LocalReply& reply);
  // Refuses the client if deadline() has passed.
  void OnTime(FastInstant now);

  std::optional<LocalRequest> TakeRequest() {
    return std::exchange(request_, std::nullopt);
  }
  std::vector<LocalRequest> TakeConcurrent() {
    return std::exchange(concurrent_, {});
  }
  // The client need not await one response before it sends the next request.
  bool is_concurrent() const { return is_concurrent_; }
  // A request is open that waits for no lock or event.
  bool will_answer_soon() const { return is_answering_ && !waits_; }
  // By when the rest of a request must arrive; Never() if none has begun.
  FastInstant deadline() const { return deadline_; }
  // The connection is to be closed once its bytes are sent.
  bool closes() const { return closes_; }

 private:
  void Take(FastInstant now, ClientCodec::Step step);

  const std::unique_ptr<ClientCodec> codec_;
  FrameWriter* const out_;
  std::optional<LocalRequest> request_;
  std::vector<LocalRequest> concurrent_;
  FastInstant deadline_ = FastInstant::Never();
  bool is_concurrent_ = false;
  bool is_answering_ = false;
  bool waits_ = false;  // the last request_
  bool closes_ = false;
};

}  // namespace cachalot

#endif  // IO_LOCAL_TRANSLATOR_H_
