// The reader of request bodies gives the same fields and refusals as its
// predecessor.

#include <regex>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gtest/gtest.h"
#include "rapidcheck.h"
#include "tests/properties/former_json_body.h"
#include "tools/agent/http/json_body.h"

namespace cachalot::tools {
namespace {

std::string DrawScalar() {
  return *rc::gen::element<std::string>(
      "null", "true", "false", "0", "-0", "-7", "30", "1.50", "-0.0", "1e3",
      "1E-400", "1e999", "18446744073709551615", "18446744073709551616",
      "-9223372036854775808", "-9223372036854775809", R"("")", R"("report")",
      R"("a\n\"\\\/\u0000")", R"("\ud83d\ude00")", R"("\ude00")", R"("\ud83d")",
      "\"\xc3\xa9\"", "\"\xc3\"", "\"\xed\xa0\x80\"", "\"\t\"");
}

std::string DrawName() {
  return *rc::gen::weightedOneOf<std::string>(
      {{8, rc::gen::map(rc::gen::inRange(0, 4000),
                        [](int n) { return absl::StrCat("\"f", n, "\""); })},
       {1, rc::gen::element<std::string>(R"("")", R"("k")", R"("\u006b")")}});
}

// `shape` makes a few texts deeper, wider or larger than the limits.
std::string DrawValue(int depth, int shape) {
  const bool is_deep = shape == 0 && depth < 10;
  if (!is_deep && depth > 0 && (depth > 2 || *rc::gen::inRange(0, 3) > 0))
    return shape < 3 ? "1" : DrawScalar();
  const bool is_object =
      shape != 2 ? depth == 0 || *rc::gen::arbitrary<bool>() : depth == 0;
  int count = is_deep ? 1 : *rc::gen::inRange(0, 4);
  if (shape == 1 && depth == 0) count = 63 + count;
  if (shape == 2 && depth == 1) count = 2044 + count;
  std::vector<std::string> items;
  for (int i = 0; i < count; ++i) {
    items.push_back(
        absl::StrCat(is_object ? DrawName() + ": " : "",
                     count > 2000 ? "1" : DrawValue(depth + 1, shape)));
  }
  return absl::StrCat(is_object ? "{" : "[", absl::StrJoin(items, ","),
                      is_object ? "}" : "]");
}

std::string DrawBody() {
  std::string body = DrawValue(0, *rc::gen::inRange(0, 30));
  if (*rc::gen::inRange(0, 8) == 0) body.insert(0, "\xef\xbb\xbf");
  for (int edits = *rc::gen::inRange(-3, 3); edits > 0; --edits) {
    const size_t at = *rc::gen::inRange<size_t>(0, body.size() + 1);
    body.replace(
        at, *rc::gen::inRange<size_t>(0, 2), *rc::gen::inRange<size_t>(0, 2),
        *rc::gen::elementOf(std::string("{}[]\",:\\ \r\n-+.e01u\xff")));
  }
  return body;
}

std::string Describe(const Field& field) {
  std::string text = absl::StrCat(static_cast<int>(field.type), " ", field.name,
                                  "=", field.text, " ", field.size, "(");
  for (const Field& inner : field) absl::StrAppend(&text, Describe(inner), ",");
  return text + ")";
}

template <typename Reader>
std::string Read(Reader parse, const std::string& body) {
  FieldList fields;
  const absl::Status status = parse(body, fields);
  return status.ok() ? Describe(fields.root()) : status.ToString();
}

TEST(JsonReadersTest, GiveTheSameFieldsAndRefusals) {
  EXPECT_TRUE(rc::check([] {
    const std::string body = *rc::gen::resize(100, rc::gen::exec(DrawBody));
    // Only the former reader refuses a huge exponent in a small number.
    static const std::regex small(R"(0(\.\d+)?[eE]\+?\d{3})");
    RC_PRE(!std::regex_search(body, small));
    const std::string former = Read(ParseJsonBodyFormerly, body);
    RC_TAG(former.substr(0, former.starts_with("INVALID") ? 34 : 1));
    RC_ASSERT(Read(ParseJsonBody, body) == former);
  }));
}

}  // namespace
}  // namespace cachalot::tools
