#include "io/discovery/background_lookup.h"

#include <future>
#include <memory>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/os/quiet_thread.h"

namespace cachalot {
namespace {

using Result = absl::StatusOr<std::vector<Address>>;

}  // namespace

absl::Status ResolveInBackground(HostPort name, EmptyHost empty_host,
                                 HostLookup lookup,
                                 std::function<void(Result)> done) {
  absl::StatusOr<std::thread> thread = StartQuietThread(
      [name = std::move(name), empty_host, lookup = std::move(lookup),
       done = std::move(done)] { done(Resolve(name, empty_host, lookup)); });
  if (!thread.ok()) return thread.status();
  thread->detach();
  return absl::OkStatus();
}

Result ResolveWithin(const HostPort& name, EmptyHost empty_host,
                     const HostLookup& lookup, absl::Duration timeout) {
  // What needs no lookup needs no thread.
  const bool is_lookup_free = name.literal.has_value() || name.host.empty();
  if (is_lookup_free) return Resolve(name, empty_host, lookup);
  // Shared with a lookup that may outlast whoever waits for it.
  auto promise = std::make_shared<std::promise<Result>>();
  std::future<Result> answer = promise->get_future();
  const absl::Status started = ResolveInBackground(
      name, empty_host, lookup,
      [promise](Result result) { promise->set_value(std::move(result)); });
  if (!started.ok()) return started;
  if (answer.wait_for(absl::ToChronoNanoseconds(timeout)) ==
      std::future_status::ready) {
    return answer.get();
  }
  return absl::UnavailableError(
      absl::StrCat("\"", name.text, "\": host \"", name.host,
                   "\": the name service did not answer in ",
                   absl::FormatDuration(timeout)));
}

}  // namespace cachalot
