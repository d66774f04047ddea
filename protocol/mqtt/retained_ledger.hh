#pragma once

#include "protocol/mqtt/ledger.hh"
#include "protocol/mqtt/ledger_text.hh"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::protocol::mqtt {

/// The retained messages with QoS 1 and 2 that the subscriptions of a persistent session still owe
/// to their client. A later connection repeats the lookup, and sends what is_due() admits. Messages
/// are named by their sequence in retained_stream.
///
/// A subscription is listed from the beginning of its lookup until that is finished, and for as
/// long as it has an open message.
class retained_ledger {
 public:
  /// A new lookup replaces the previous one. `last`: the last sequence of the stream.
  void begin(const std::string& sid, std::uint64_t last);
  /// The lookup has visited all its messages. returns: the identifiers from an earlier connection
  /// whose messages it has not found.
  [[nodiscard]] std::vector<std::uint16_t> finish(const std::string& sid);
  /// The identifiers of the subscription stay in the delivery_ledger.
  void erase(const std::string& sid);
  [[nodiscard]] bool contains(const std::string& sid) const { return lookups_.contains(sid); }
  [[nodiscard]] bool empty() const noexcept { return lookups_.empty(); }

  /// Whether a repeated lookup has to send this message.
  [[nodiscard]] bool is_due(const std::string& sid, std::uint64_t sequence) const;
  /// returns: 0 unless an earlier connection has sent the message with an identifier.
  [[nodiscard]] std::uint16_t restored_id(const std::string& sid, std::uint64_t sequence) const;
  /// The message is sent with this identifier, or waits with the identifier 0.
  void open(const std::string& sid, std::uint64_t sequence, std::uint16_t id, std::uint8_t qos);
  // The client has got the message, or will not get it. They return whether that was the last one
  // of its subscription.
  bool close(const std::string& sid, std::uint64_t sequence);
  bool close(std::uint16_t id);

  /// returns: lines for the end of delivery_ledger::text(). If they would exceed `bytes_max`, they
  /// name only the lookups, and the next connection sends all their messages again.
  [[nodiscard]] std::string text(std::size_t bytes_max) const;
  /// Reserves the identifiers in the ledger that was read from the same text.
  [[nodiscard]] static retained_ledger read(std::string_view text, delivery_ledger&);

 private:
  struct open_message {
    std::uint16_t id = 0;
    std::uint8_t qos = 0;
    bool is_restored = false;
  };
  struct lookup {
    std::uint64_t last = 0;
    sequence_ranges closed{};                      ///< empty once it is finished
    std::map<std::uint64_t, open_message> open{};  ///< by sequence
    bool is_finished = false;
  };

  void read_line(std::string_view, delivery_ledger&);

  std::map<std::string, lookup> lookups_;                                    ///< by sid
  std::map<std::uint16_t, std::pair<std::string, std::uint64_t>> messages_;  ///< by identifier
};

}  // namespace wirebird::protocol::mqtt
