#ifndef ENGINE_BASE_SHARED_BYTES_H_
#define ENGINE_BASE_SHARED_BYTES_H_

#include <atomic>
#include <cstddef>
#include <new>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"

namespace cachalot {

// Bytes that no longer change and are owned by whoever still needs them: the
// log, a message on its way out and an order to save share one copy.
class SharedBytes {
 public:
  SharedBytes() = default;
  explicit SharedBytes(absl::string_view bytes) {
    if (bytes.empty()) return;
    block_ = new (::operator new(sizeof(Block) + bytes.size()))
        Block{{1}, bytes.size()};
    bytes.copy(block_->bytes(), bytes.size());
  }
  SharedBytes(const SharedBytes& other) : block_(other.block_) {
    if (block_ != nullptr)
      block_->owners.fetch_add(1, std::memory_order_relaxed);
  }
  SharedBytes(SharedBytes&& other) noexcept
      : block_(std::exchange(other.block_, nullptr)) {}
  SharedBytes& operator=(SharedBytes other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~SharedBytes() {
    if (block_ != nullptr &&
        block_->owners.fetch_sub(1, std::memory_order_acq_rel) == 1) {
      ::operator delete(block_);
    }
  }

  // Becomes `bytes`, and allocates only if it differs from them. Copies of the
  // result share a text that many requests repeat.
  const SharedBytes& Reuse(absl::string_view bytes) {
    if (view() != bytes) *this = SharedBytes(bytes);
    return *this;
  }

  absl::string_view view() const {
    return block_ == nullptr ? absl::string_view()
                             : absl::string_view(block_->bytes(), block_->size);
  }
  size_t size() const { return view().size(); }
  bool empty() const { return block_ == nullptr; }
  std::string ToString() const { return std::string(view()); }

  friend bool operator==(const SharedBytes& a, const SharedBytes& b) {
    return a.view() == b.view();
  }

 private:
  // The bytes follow it in the same allocation. Each lock has three
  // SharedBytes, and a std::shared_ptr would take twice the space.
  struct Block {
    std::atomic<size_t> owners;
    size_t size;

    char* bytes() { return reinterpret_cast<char*>(this + 1); }
  };

  Block* block_ = nullptr;  // null if there are no bytes
};

}  // namespace cachalot

#endif  // ENGINE_BASE_SHARED_BYTES_H_
