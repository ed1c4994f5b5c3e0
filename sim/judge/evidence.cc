#include "sim/judge/evidence.h"

namespace cachalot::sim {

ClusterRecord::ClusterRecord(const JudgeOptions& options)
    : time(options.clocks_in_bound
               ? std::optional<int64_t>(options.rate_bound_ppm)
               : std::nullopt),
      leases(options.rate_bound_ppm) {}

Evidence::Evidence(const JudgeOptions& judged_by)
    : options(judged_by), observed_tokens(judged_by.clocks_in_bound) {}

ClusterRecord& Evidence::ClusterOf(const Node& node) {
  const Identity& identity = node.identity();
  const auto [found, is_new] = clusters.try_emplace(identity.cluster, options);
  if (is_new) cluster_order.push_back(identity.cluster);
  return found->second;
}

void Evidence::Complain(const World& world, HostId host, std::string sentence) {
  violations.push_back({std::move(sentence), host, world.steps(), world.now()});
}

}  // namespace cachalot::sim
