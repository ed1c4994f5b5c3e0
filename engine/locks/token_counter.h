#ifndef ENGINE_LOCKS_TOKEN_COUNTER_H_
#define ENGINE_LOCKS_TOKEN_COUNTER_H_

#include <cstdint>

#include "engine/base/check.h"
#include "engine/types/ids.h"

namespace cachalot {

// Chooses the fencing tokens of one cluster. They begin at the wall clock of
// its bootstrap, in nanoseconds, and rise by one step with each grant, whatever
// the wall clock does. The bits below a step are drawn by the founder, so two
// clusters that were bootstrapped apart rarely give the same token.
//
// With dense steps, tokens stay behind the wall clock at up to 976,000 grants a
// second (engine/birth/README.md, B7), and still differ as doubles.
class TokenCounter {
 public:
  // Before kFeatureRecovery, and the room for the uses of a cached lock.
  static constexpr uint64_t kStep = uint64_t{1} << 16;
  static constexpr uint64_t kDenseStep = uint64_t{1} << 10;
  // No table that comes from elsewhere may be beyond it, so that none can use
  // up the tokens.
  static constexpr uint64_t kLastMax = FencingToken::kMax - (uint64_t{1} << 61);

  // The last token; before the first grant, the one at which tokens begin.
  FencingToken last() const { return last_; }

  bool is_dense() const { return is_dense_; }
  uint64_t step() const { return is_dense_ ? kDenseStep : kStep; }

  FencingToken Next() {
    Skip(step());
    return last_;
  }
  void Skip(uint64_t tokens) {
    CHECK(last_.number() <= FencingToken::kMax - tokens) << "no token is left";
    last_ = FencingToken(last_.number() + tokens);
  }
  // The next token stays the same, so it is still above every floor.
  void MakeDense();

  // What Next() returns from here on is above `floor`. Never lowers it. The
  // first call decides the lower bits. A floor beyond limits::kTokenFloorMax
  // did not come from one of us: it has no effect.
  void RaiseAbove(FencingToken floor);

  // Where the tokens of a cluster begin that is born now, for
  // NodeOptions::token_base. `wall_ns`: since 1970; what is out of range is cut
  // to it. `chance`: its lower 16 bits are taken.
  static uint64_t BaseAt(int64_t wall_ns, uint64_t chance);

  // Goes on where another stopped.
  static TokenCounter At(FencingToken last, bool is_dense = false) {
    TokenCounter counter;
    counter.last_ = last;
    counter.is_dense_ = is_dense;
    return counter;
  }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  FencingToken last_;
  bool is_dense_ = false;
};

}  // namespace cachalot

#endif  // ENGINE_LOCKS_TOKEN_COUNTER_H_
