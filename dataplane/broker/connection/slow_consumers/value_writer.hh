#pragma once

#include "dataplane/base/time.hh"
#include "dataplane/broker/connection/slow_consumers/client_backlog.hh"
#include "dataplane/broker/connection/slow_consumers/value_row.hh"
#include "dataplane/broker/connection/subscriber.hh"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace wirebird::broker {

[[nodiscard]] inline bool has_reached_maximum(const subscription& target) noexcept {
  return target.max != 0 && target.delivered >= target.max;
}

/// Writes a series of values to one client, and counts them in its destructor. A value neither
/// closes the client nor ends a subscription here, so a table can call this while it iterates.
class value_writer {
 public:
  /// What happens to a value beyond `bytes_max`.
  enum class excess : std::uint8_t { refused, held };

  /// `is_bulk`: as for subscriber::on_delivered(). lifetime: the client outlives this.
  value_writer(interval_client&, std::uint64_t bytes_max, excess, instant now,
               bool is_bulk = false);
  value_writer(const value_writer&) = delete;
  value_writer& operator=(const value_writer&) = delete;
  ~value_writer();

  /// returns: false if the value is refused.
  bool write(subscription&, std::string_view subject, const table_value&);
  [[nodiscard]] bool has_written() const noexcept { return messages_ > 0; }

 private:
  /// Writes a value that needs no change. returns: false if it needs one, or if memory is short.
  [[nodiscard]] bool append_unchanged(std::string_view sid, std::string_view subject,
                                      const table_value&);

  interval_client& client_;
  client_backlog& policy_;
  subscriber& to_;
  stream::send_queue& out_;
  instant now_;
  std::uint64_t output_bytes_max_;
  std::uint64_t output_bytes_ = 0;
  std::size_t messages_ = 0;
  std::size_t message_bytes_ = 0;  ///< of their headers and payloads
  excess excess_;
  bool is_bulk_;
};

}  // namespace wirebird::broker
