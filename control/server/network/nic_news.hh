#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/port/nic_health.hh"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::agent {

/// What the main thread has to do after a look at the NIC.
struct nic_report {
  std::vector<std::string> warnings;
  std::vector<std::string> notes;
  bool announces = false;  ///< a link has begun to carry traffic, so switches must learn of us
  std::string metrics;     ///< as protocol/plane/nic_metrics.hh says
};

/// Turns readings of a NIC into log lines and metrics. Main thread; it reads no clock.
class nic_news {
 public:
  /// A driver's error is logged once in this period, and a cloud's throttling likewise.
  static constexpr duration period = std::chrono::minutes(1);
  /// LACP needs about three seconds to add a member whose switch port is set up for it.
  static constexpr duration joining_time_max = std::chrono::seconds(10);
  static constexpr std::size_t errors_per_period_max = 10;
  static constexpr std::size_t metrics_bytes_max = std::size_t{128} << 10;

  /// `device`: as the log names it. The metrics of all `devices` share metrics_bytes_max.
  explicit nic_news(std::string device, std::size_t devices = 1)
      : device_(std::move(device)), metrics_bytes_(metrics_bytes_max / devices) {}

  /// The statistics that the next reports include.
  void set_statistics(std::vector<port::nic_statistic> read) { statistics_ = std::move(read); }
  [[nodiscard]] nic_report tell(const port::nic_health&, instant now);

 private:
  struct known_link {
    port::link_state state;
    std::uint64_t changes = 0;
    instant must_join_by = never;  ///< while it awaits LACP
    bool is_unjoined = false;      ///< that time has passed
  };

  void report_links(const std::vector<port::link_state>&, nic_report&);
  void report_unjoined(instant now, nic_report&);
  void report_reset(const port::nic_health&, nic_report&);
  void report_queues(const port::nic_health&, nic_report&);
  void report_errors(const port::driver_errors&, instant now, nic_report&);
  void report_throttling(instant now, nic_report&);
  [[nodiscard]] std::string metrics() const;

  std::string device_;
  std::size_t metrics_bytes_;
  std::vector<known_link> links_;
  std::vector<port::nic_statistic> statistics_;
  std::uint64_t resets_ = 0;
  bool is_resetting_ = false;
  unsigned unread_queues_ = 0;
  std::uint64_t error_count_ = 0;
  std::set<std::string> errors_logged_;  ///< in the current period
  instant errors_period_end_ = instant::min();
  std::map<std::string, std::uint64_t> throttled_;  ///< by device and statistic, as last logged
  instant next_throttling_ = instant::min();
};

}  // namespace wirebird::agent
