#include "tests/engine/storage/memory_generator.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/check.h"
#include "engine/base/checksum.h"
#include "engine/base/random.h"
#include "engine/storage/memory_file.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

constexpr size_t kChecksumBytes = 8;

void CheckOne(absl::string_view cluster_name, absl::string_view bytes) {
  const absl::StatusOr<Memory> memory = DecodeMemory(cluster_name, bytes);
  // The byte after the magic. Earlier formats are read, and written no more.
  const bool is_old = bytes.size() > 16 && bytes[16] < char{kMemoryFormat};
  if (memory.ok() && !is_old) {
    CHECK(EncodeMemory(cluster_name, *memory) == bytes);
  }
}

}  // namespace

NamedMemory DrawMemory(uint64_t seed) {
  Random random(seed, "memory");
  NamedMemory drawn;
  const size_t name_size =
      static_cast<size_t>(random.Between(1, limits::kNameBytesMax));
  for (size_t i = 0; i < name_size; ++i) {
    drawn.cluster_name += static_cast<char>(random.Below(256));
  }
  Memory& memory = drawn.memory;
  memory.starts = random.Between(1, kStartsMax);
  if (random.Chance(4, 5)) memory.cluster = {random.Next(), random.Next()};
  memory.tokens_seen = FencingToken(random.Next() >> (1 + random.Below(63)));
  const uint64_t peers =
      random.Chance(1, 5) ? limits::kSeedsMax : random.Below(6);
  for (uint64_t i = 0; i < peers; ++i) {
    Address peer;
    for (uint8_t& byte : peer.ip)
      byte = static_cast<uint8_t>(random.Below(256));
    peer.port = static_cast<uint16_t>(random.Between(1, 65535));
    memory.peers.push_back(peer);
  }
  memory.has_left = random.Chance(1, 3);
  memory.is_over = random.Chance(1, 3);
  memory.is_lost = random.Chance(1, 3);
  memory.has_given_up = random.Chance(1, 3);
  if (random.Chance(1, 3)) return drawn;
  const auto draw_ids = [&random](size_t count_max) {
    std::vector<NodeId> ids;
    const uint64_t count = random.Below(count_max + 1);
    for (uint64_t i = 0; i < count; ++i) {
      ids.push_back({.high = random.Next(), .low = random.Next()});
    }
    return ids;
  };
  const auto draw_votes = [&] {
    VotingRecord votes;
    votes.ids = draw_ids(VotingRecord::kIdsMax);
    votes.last_term = Term(random.Next());
    votes.configured_at = LogIndex(random.Next());
    votes.founders = random.Next();
    for (auto* voters : {&votes.voters, &votes.outgoing}) {
      *voters = draw_ids(limits::kVotersMax);
      std::sort(voters->begin(), voters->end());
    }
    return votes;
  };
  memory.votes = draw_votes();
  memory.session_ttl_max =
      random.Between(absl::ZeroDuration(), limits::TtlMax());
  memory.given_up_id = {random.Next(), random.Next()};
  memory.tokens_told_to = {random.Next(), random.Next()};
  const uint64_t past = random.Below(Memory::kPastMax + 1);
  for (uint64_t i = 0; i < past; ++i) {
    const ClusterId cluster = {random.Next(), random.Next()};
    memory.past.push_back({.cluster = cluster,
                           .votes = draw_votes(),
                           .is_over = random.Chance(1, 3),
                           .is_lost = random.Chance(1, 3)});
  }
  return drawn;
}

std::string WithNumber(std::string bytes, size_t offset, size_t size,
                       uint64_t value) {
  for (size_t i = 0; i < size; ++i) {
    bytes.at(offset + i) = static_cast<char>(value & 0xff);
    value >>= 8;
  }
  return bytes;
}

std::string Resealed(std::string bytes) {
  if (bytes.size() < kChecksumBytes) return bytes;
  const size_t end = bytes.size() - kChecksumBytes;
  const uint64_t checksum = Checksum(absl::string_view(bytes.data(), end));
  return WithNumber(std::move(bytes), end, kChecksumBytes, checksum);
}

void CheckMemoryHarmless(absl::string_view cluster_name,
                         absl::string_view bytes) {
  CheckOne(cluster_name, bytes);
  CheckOne(cluster_name, Resealed(std::string(bytes)));
}

}  // namespace cachalot
