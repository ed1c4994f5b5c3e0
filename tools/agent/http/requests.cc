#include "tools/agent/http/requests.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "engine/base/checksum.h"
#include "engine/types/demand.h"
#include "engine/types/limits.h"
#include "tools/agent/http/cursor.h"
#include "tools/agent/http/json_body.h"
#include "tools/agent/http/query.h"
#include "tools/agent/http/replies.h"

namespace cachalot::tools {
namespace {

constexpr uint32_t kCountMax = std::numeric_limits<uint32_t>::max();
constexpr size_t kWordBytesMax = 128;  // a mode, a cursor or a secret
constexpr size_t kSecretBytesMin = 16;

std::string ReadKey(FieldReader& fields) {
  std::string key = fields.Text("key", limits::kKeyBytesMax).value_or("");
  if (key.empty()) fields.Fail("key", "is missing or empty; name the lock");
  return key;
}

FencingToken ReadToken(FieldReader& fields) {
  const FencingToken token = fields.Token("token").value_or(FencingToken());
  if (token.IsNone()) {
    fields.Fail("token",
                "is missing; send the token that /v1/acquire returned");
  }
  return token;
}

void ReadKeyAndToken(FieldReader& fields, LocalRequest& request) {
  request.lock.key = ReadKey(fields);
  request.token = ReadToken(fields);
}

// Zero if there is none.
uint64_t ReadSecret(FieldReader& fields, const char* name) {
  const std::optional<absl::string_view> secret =
      fields.String(name, kWordBytesMax);
  if (!secret.has_value()) return 0;
  if (secret->size() < kSecretBytesMin) {
    fields.Fail(name, absl::StrCat("is too short; send at least ",
                                   kSecretBytesMin, " random characters"));
  }
  return Checksum(*secret) | 1;
}

// Who the caller is, for locks that any agent may have granted.
void ReadHolder(FieldReader& fields, LocalRequest& request) {
  request.is_portable = true;
  request.secret = ReadSecret(fields, "secret");
  request.first_caller =
      absl::StrCat(fields.String("first_caller", kWordBytesMax).value_or(""));
  // Such a client passes a lifeline if it wants its death to count.
  request.has_lifeline = request.secret != 0;
}

void RequireSecret(FieldReader& fields, const LocalRequest& request) {
  if (request.secret != 0) return;
  fields.Fail(
      "secret",
      "is missing; send one random string with all requests of this client");
}

void ReadOwnLock(FieldReader& fields, LocalRequest& request) {
  ReadKeyAndToken(fields, request);
  ReadHolder(fields, request);
}

// Zero if it is absent.
absl::Duration ReadTtl(FieldReader& fields) {
  const std::optional<absl::Duration> ttl = fields.Duration("ttl");
  if (ttl.has_value() && (*ttl < limits::TtlMin() || *ttl > limits::TtlMax())) {
    fields.Fail(
        "ttl",
        absl::StrCat("is ", absl::FormatDuration(*ttl), "; it must be from ",
                     absl::FormatDuration(limits::TtlMin()), " to ",
                     absl::FormatDuration(limits::TtlMax())));
  }
  return ttl.value_or(absl::ZeroDuration());
}

absl::Duration ReadWait(FieldReader& fields) {
  return std::min(fields.Duration("wait").value_or(absl::ZeroDuration()),
                  limits::WaitMax());
}

LockMode ReadMode(FieldReader& fields) {
  const std::optional<absl::string_view> name =
      fields.String("mode", kWordBytesMax);
  if (!name.has_value()) return LockMode::kExclusive;
  const std::optional<LockMode> mode =
      ParseLockMode(absl::AsciiStrToLower(*name));
  if (mode.has_value()) return *mode;
  std::string problem = absl::StrCat("is ", QuoteInput(*name), "; use one of");
  for (size_t i = 0; i < kLockModes; ++i) {
    absl::StrAppend(&problem, i == 0 ? " " : ", ",
                    LockModeName(static_cast<LockMode>(i)));
  }
  fields.Fail("mode", problem);
  return LockMode::kExclusive;
}

Demand ReadDemand(FieldReader& fields) {
  const LockMode mode = ReadMode(fields);
  const uint32_t permits = fields.Count("permits", kPermitsMax).value_or(0);
  const uint32_t takes =
      fields.Count("takes", kPermitsMax).value_or(permits == 0 ? 0 : 1);
  if (permits == 0) {
    if (takes != 0)
      fields.Fail("takes",
                  R"(needs "permits"; set it to the size of the semaphore)");
  } else if (mode != LockMode::kExclusive) {
    fields.Fail("mode",
                R"(does not apply to a semaphore; omit it or "permits")");
  } else if (takes == 0 || takes > permits) {
    fields.Fail(
        "takes",
        absl::StrCat("must be from 1 to \"permits\", which is ", permits));
  }
  return {.mode = mode,
          .permits = static_cast<uint16_t>(permits),
          .takes = static_cast<uint16_t>(takes)};
}

// What an acquire and a renewal have in common.
void ReadLease(FieldReader& fields, LocalRequest& request) {
  request.lock.ttl = ReadTtl(fields);
  request.release_on_disconnect =
      fields.Boolean("release_on_disconnect").value_or(false);
  // The client learns of a revocation only when it asks.
  request.lock.releases_itself = true;
}

// What identifies an acquire.
void ReadClaim(FieldReader& fields, LocalRequest& request) {
  AcquireRequest& lock = request.lock;
  lock.key = ReadKey(fields);
  ReadHolder(fields, request);
  lock.demand = ReadDemand(fields);
  fields.Objects("also", limits::kKeysPerClaimMax - 1,
                 [&lock](FieldReader& item) {
                   lock.also.push_back({ReadKey(item), ReadDemand(item)});
                 });
  const std::optional<absl::string_view> idempotency_key =
      fields.String("idempotency_key", kIdempotencyKeyBytesMax);
  if (idempotency_key == "") {
    fields.Fail("idempotency_key",
                "is empty; send a random string, or omit it");
  }
  request.idempotency_key = absl::StrCat(idempotency_key.value_or(""));
}

void RequireIdempotencyKey(FieldReader& fields, const LocalRequest& request) {
  if (!request.idempotency_key.empty()) return;
  fields.Fail("idempotency_key", "is missing; it names the acquire");
}

void ReadCancel(FieldReader& fields, LocalRequest& request) {
  ReadClaim(fields, request);
  RequireIdempotencyKey(fields, request);
}

void ReadAcquire(FieldReader& fields, LocalRequest& request) {
  AcquireRequest& lock = request.lock;
  ReadClaim(fields, request);
  ReadLease(fields, request);
  if (lock.ttl == absl::ZeroDuration()) {
    fields.Fail("ttl",
                R"(is missing; set the length of the lease, such as "30s")");
  }
  lock.wait = ReadWait(fields);
  lock.owner = fields.Text("owner", limits::kOwnerBytesMax).value_or("");
  lock.holding = fields.Tokens("holding", limits::kHoldingMax);
  lock.delay = fields.Duration("delay").value_or(absl::ZeroDuration());
  if (lock.delay > limits::DelayMax()) {
    fields.Fail("delay",
                absl::StrCat("must be at most ",
                             absl::FormatDuration(limits::DelayMax())));
  }
  request.in_background = fields.Boolean("background").value_or(false);
  if (request.in_background) {
    RequireSecret(fields, request);
    RequireIdempotencyKey(fields, request);
  }
}

void ReadRenew(FieldReader& fields, LocalRequest& request) {
  ReadOwnLock(fields, request);
  ReadLease(fields, request);
  request.new_secret = ReadSecret(fields, "new_secret");
  if (request.new_secret != 0) RequireSecret(fields, request);
}

void ReadRenewMany(FieldReader& fields, LocalRequest& request) {
  ReadHolder(fields, request);
  request.release_on_disconnect =
      fields.Boolean("release_on_disconnect").value_or(false);
  fields.Objects("locks", kLeasesPerRequestMax, [&request](FieldReader& item) {
    request.leases.push_back({ReadKey(item), ReadToken(item), ReadTtl(item)});
  });
  if (request.leases.empty()) {
    fields.Fail("locks", "is missing or empty; list the locks to renew");
  }
}

void ReadRenewShared(FieldReader& fields, LocalRequest& request) {
  ReadOwnLock(fields, request);
  RequireSecret(fields, request);
  ReadLease(fields, request);
  if (!request.lock.key.empty() && !IsAnchor(request.lock.key)) {
    fields.Fail("key", absl::StrCat("is not that of an anchor, which is \"",
                                    kAnchorPrefix, "NAME SCOPE\""));
  }
  SharedRenewal& shared = request.shared.Make();
  shared.number =
      fields.Number("number", SharedRenewal::kNumberMax).value_or(0);
  if (shared.number == 0)
    fields.Fail("number", "is missing or zero; count the renewals from 1");
  shared.attach = fields.Tokens("attach", SharedRenewal::kAttachMax);
  shared.detach = fields.Tokens("detach", SharedRenewal::kDetachMax);
  shared.is_partial = fields.Boolean("partial").value_or(false);
}

void ReadAwaitNotices(FieldReader& fields, LocalRequest& request) {
  ReadHolder(fields, request);
  RequireSecret(fields, request);
  request.lock.wait = ReadWait(fields);
}

void ReadRelease(FieldReader& fields, LocalRequest& request) {
  ReadOwnLock(fields, request);
  request.member =
      fields
          .Text("heir", std::max(limits::kNameBytesMax, limits::kOwnerBytesMax))
          .value_or("");
  request.is_lost = fields.Boolean("lost").value_or(false);
}

void ReadSetValue(FieldReader& fields, LocalRequest& request) {
  ReadOwnLock(fields, request);
  const std::optional<std::string> value =
      fields.Text("value", limits::kValueBytesMax);
  if (!value.has_value()) {
    fields.Fail("value",
                R"(is missing; send a string, or "" to clear the value)");
  }
  request.value = value.value_or("");
  request.stays = fields.Boolean("stays").value_or(false);
  request.write_number =
      fields.Number("number", limits::kWriteNumberMax).value_or(0);
}

void ReadRevoke(FieldReader& fields, LocalRequest& request) {
  request.lock.key = ReadKey(fields);
  request.token = fields.Token("token").value_or(FencingToken());
  request.reason = fields.Text("reason", limits::kReasonBytesMax).value_or("");
  if (request.reason.empty()) {
    fields.Fail("reason",
                "is missing or empty; tell the holder why it loses the lock");
  }
}

void ReadGet(FieldReader& fields, LocalRequest& request) {
  request.lock.key = ReadKey(fields);
  request.with_events = fields.Boolean("events").value_or(false);
}

void ReadListLocks(FieldReader& fields, LocalRequest& request) {
  request.list = {
      .prefix = fields.Text("prefix", limits::kKeyBytesMax).value_or(""),
      .after = fields.Text("after", limits::kKeyBytesMax).value_or(""),
      .after_token = fields.Token("after_token").value_or(FencingToken()),
      .limit = fields.Count("limit", kCountMax).value_or(0)};
}

void ReadListWaiters(FieldReader& fields, LocalRequest& request) {
  request.lock.key = ReadKey(fields);
  request.skip = fields.Count("skip", kCountMax).value_or(0);
  request.list.limit = fields.Count("limit", kCountMax).value_or(0);
}

void ReadWatch(FieldReader& fields, LocalRequest& request) {
  const std::string key = fields.Text("key", limits::kKeyBytesMax).value_or("");
  const std::optional<std::string> prefix =
      fields.Text("prefix", limits::kKeyBytesMax);
  if (key.empty() && !prefix.has_value()) {
    fields.Fail(
        "key",
        R"(is missing or empty; send it or "prefix", which is empty for all locks)");
  } else if (!key.empty() && !prefix.value_or("").empty()) {
    fields.Fail("key", R"(conflicts with "prefix"; send only one of them)");
  }
  request.is_prefix = key.empty();
  request.lock.key = key.empty() ? prefix.value_or("") : key;
  const std::optional<EventCursor> cursor =
      ParseCursor(fields.String("cursor", kWordBytesMax).value_or(""));
  if (!cursor.has_value()) {
    fields.Fail(
        "cursor",
        "is not a cursor; send one that /v1/events or /v1/lock returned");
  }
  request.from = cursor.value_or(EventCursor());
  request.lock.wait = ReadWait(fields);
}

void ReadHello(FieldReader& /*fields*/, LocalRequest& request) {
  request.is_greeting = true;
}

void ReadNothing(FieldReader& /*fields*/, LocalRequest& /*request*/) {}

constexpr absl::string_view kPathPrefix = "/v1/";
constexpr HttpRoute kRoutes[] = {
    {"POST", "/v1/acquire", LocalOperation::kAcquire, ReadAcquire},
    {"POST", "/v1/renew", LocalOperation::kRenew, ReadRenew},
    {"POST", "/v1/renew-many", LocalOperation::kRenewMany, ReadRenewMany},
    {"POST", "/v1/renew-shared", LocalOperation::kRenewShared, ReadRenewShared},
    {"POST", "/v1/notices", LocalOperation::kAwaitNotices, ReadAwaitNotices},
    {"POST", "/v1/cancel", LocalOperation::kRelease, ReadCancel},
    {"POST", "/v1/check", LocalOperation::kCheck, ReadOwnLock},
    {"POST", "/v1/release", LocalOperation::kRelease, ReadRelease},
    {"POST", "/v1/detach", LocalOperation::kKeep, ReadOwnLock},
    {"POST", "/v1/value", LocalOperation::kSetValue, ReadSetValue},
    {"POST", "/v1/verify", LocalOperation::kVerify, ReadKeyAndToken},
    {"POST", "/v1/revoke", LocalOperation::kRevoke, ReadRevoke},
    {"GET", "/v1/lock", LocalOperation::kGet, ReadGet},
    {"GET", "/v1/locks", LocalOperation::kListLocks, ReadListLocks},
    {"GET", "/v1/waiters", LocalOperation::kListWaiters, ReadListWaiters},
    {"GET", "/v1/events", LocalOperation::kWatch, ReadWatch},
    {"GET", "/v1/members", LocalOperation::kListMembers, ReadNothing},
    {"GET", "/v1/hello", LocalOperation::kStatus, ReadHello},
    {"GET", "/v1/status", LocalOperation::kStatus, ReadNothing},
};

absl::Status ParseFields(const HttpRequest& http, FieldList& fields) {
  if (http.method != "POST") {
    if (http.body.empty()) return ParseQuery(http.query, fields);
    return absl::InvalidArgumentError(
        "a GET request takes no body; send its fields in the query");
  }
  if (http.query.empty()) return ParseJsonBody(http.body, fields);
  return absl::InvalidArgumentError(
      "a POST request takes no query; send its fields in a JSON body");
}

// Treats the header Idempotency-Key as the field of the same meaning.
absl::Status MergeIdempotencyKey(const std::string& header, FieldList& fields) {
  const Field* const field = fields.root().Find("idempotency_key");
  if (field != nullptr && field->type != Field::Type::kNull &&
      (field->type != Field::Type::kString || field->text != header)) {
    return absl::InvalidArgumentError(
        R"("idempotency_key" differs from the header Idempotency-Key; send only one of them)");
  }
  fields.SetString("idempotency_key", header);
  return absl::OkStatus();
}

std::optional<HttpResponse> ReadRoute(const HttpRoute& route,
                                      const Field& object,
                                      FieldReader::Source source,
                                      bool keeps_alive, LocalRequest& request) {
  request.operation = route.operation;
  FieldReader fields(&object, source);
  route.read(fields, request);
  // The lock would be free while its holder counts on valid_ms.
  if (request.release_on_disconnect && !keeps_alive) {
    fields.Fail("release_on_disconnect",
                "needs a connection that stays open; use HTTP/1.1 without "
                "\"Connection: close\"");
  }
  const absl::Status status = fields.Finish();
  if (status.ok()) return std::nullopt;
  return InvalidRequest(HttpStatus::kBadRequest, status.message());
}

// `name` is a path without kPathPrefix.
const HttpRoute* FindRoute(absl::string_view name) {
  const HttpRoute* const route =
      absl::c_find_if(kRoutes, [name](const HttpRoute& each) {
        return each.path.substr(kPathPrefix.size()) == name;
      });
  return route == std::end(kRoutes) ? nullptr : route;
}

HttpResponse RefusePath(absl::string_view path) {
  const auto format = [](std::string* out, const HttpRoute& route) {
    absl::StrAppend(out, route.method, " ", route.path);
  };
  return InvalidRequest(
      HttpStatus::kNotFound,
      absl::StrCat("unknown path ", QuoteInput(path), "; use one of ",
                   absl::StrJoin(kRoutes, ", ", format)));
}

}  // namespace

absl::Span<const HttpRoute> HttpRoutes() { return kRoutes; }

std::optional<HttpResponse> ReadRequest(absl::string_view route_name,
                                        const Field& body,
                                        LocalRequest& request) {
  const HttpRoute* const route = FindRoute(route_name);
  if (route == nullptr)
    return RefusePath(absl::StrCat(kPathPrefix, route_name));
  return ReadRoute(*route, body, FieldReader::Source::kBody,
                   /*keeps_alive=*/true, request);
}

std::optional<HttpResponse> ReadRequest(const HttpRequest& http,
                                        LocalRequest& request) {
  absl::string_view name = http.path;
  const HttpRoute* const route =
      absl::ConsumePrefix(&name, kPathPrefix) ? FindRoute(name) : nullptr;
  if (route == nullptr) return RefusePath(http.path);
  if (route->method != (http.method == "HEAD" ? "GET" : http.method)) {
    HttpResponse response =
        InvalidRequest(HttpStatus::kMethodNotAllowed,
                       absl::StrCat(route->path, " does not support ",
                                    http.method, "; use ", route->method));
    response.allow = absl::StrCat(route->method);
    return response;
  }
  FieldList fields;
  absl::Status status = ParseFields(http, fields);
  if (status.ok() && route->operation == LocalOperation::kAcquire &&
      http.idempotency_key.has_value()) {
    status = MergeIdempotencyKey(*http.idempotency_key, fields);
  }
  if (!status.ok())
    return InvalidRequest(HttpStatus::kBadRequest, status.message());
  return ReadRoute(*route, fields.root(),
                   route->method == "GET" ? FieldReader::Source::kQuery
                                          : FieldReader::Source::kBody,
                   http.keeps_alive, request);
}

}  // namespace cachalot::tools
