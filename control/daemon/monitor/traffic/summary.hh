#pragma once

#include "control/daemon/plane/snapshot.hh"
#include "protocol/plane/traffic_layout.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// Messages and their bytes, per second or in all.
struct traffic_amount {
  std::uint64_t msgs = 0;
  std::uint64_t bytes = 0;
};

/// One subject of one account on all workers.
struct subject_traffic {
  std::string_view account{};
  std::string subject{};  ///< valid UTF-8
  traffic_amount rate{};
  traffic_amount link_rate{};  ///< of what arrives from other servers; not part of `rate`
  traffic_amount total{};
  std::int64_t last_seen_ns = 0;
  std::uint64_t cid = 0;  ///< of a recent publisher; 0: none is on this server
  std::string_view client_name{};
};

struct client_traffic {
  const protocol::plane::busy_client_row* row = nullptr;
  std::string_view account;
  traffic_amount rate;
};

struct traffic_filter {
  std::optional<std::string> account{};  ///< nothing: all accounts
  std::size_t limit = 0;                 ///< of each list
  bool by_bytes = false;
  /// Subjects without a subscriber and refused ones are ranked by their totals, which count half as
  /// much for each minute without a message. Otherwise their rates decide.
  bool ranks_mistakes_by_total = false;
};

/// The traffic insight of all workers together. Each list has the busiest entry first. It points
/// into the snapshot. Any thread.
struct traffic_summary {
  /// requires: rows_wanted had `traffic`.
  traffic_summary(const snapshot&, const traffic_filter&);

  protocol::plane::traffic_record rates{};  ///< of all clients, whatever the filter says
  std::uint64_t unmatched_rate = 0;         ///< likewise
  std::vector<subject_traffic> subjects;
  std::vector<subject_traffic> unmatched;
  std::vector<subject_traffic> refused;
  std::vector<client_traffic> publishers;
  std::vector<client_traffic> subscribers;
};

/// returns: the text with U+FFFD for each byte that is not UTF-8.
[[nodiscard]] std::string as_utf8(std::string_view text);
/// returns: valid UTF-8, which ends in `...` if the subject was cut.
[[nodiscard]] std::string shown_subject(const protocol::plane::subject_text&);

}  // namespace wirebird::control
