#ifndef TESTS_RUNNER_FROM_HEX_H_
#define TESTS_RUNNER_FROM_HEX_H_

#include <cstddef>
#include <string>

namespace cachalot {

// The Abseil of Debian 13 deprecates the only such function that Debian 12 has.
inline std::string FromHex(const std::string& hex) {
  std::string bytes;
  for (size_t at = 0; at < hex.size(); at += 2) {
    bytes += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
  }
  return bytes;
}

}  // namespace cachalot

#endif  // TESTS_RUNNER_FROM_HEX_H_
