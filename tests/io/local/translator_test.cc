#include "io/local/translator.h"

#include <memory>
#include <string>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

// Each line is a request.
class LineCodec : public ClientCodec {
 public:
  Step Receive(absl::string_view bytes) override {
    is_receiving_ = bytes.back() != '\n';
    return is_receiving_ ? Step() : Step{.request = LocalRequest()};
  }
  Step Reply(const LocalReply&) override { return {.bytes = "ok"}; }
  bool is_receiving() const override { return is_receiving_; }
  std::string RefuseSlowSender() override { return "slow"; }

 private:
  bool is_receiving_ = false;
};

TEST(TranslatorTest, TellsHttpFromTheLengthOfAFrame) {
  EXPECT_TRUE(Translator::IsMeantBy("GET /"));
  EXPECT_TRUE(Translator::IsMeantBy("POST"));
  EXPECT_FALSE(Translator::IsMeantBy(absl::string_view("PO\0\0", 4)));
}

TEST(TranslatorTest, ASenderThatTricklesIsRefusedAndAnIdleOneIsNot) {
  FrameWriter out;
  Translator translator(std::make_unique<LineCodec>(), &out);
  const FastInstant start = FastInstant::FromNanoseconds(1);
  translator.Receive(start, "a");
  translator.Receive(start, "\n");
  EXPECT_TRUE(translator.TakeRequest().has_value());
  EXPECT_EQ(translator.deadline(), FastInstant::Never());
  translator.Reply(start, {});
  translator.Receive(start, "a");
  translator.Receive(start + Translator::kRequestTimeMax / 2, "b");
  translator.OnTime(start + Translator::kRequestTimeMax);
  EXPECT_TRUE(translator.closes());
  EXPECT_EQ(out.Front(), "okslow");
}

}  // namespace
}  // namespace cachalot
