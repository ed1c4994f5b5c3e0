#ifndef TESTS_E2E_OWN_NETWORK_H_
#define TESTS_E2E_OWN_NETWORK_H_

#include <string>

namespace cachalot::tools {

// A network namespace in which each agent has an address, and clients have one
// more. Packets between two of them can be dropped, without a word to anybody.
// Each call runs ip(8), and CHECKs that it has succeeded.

inline constexpr char kClientHost[] = "10.7.0.100";
std::string AgentHost(int agent);

// Moves this process, which must have one thread, into such a namespace. Needs
// root, or user namespaces.
void EnterOwnNetwork(int agents);
// One way.
void CutWay(const std::string& from, const std::string& to);
void MendAllWays();

}  // namespace cachalot::tools

#endif  // TESTS_E2E_OWN_NETWORK_H_
