#ifndef TOOLS_AGENT_HTTP_FIELD_READER_H_
#define TOOLS_AGENT_HTTP_FIELD_READER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "tools/agent/http/field_list.h"

namespace cachalot::tools {

// A client's text for an error message: quoted, escaped and cut short.
std::string QuoteInput(absl::string_view text);

// Reads the fields of a JSON object by name and type, and keeps the first
// error. A field that is null counts as absent. An absent or invalid field
// yields nothing. Each name is asked for once, and must outlive the reader.
class FieldReader {
 public:
  // In a query every value is a string, also a number or a boolean.
  enum class Source { kBody, kQuery };

  // `object` must outlive the reader.
  FieldReader(const Field* object, Source source);

  // The result lasts as long as the object.
  std::optional<absl::string_view> String(absl::string_view name,
                                          size_t bytes_max);
  // A string that may hold any bytes: the inverse of AddText().
  std::optional<std::string> Text(absl::string_view name, size_t bytes_max);
  std::optional<bool> Boolean(absl::string_view name);
  std::optional<uint32_t> Count(absl::string_view name, uint32_t max);
  std::optional<uint64_t> Number(absl::string_view name, uint64_t max);
  std::optional<absl::Duration> Duration(absl::string_view name);
  // In a query, an empty token counts as absent.
  std::optional<FencingToken> Token(absl::string_view name);
  std::vector<FencingToken> Tokens(absl::string_view name, size_t count_max);
  // Calls `read` for each object of an array.
  void Objects(absl::string_view name, size_t count_max,
               absl::FunctionRef<void(FieldReader&)> read);

  // Records that the field `name` has `problem`: "is missing; ...".
  void Fail(absl::string_view name, absl::string_view problem);

  // Errors: InvalidArgument (the object has a field that was never asked for,
  // or else the first error).
  absl::Status Finish() const;

  // The names that were asked for.
  std::vector<std::string> names() const;

 private:
  struct Asked {
    absl::string_view name;
    bool is_text = false;  // it has a companion in base64
  };

  // Null if the field is absent.
  const Field* Find(absl::string_view name);
  // The companion of `name` in the object; null if there is none.
  const Field* FindEncoded(absl::string_view name) const;
  const Field* FindArray(absl::string_view name, size_t count_max);
  bool CheckSize(absl::string_view name, size_t bytes, size_t bytes_max);
  // What precedes a name in a message, such as "also[2].".
  std::string Path() const;
  std::string DescribeUnknown(const std::string& name) const;

  const Field& object_;
  const Source source_;
  // For an item of Objects(): the reader that was last asked for its array.
  const FieldReader* parent_ = nullptr;
  size_t index_ = 0;  // in that array
  absl::InlinedVector<Asked, 24> asked_;
  size_t found_ = 0;  // of the object's fields
  absl::Status status_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_FIELD_READER_H_
