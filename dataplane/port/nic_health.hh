#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::port {

/// The link of a NIC, or of one member of a bond.
struct link_state {
  std::string device;
  bool is_up = false;
  bool is_active = false;        ///< carries traffic: not a backup, and not waiting for LACP
  std::uint32_t speed_mbps = 0;  ///< 0: unknown
  bool has_failed = false;       ///< a bond continues without this member
  bool awaits_lacp = false;      ///< it is up, but no part of its bond's aggregate
};

/// One of a driver's extended statistics, under the driver's name for it.
struct nic_statistic {
  std::string device;
  std::string name;
  std::uint64_t value = 0;
};

/// The errors that DPDK and its drivers have logged since they were last collected.
struct driver_errors {
  std::vector<std::string> lines;  ///< the first few, and warnings among them
  std::uint64_t count = 0;         ///< of all errors
};

/// One reading of a running port, on the main thread.
struct nic_health {
  std::vector<link_state> links;  ///< always in the same order; empty while a reset lasts
  std::uint64_t resets = 0;       ///< since the start, that the driver handles by itself
  std::uint32_t wire_mbps = 0;    ///< see driver::wire_mbps()
  bool is_resetting = false;
  driver_errors errors;
  unsigned unread_queues = 0;  ///< receive queues that an AF_XDP interface has got since its claim
  std::string queue_advice;    ///< with unread_queues: the sentence that would refuse a start
};

}  // namespace wirebird::port
