#include "engine/jobs/job_port.h"

#include <utility>
#include <variant>

#include "engine/base/check.h"

namespace cachalot {

RequestId JobPort::Submit(const std::string& job, Request&& body) {
  last_request_ = last_request_.Next();
  const auto* const acquire = std::get_if<AcquireRequest>(&body);
  askers_[last_request_] = {job, acquire == nullptr ? "" : acquire->key};
  out_.requests.push_back({last_request_, std::move(body)});
  return last_request_;
}

void JobPort::Trace(const std::string& job, std::string text,
                    std::optional<JobDrop> drop) {
  out_.messages.push_back({.job = job,
                           .text = std::move(text),
                           .is_trace = true,
                           .drop = std::move(drop)});
}

JobPort::Asker JobPort::Take(RequestId request) {
  auto asker = askers_.extract(request);
  CHECK(!asker.empty()) << "request " << request << " is not open";
  return std::move(asker.mapped());
}

}  // namespace cachalot
