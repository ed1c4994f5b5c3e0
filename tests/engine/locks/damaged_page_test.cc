// Damage to a page of locks that has every kind of record.

#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/locks/lock_table_generated.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

class DamagedPageTest : public LockTableTest {
 protected:
  DamagedPageTest() {
    uint64_t sequence = 0;
    const auto claim = [&](SessionId session, const char* key,
                           Demand demand = {}) {
      Acquire acquire = Wait(session, ++sequence, key);
      acquire.demand = demand;
      acquire.owner = "owner";
      acquire.client = SharedBytes("client");
      acquire.is_fair = true;
      return acquire;
    };
    const Demand permit = {.permits = 3, .takes = 1};
    Acquire several = claim(kCarol, "c");
    several.also = {{"d"}};
    several.portable = {.holder = 3, .attempt = 3};
    Apply({several, claim(kAlice, "x"), claim(kAlice, "y"), claim(kBob, "z"),
           claim(kAlice, "b", permit), claim(kBob, "b", permit)});
    Acquire first = claim(kAlice, "c");
    first.holding = {Token(1), Token(2)};
    Acquire second = claim(kBob, "c");
    second.also = {{"d"}};
    second.holding = {Token(3)};
    Apply({first, second,
           SetValue{kCarol,
                    Sequence(20),
                    {},
                    "c",
                    Token(),
                    SharedBytes("value"),
                    true}});
    const Demand shared = {.mode = LockMode::kShared};
    Apply({claim(kAlice, "s", shared), claim(kBob, "s", shared)});
    Acquire upgrade = claim(kAlice, "s");
    upgrade.holding = {Token()};
    Acquire blocked = claim(kCarol, "s", shared);
    blocked.also = {{"x"}};
    Apply({blocked, upgrade});
    for (const SessionId& session : {kAlice, kBob, kCarol})
      Apply({KeepAlive{session, 1, Sequence(99)}});
    bytes_ = table_.Encode();
    page_at_ = 4 + flatbuffers::ReadScalar<uint32_t>(bytes_.data());
  }

  size_t OffsetOf(const void* part) const {
    return static_cast<size_t>(static_cast<const char*>(part) - bytes_.data());
  }
  // Calls `visit` with the place of each vector's offset, the place and size of
  // its structs, and their alignment.
  void ForEachVector(const auto& visit) const {
    const auto* page =
        flatbuffers::GetSizePrefixedRoot<saved::Locks>(&bytes_[page_at_]);
    const auto* raw =
        flatbuffers::GetSizePrefixedRoot<flatbuffers::Table>(&bytes_[page_at_]);
    const auto one = [&](flatbuffers::voffset_t field, const auto* vector) {
      SCOPED_TRACE(field);
      ASSERT_TRUE(vector != nullptr && vector->size() > 0);
      visit(OffsetOf(raw->GetAddressOf(field)), OffsetOf(vector->Data()),
            vector->size() * sizeof(*vector->Get(0)),
            alignof(decltype(*vector->Get(0))));
    };
    one(saved::Locks::VT_LOCKS, page->locks());
    one(saved::Locks::VT_WAITERS, page->waiters());
    one(saved::Locks::VT_OTHER_HOLDERS, page->other_holders());
    one(saved::Locks::VT_DEMANDS, page->demands());
    one(saved::Locks::VT_KEPT, page->kept());
    one(saved::Locks::VT_TERMS, page->terms());
    one(saved::Locks::VT_EXTRAS, page->extras());
    one(saved::Locks::VT_CLIENTS, page->clients());
    one(saved::Locks::VT_IN_TURN, page->in_turn());
    one(saved::Locks::VT_PORTABLES, page->portables());
  }

  std::string bytes_;
  size_t page_at_ = 0;
};

TEST_F(DamagedPageTest, AChangedByteIsRefusedOrChangesNothingElse) {
  ForEachVector([&](size_t, size_t begin, size_t size, size_t) {
    for (size_t at = begin; at < begin + size; ++at) {
      for (const int change : {1, -1, 4, -4, 64, 128}) {
        std::string changed = bytes_;
        changed[at] = static_cast<char>(changed[at] + change);
        const auto table = LockTable::Decode(changed);
        if (!table.ok()) continue;
        table->CheckInvariants();
        std::string again = table->Encode();
        ASSERT_EQ(again == bytes_,
                  table->Fingerprint() == table_.Fingerprint());
        const size_t word = at - (at - begin) % 8;
        again.replace(word, 8, bytes_, word, 8);
        // The one InTurn record also decides the order of a queue.
        ASSERT_TRUE(size == sizeof(saved::InTurn)
                        ? again.size() == bytes_.size()
                        : again == bytes_)
            << "byte " << at - begin << " changed by " << change;
      }
    }
  });
}

TEST_F(DamagedPageTest, MisalignedStructsAreRefused) {
  ForEachVector([&](size_t field, size_t begin, size_t size, size_t alignment) {
    for (const size_t padding : {0U, 4U}) {
      std::string moved = bytes_ + std::string(padding, '\0');
      const size_t at = moved.size();
      moved += bytes_.substr(begin - 4, size + 4);
      flatbuffers::WriteScalar(&moved[field],
                               static_cast<uint32_t>(at - field));
      flatbuffers::WriteScalar(
          &moved[page_at_], static_cast<uint32_t>(moved.size() - page_at_ - 4));
      EXPECT_EQ(LockTable::Decode(moved).ok(),
                (at + 4 - page_at_) % alignment == 0);
    }
  });
}

}  // namespace
}  // namespace cachalot
