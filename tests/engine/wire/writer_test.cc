#include "engine/wire/writer.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "engine/wire/wire_generated.h"
#include "flatbuffers/flatbuffers.h"
#include "gtest/gtest.h"

namespace cachalot::codec {
namespace {

// Acquires, which have fields of every size and alignment; each field is left
// out half of the time.
std::string WriteAcquires(uint64_t seed, bool by_library) {
  Random random(seed, "writer");
  Writer writer(/*size_hint=*/64);
  flatbuffers::FlatBufferBuilder& builder = writer.builder();
  const auto number = [&] { return random.Below(2) * random.Next(); };
  const auto flag = [&] { return random.Below(2) == 1; };
  const auto bytes = [&](size_t size) -> Offset<Vector<uint8_t>> {
    if (!by_library || size == 0) return writer.Bytes(std::string(size, 'b'));
    return builder.CreateVector(std::vector<uint8_t>(size, 'b'));
  };
  const auto text = [&](size_t size) -> Offset<flatbuffers::String> {
    if (!by_library || size == 0) return writer.Text(std::string(size, 't'));
    return builder.CreateString(std::string(size, 't'));
  };
  const wire::SessionId session({1, 2}, 3);
  const wire::Demand demand(wire::LockMode::Shared, 4, 5);
  Offset<wire::Acquire> last;
  for (int i = 0; i < 40; ++i) {
    // Each layout comes twice, so that vtables are shared.
    random = Random(seed * 100 + static_cast<uint64_t>(i % 20), "writer");
    const auto key = bytes(number() % 9);
    const auto owner = text(number() % 9);
    const auto client = text(number() % 9);
    const std::vector<uint64_t> n = {number(), number(), number(), number(),
                                     number(), number(), number(), number()};
    const std::vector<bool> f = {flag(), flag(), flag(), flag(), flag()};
    last = wire::CreateAcquire(
        builder, f[0] ? &session : nullptr, n[0], n[1],
        static_cast<int64_t>(n[2]), key, owner, f[1], f[2] ? &demand : nullptr,
        Offset<Vector<const wire::Token*>>(),
        Offset<Vector<Offset<wire::KeyDemand>>>(), static_cast<uint16_t>(n[3]),
        f[3], f[4], client, n[4], n[5], n[6], static_cast<int64_t>(n[7]));
  }
  return std::string(writer.Finish(last, "TEST"));
}

TEST(WriterTest, WritesTheSameBytesAsTheLibrary) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    ASSERT_EQ(WriteAcquires(seed, /*by_library=*/false),
              WriteAcquires(seed, /*by_library=*/true))
        << "seed " << seed;
  }
}

}  // namespace
}  // namespace cachalot::codec
