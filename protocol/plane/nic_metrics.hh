#pragma once

#include <array>
#include <string_view>

/// The section `nic` of the shared memory: one sample a line, as four fields between tabs.
///
///     METRIC  DEVICE  NAME  VALUE
///
/// NAME is empty except for `statistic`. VALUE is a decimal integer. A reader skips the lines of
/// metrics that it does not know.
namespace wirebird::protocol::plane::nic_metrics {

struct metric {
  std::string_view name;
  std::string_view help;
};

inline constexpr metric link_up{"nic_link_up", "1 while the link of a NIC or bond member is up"};
inline constexpr metric link_active{
    "nic_link_active", "1 while a link carries traffic: not a backup, and not waiting for LACP"};
inline constexpr metric link_unjoined{
    "nic_link_unjoined",
    "1 while a member of an LACP bond has had a link for 10 s without joining"};
inline constexpr metric link_speed{"nic_link_speed_bytes", "bytes a second of a link; 0: unknown"};
inline constexpr metric link_changes{"nic_link_changes_total", "times that a link went up or down"};
inline constexpr metric resets{"nic_resets_total",
                               "resets that the NIC's driver handled by itself"};
inline constexpr metric driver_errors{"nic_driver_errors_total",
                                      "errors that DPDK has logged since the start"};
inline constexpr metric unread_queues{
    "nic_unread_queues",
    "receive queues that an AF_XDP interface has gained since the start, and that no worker reads"};
inline constexpr metric statistic{"nic_statistic",
                                  "an extended statistic, under the driver's name for it"};

inline constexpr std::array all{link_up, link_active,   link_unjoined, link_speed, link_changes,
                                resets,  driver_errors, unread_queues, statistic};

}  // namespace wirebird::protocol::plane::nic_metrics
