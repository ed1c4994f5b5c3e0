// What programs and their agents say to each other, here or over TLS.

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/check.h"
#include "io/local/access_rules.h"
#include "io/local/protocol.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/mutations.h"

namespace cachalot::local_fuzz {

void TakeInput(const std::string& input) {
  if (const auto request = DecodeLocalRequest(input); request.ok()) {
    static const AccessRules rules = *AccessRules::Parse("user:0 administer *");
    for (const Need& need : NeedsOf(ToClientRequest(LocalRequest(*request)))) {
      const absl::Status denied =
          rules.Check(Caller::OfCertificate("a"), need).status();
      CHECK(!denied.ok());
      CHECK(denied.message().size() <= kLocalTextBytesMax);
    }
  }
  if (const auto reply = DecodeLocalReply(input); reply.ok()) {
    CHECK(!EncodeLocal(*reply).empty());
  }
}

std::vector<std::string> Corpus() {
  return WithMutations(
      {EncodeLocal(LocalRequest{.operation = LocalOperation::kAcquire,
                                .lock = {.key = "key",
                                         .owner = "owner",
                                         .holding = {FencingToken(1)},
                                         .also = {{"other"}}}}),
       EncodeLocal(LocalRequest{.operation = LocalOperation::kListLocks,
                                .list = {"a", "b"}}),
       EncodeLocal(LocalReply{{.answer = {.locks = {{"key"}},
                                          .waiters = {{}},
                                          .members = {{}},
                                          .values = {"value"},
                                          .news = {{{}}}},
                               .leases = {{}}},
                              AgentStatus()})});
}

const FuzzTarget kTarget("local_fuzz", TakeInput, Corpus);

}  // namespace cachalot::local_fuzz
