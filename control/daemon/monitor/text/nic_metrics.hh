#pragma once

#include "control/daemon/monitor/text/metrics_text.hh"

#include <cstdint>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// One line of the shared memory's section `nic`, into which its texts point.
struct nic_sample {
  std::string_view device;
  std::string_view name;
  std::uint64_t value = 0;
};

/// returns: the samples of one metric of protocol/plane/nic_metrics.hh. Any thread.
[[nodiscard]] std::vector<nic_sample> nic_samples(std::string_view section,
                                                  std::string_view metric);

/// Adds the samples of the shared memory's section `nic`. Any thread.
void add_nic_metrics(metrics_text&, std::string_view section);

}  // namespace wirebird::control
