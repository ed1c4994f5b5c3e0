#include "io/local/translator.h"

#include <algorithm>
#include <iterator>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"

namespace cachalot {

bool Translator::IsMeantBy(absl::string_view first_bytes) {
  return absl::c_all_of(first_bytes.substr(0, kBytesToTell), [](char byte) {
    return byte == ' ' || byte == '\r' || byte == '\n' ||
           absl::ascii_isupper(static_cast<unsigned char>(byte));
  });
}

void Translator::Receive(FastInstant now, absl::string_view bytes) {
  if (!closes_) Take(now, codec_->Receive(bytes));
}

void Translator::Reply(FastInstant now, const LocalReply& reply) {
  is_answering_ = false;
  if (!closes_) Take(now, codec_->Reply(reply));
}

void Translator::OnTime(FastInstant now) {
  if (deadline_ > now) return;
  Take(now, {.bytes = codec_->RefuseSlowSender(), .closes = true});
}

void Translator::Take(FastInstant now, ClientCodec::Step step) {
  if (!step.bytes.empty()) out_->AddUnframed(step.bytes);
  closes_ = step.closes;
  if (step.request.has_value()) {
    waits_ = step.request->lock.wait > absl::ZeroDuration();
    request_ = std::move(step.request);
    is_answering_ = true;
  }
  is_concurrent_ |= !step.concurrent.empty();
  if (concurrent_.empty()) {
    concurrent_ = std::move(step.concurrent);
  } else {
    absl::c_move(step.concurrent, std::back_inserter(concurrent_));
  }
  const bool is_timed = !closes_ && !is_answering_ && codec_->is_receiving();
  deadline_ = is_timed ? std::min(deadline_, now + kRequestTimeMax)
                       : FastInstant::Never();
}

}  // namespace cachalot
