#include "io/discovery/local_network.h"

#include <sched.h>
#include <unistd.h>

#include <fstream>

#include "engine/types/address.h"
#include "gtest/gtest.h"
#include "io/os/forked_child.h"
#include "tests/runner/needs.h"

namespace cachalot {
namespace {

// Nobody has it (RFC 5737).
const Address kElsewhere = Address::V4(203, 0, 113, 7, 7946);
const Address kHere = Address::V4(127, 0, 0, 1, 7946);

TEST(LocalNetworkTest, KnowsWhatIsLocal) {
  EXPECT_TRUE(SystemNetwork().IsLocal(kHere));
  EXPECT_FALSE(SystemNetwork().IsLocal(kElsewhere));
}

// As on machines between which an address moves. Else a member would take each
// seed for itself, and found a cluster of its own.
TEST(LocalNetworkTest, AnAddressThatCanBeBoundNeedNotBeLocal) {
  SKIP_WITHOUT("network-namespaces");
  const auto in_child = [&] {
    if (unshare(CLONE_NEWNET) != 0 &&
        unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0) {
      return 2;
    }
    std::ofstream("/proc/sys/net/ipv4/ip_nonlocal_bind") << "1" << std::endl;
    const LocalNetwork& network = SystemNetwork();
    return network.IsLocal(kHere) && !network.IsLocal(kElsewhere) ? 0 : 1;
  };
  ForkedChild child = ForkedChild::Start(in_child).value();
  EXPECT_EQ(child.Wait(), 0);
}

}  // namespace
}  // namespace cachalot
