#ifndef ENGINE_BASE_RECYCLING_MAP_H_
#define ENGINE_BASE_RECYCLING_MAP_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/base/config.h"

namespace cachalot {

// An allocator that keeps freed nodes for the next ones. malloc caches only
// seven of a size, and a turn frees hundreds. A copy begins with none.
template <typename Node>
class Recycler {
 public:
  using value_type = Node;
  using is_always_equal = std::true_type;

  Recycler() = default;
  Recycler(const Recycler&) noexcept {}
  template <typename Other>
  explicit Recycler(const Recycler<Other>&) noexcept {}
  Recycler& operator=(const Recycler&) = delete;
  ~Recycler() {
    for (Node* const node : spare_) std::allocator<Node>().deallocate(node, 1);
  }

  Node* allocate(size_t count) {
    if (count != 1 || spare_.empty())
      return std::allocator<Node>().allocate(count);
    Node* const node = spare_.back();
    spare_.pop_back();
    return node;
  }
  void deallocate(Node* node, size_t count) {
    if (count != 1 || spare_.size() == kSpareMax)
      return std::allocator<Node>().deallocate(node, count);
    spare_.push_back(node);
  }

  friend bool operator==(const Recycler&, const Recycler&) { return true; }

 private:
#ifdef ABSL_HAVE_ADDRESS_SANITIZER
  static constexpr size_t kSpareMax = 0;  // so that a use after free is found
#else
  static constexpr size_t kSpareMax = 512;
#endif

  std::vector<Node*> spare_;
};

// A std::map for entries that come and go with each request.
template <typename Key, typename Value>
using RecyclingMap =
    std::map<Key, Value, std::less<>, Recycler<std::pair<const Key, Value>>>;

// map.find(), which is fast for the first entry: most end in the order in which
// they began.
template <typename Map>
auto FindOldestFirst(Map& map, const typename Map::key_type& key) {
  const auto first = map.begin();
  return first != map.end() && first->first == key ? first : map.find(key);
}

}  // namespace cachalot

#endif  // ENGINE_BASE_RECYCLING_MAP_H_
