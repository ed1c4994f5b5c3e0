// openapi.yaml and the manual's examples agree with the codec.

#include <algorithm>
#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/tools/agent/http/exchange.h"
#include "tools/agent/http/field_list.h"
#include "tools/agent/http/field_reader.h"
#include "tools/agent/http/requests.h"
#include "tools/agent/http/stream_codec.h"

namespace cachalot::tools {
namespace {

using testing::IsEmpty;
using testing::UnorderedElementsAreArray;

// Not UTF-8, so that each text also has its form in base64.
constexpr char kBinary[] = "\xff";

// A reply with everything that a response can show.
LocalReply FullReply() {
  const absl::Duration second = absl::Seconds(1);
  const Demand permits = {.permits = 2, .takes = 1};
  const LockInfo lock = {.key = kBinary,
                         .token = FencingToken(7),
                         .holder_name = kBinary,
                         .owner = kBinary,
                         .revoke_reason = kBinary,
                         .is_cached = true,
                         .has_value = true,
                         .delay_remaining = second,
                         .waits_for = kBinary,
                         .client = kBinary};
  const WaiterInfo waiter = {.name = kBinary,
                             .owner = kBinary,
                             .waits_for = kBinary,
                             .client = kBinary};
  LocalReply reply = {{.answer = {.outcome = Outcome::kOk,
                                  .token = lock.token,
                                  .holder = lock,
                                  .locks = {lock, lock, {.key = "unheld"}},
                                  .waiters = {waiter, {.demand = permits}},
                                  .text = kBinary,
                                  .values = {kBinary}},
                       .belief = second,
                       .loss = LossReason::kRevoked,
                       .orders_writes = true,
                       .leases = {{.key = kBinary,
                                   .token = lock.token,
                                   .outcome = Outcome::kOk,
                                   .text = kBinary,
                                   .loss = LossReason::kRevoked,
                                   .idempotency_key = "k"}}},
                      AgentStatus()};
  Answer& answer = reply.answer;
  answer.locks[1].demand = permits;
  for (size_t mode = 0; mode < kLockModes; ++mode) {
    answer.waiters.push_back({.demand = {.mode = static_cast<LockMode>(mode)}});
  }
  for (int kind = 0; kind <= static_cast<int>(LockEvent::Kind::kSessionEnded);
       ++kind) {
    answer.news.events.push_back({static_cast<LockEvent::Kind>(kind), kBinary,
                                  lock.token, kBinary, kBinary,
                                  kind == 0 ? permits : Demand(), kBinary});
  }
  for (int state = 0; state <= static_cast<int>(MemberState::kLeft); ++state) {
    answer.members.push_back({.name = kBinary,
                              .state = static_cast<MemberState>(state),
                              .role = MemberRole::kVoter,
                              .zone = kBinary});
  }
  for (int role = 0; role <= static_cast<int>(MemberRole::kLeader); ++role) {
    answer.members.push_back(
        {.state = MemberState::kAlive, .role = static_cast<MemberRole>(role)});
  }
  return reply;
}

bool HasType(const Json& value, const std::string& type) {
  return type == "integer" ? value.is_number_integer()
                           : type == value.type_name();
}

class OpenApiTest : public testing::Test {
 protected:
  // Follows references. `allOf` only adds a description to one.
  const Json& Resolve(const Json& node) const {
    if (node.contains("allOf")) return Resolve(node.at("allOf").at(0));
    // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): part of `spec_`
    if (!node.contains("$ref")) return node;
    return Resolve(
        spec_.at(Json::json_pointer(ReadText(node, "$ref").substr(1))));
  }

  const Json& OperationOf(const HttpRoute& route) const {
    return spec_.at("paths")
        .at(absl::StrCat(route.path))
        .at(absl::AsciiStrToLower(route.method));
  }

  const Json& SchemaOf(const Json& message) const {
    return Resolve(
        Resolve(message).at("content").at("application/json").at("schema"));
  }

  // The fields of a route's body or query, as the schema of an object.
  Json RequestSchema(const HttpRoute& route) const {
    const Json& operation = OperationOf(route);
    if (route.method == "POST") return SchemaOf(operation.at("requestBody"));
    Json schema = {{"type", "object"}, {"properties", Json::object()}};
    for (const Json& reference : operation.value("parameters", Json::array())) {
      const Json& parameter = Resolve(reference);
      schema["properties"][ReadText(parameter, "name")] =
          parameter.at("schema");
    }
    return schema;
  }

  // A value with all the fields that `node` describes.
  Json Example(const Json& node) const {
    const Json& schema = Resolve(node);
    const std::string type = ReadText(schema, "type");
    if (schema.contains("example")) return schema.at("example");
    if (schema.contains("enum")) return schema.at("enum").at(0);
    if (type == "integer") return 1;
    if (type == "boolean") return true;
    if (type == "array") return Json::array({Example(schema.at("items"))});
    if (type == "string")
      return ReadText(schema, "format") == "byte" ? "/w==" : "1s";
    Json object = Json::object();
    for (const auto& field : schema.at("properties").items()) {
      object[field.key()] = Example(field.value());
    }
    return object;
  }

  // A request with all documented fields that go together.
  std::string FullRequest(const HttpRoute& route) const {
    Json fields = Example(RequestSchema(route));
    if (route.operation == LocalOperation::kRenewShared)
      fields.erase("key_base64");
    if (route.method == "POST") return Post(route.path, fields.dump());
    if (route.operation == LocalOperation::kWatch) {
      for (const char* const name : {"prefix", "prefix_base64", "cursor"})
        fields.erase(name);
    }
    std::string target = absl::StrCat(route.path, "?");
    for (const auto& field : fields.items()) {
      const Json& value = field.value();
      absl::StrAppend(
          &target, field.key(), "=",
          value.is_string() ? value.get<std::string>() : value.dump(), "&");
    }
    return Get(target);
  }

  void Validate(const Json& value, const Json& node, const std::string& where) {
    const Json& schema = Resolve(node);
    ASSERT_TRUE(HasType(value, ReadText(schema, "type"))) << where;
    if (schema.contains("enum")) {
      EXPECT_TRUE(std::ranges::contains(schema.at("enum"), value))
          << where << " is " << value;
    }
    if (value.is_array()) {
      for (const Json& item : value)
        Validate(item, schema.at("items"), where + "[]");
    }
    if (value.is_object()) ValidateFields(value, schema, where);
  }

  void ValidateFields(const Json& object, const Json& schema,
                      const std::string& where) {
    for (const Json& name : schema.at("required")) {
      EXPECT_TRUE(object.contains(name.get<std::string>()))
          << where << " lacks " << name;
    }
    const Json& properties = schema.at("properties");
    for (const auto& field : object.items()) {
      const std::string path = absl::StrCat(where, ".", field.key());
      if (properties.contains(field.key())) {
        seen_.insert(&properties.at(field.key()));
        Validate(field.value(), properties.at(field.key()), path);
      } else {
        EXPECT_TRUE(schema.value("additionalProperties", false))
            << path << " is not documented";
      }
    }
  }

  void ValidateResponse(const HttpRoute& route, LocalReply reply) {
    if (route.path == "/v1/hello") {
      reply.greeting.Make() = {.member_name = kBinary,
                               .cluster_name = kBinary,
                               .caller = kBinary,
                               .outage = kBinary,
                               .scopes = {"jobs/"}};
    }
    const Response response = Exchange(FullRequest(route), reply);
    const std::string status = response.status == 200
                                   ? "200"
                                   : absl::StrCat(response.status / 100, "XX");
    Validate(response.body,
             SchemaOf(OperationOf(route).at("responses").at(status)),
             absl::StrCat(route.path));
  }

  // The fields of response schemas that no response had.
  std::vector<std::string> UnseenFields() const {
    std::vector<std::string> unseen;
    for (const auto& schema : spec_.at("components").at("schemas").items()) {
      // Only requests forbid additional fields.
      if (!schema.value().contains("properties") ||
          !schema.value().value("additionalProperties", true))
        continue;
      for (const auto& field : schema.value().at("properties").items()) {
        if (!seen_.contains(&field.value()))
          unseen.push_back(absl::StrCat(schema.key(), ".", field.key()));
      }
    }
    return unseen;
  }

  const Json spec_ =
      Json::parse(std::ifstream("tests/tools/agent/http/openapi.json"));
  std::set<const Json*> seen_;
};

TEST_F(OpenApiTest, HasExactlyTheRoutesEachWithItsOwnId) {
  std::set<std::string> ids;
  for (const HttpRoute& route : HttpRoutes()) {
    ids.insert(OperationOf(route).at("operationId").get<std::string>());
  }
  size_t operations = 0;
  for (const Json& path : spec_.at("paths")) operations += path.size();
  EXPECT_TRUE(spec_.at("paths").contains(kStreamPath));
  EXPECT_EQ(operations, HttpRoutes().size() + 1);
  EXPECT_EQ(ids.size(), HttpRoutes().size());
}

TEST_F(OpenApiTest, HasExactlyTheFieldsThatTheCodecReads) {
  const Field empty = {.type = Field::Type::kObject};
  for (const HttpRoute& route : HttpRoutes()) {
    FieldReader fields(&empty, FieldReader::Source::kBody);
    LocalRequest request;
    route.read(fields, request);
    const Json schema = RequestSchema(route);
    std::vector<std::string> documented;
    for (const auto& field : schema.at("properties").items())
      documented.push_back(field.key());
    EXPECT_THAT(documented, UnorderedElementsAreArray(fields.names()))
        << route.path;
  }
}

TEST_F(OpenApiTest, TheRequiredFieldsAreNecessaryAndSufficient) {
  for (const HttpRoute& route : HttpRoutes()) {
    if (route.method != "POST") continue;
    const Json schema = RequestSchema(route);
    // The other alternatives are the same fields in base64.
    Json required = schema.value("required", Json::array());
    for (const Json& name :
         schema.value("/anyOf/0/required"_json_pointer, Json::array()))
      required.push_back(name);
    Json body;
    for (const std::string name : required) {
      body[name] = Example(schema.at("properties").at(name));
    }
    EXPECT_EQ(Accepted(Post(route.path, body.dump())).operation,
              route.operation);
    for (const std::string name : required) {
      Json less = body;
      less.erase(name);
      EXPECT_FALSE(MakeHttpCodec()
                       ->Receive(Post(route.path, less.dump()))
                       .request.has_value())
          << route.path << " does not need " << name;
    }
  }
}

TEST_F(OpenApiTest, HasExactlyTheFieldsOfTheResponses) {
  for (const HttpRoute& route : HttpRoutes()) {
    ValidateResponse(route,
                     {{.answer = {.outcome = Outcome::kOk}}, AgentStatus()});
    LocalReply reply = FullReply();
    for (int outcome = 0; outcome <= static_cast<int>(Outcome::kDeadlock);
         ++outcome) {
      reply.answer.outcome = static_cast<Outcome>(outcome);
      ValidateResponse(route, reply);
    }
  }
  EXPECT_THAT(UnseenFields(), IsEmpty());
}

TEST(HttpPageTest, ItsRequestsAreAccepted) {
  std::ifstream file("tools/docs/http.md");
  const std::string page(std::istreambuf_iterator<char>(file), {});
  const std::regex example(
      R"((?:-d '([^']*)'[\s\\]+)?'?https?://[\w.:]+(/v1/[^\s']+))");
  int count = 0;
  for (std::sregex_iterator at(page.begin(), page.end(), example), end;
       at != end; ++at, ++count) {
    const std::smatch& match = *at;
    SCOPED_TRACE(match.str());
    Accepted(match[1].matched ? Post(match.str(2), match.str(1))
                              : Get(match.str(2)));
  }
  EXPECT_EQ(count, 5);
}

}  // namespace
}  // namespace cachalot::tools
