#include "io/secure/sealed_datagrams.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "io/secure/key_ring.h"

namespace cachalot {
namespace {

KeyRing NewRing() { return *KeyRing::Parse(KeyRing::MakeKey()); }

TEST(SealedDatagramsTest, ArriveAsTheyWereAndAreSecret) {
  const KeyRing ring = NewRing();
  SealedDatagrams a(ring);
  SealedDatagrams b(ring);
  for (const size_t size : {0u, 1u, 15u, 16u, 1400u}) {
    const std::string text(size, 'x');
    const std::string sealed(a.Seal(text));
    EXPECT_EQ(sealed.size(), size + SealedDatagrams::kOverheadBytes);
    EXPECT_FALSE(size > 1 && absl::StrContains(sealed, text));
    EXPECT_EQ(b.Open(sealed), text);
  }
}

TEST(SealedDatagramsTest, NoneIsTakenTwice) {
  const KeyRing ring = NewRing();
  SealedDatagrams a(ring);
  SealedDatagrams b(ring);
  std::vector<std::string> sent;
  for (int i = 0; i < 100; ++i) sent.emplace_back(a.Seal(absl::StrCat(i)));
  // The network changes their order.
  for (const size_t i : {40u, 3u, 99u, 98u, 50u}) {
    EXPECT_EQ(b.Open(sent[i]), absl::StrCat(i));
  }
  for (const size_t i : {40u, 3u, 99u, 98u, 50u}) {
    EXPECT_EQ(b.Open(sent[i]), std::nullopt) << i;
  }
  EXPECT_EQ(b.Open(sent[97]), "97");
  EXPECT_EQ(b.Open(sent[10]), std::nullopt) << "too old to tell";
}

TEST(SealedDatagramsTest, AnyChangeIsNoticed) {
  const KeyRing ring = NewRing();
  SealedDatagrams a(ring);
  SealedDatagrams b(ring);
  ASSERT_TRUE(b.Open(a.Seal("first")).has_value());
  const std::string sealed(a.Seal("text"));
  for (size_t i = 0; i < sealed.size(); ++i) {
    std::string changed = sealed;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    EXPECT_EQ(b.Open(changed), std::nullopt) << i;
    EXPECT_EQ(b.Open(sealed.substr(0, i)), std::nullopt) << i;
  }
  EXPECT_EQ(b.Open(sealed + "x"), std::nullopt);
  EXPECT_EQ(b.Open(sealed), "text") << "what was refused counts for nothing";
}

TEST(SealedDatagramsTest, OnlyWhoHasTheKeyIsUnderstood) {
  SealedDatagrams a(NewRing());
  SealedDatagrams b(NewRing());
  EXPECT_EQ(b.Open(a.Seal("text")), std::nullopt);
  EXPECT_EQ(b.Open("text"), std::nullopt);
  EXPECT_EQ(b.Open(std::string(1000, 'x')), std::nullopt);
}

TEST(SealedDatagramsTest, WhatWasTakenIsNotTakenAgainAfterAnExchangeOfKeys) {
  const std::string old_key = KeyRing::MakeKey();
  SealedDatagrams a(*KeyRing::Parse(old_key));
  SealedDatagrams b(*KeyRing::Parse(old_key));
  const std::string sealed(a.Seal("text"));
  ASSERT_EQ(b.Open(sealed), "text");
  b.UseKeys(*KeyRing::Parse(KeyRing::MakeKey() + "\n" + old_key));
  EXPECT_EQ(b.Open(sealed), std::nullopt);
  EXPECT_EQ(b.Open(a.Seal("next")), "next");
}

TEST(SealedDatagramsTest, AKeyIsExchangedWhileTheySpeak) {
  const std::string old_key = KeyRing::MakeKey();
  const std::string new_key = KeyRing::MakeKey();
  const auto with = [](const std::string& text) {
    return SealedDatagrams(*KeyRing::Parse(text));
  };
  SealedDatagrams before = with(old_key);
  SealedDatagrams knows_both = with(old_key + "\n" + new_key);
  SealedDatagrams speaks_new = with(new_key + "\n" + old_key);
  EXPECT_EQ(speaks_new.Open(before.Seal("a")), "a");
  EXPECT_EQ(before.Open(knows_both.Seal("b")), "b");
  EXPECT_EQ(knows_both.Open(speaks_new.Seal("c")), "c");
  EXPECT_EQ(before.Open(speaks_new.Seal("d")), std::nullopt);
}

}  // namespace
}  // namespace cachalot
