#pragma once

#include "tests/faults/wire/forger.hh"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::faults {

/// Clients with a TCP of the simplest kind on a forger, so that a scenario knows their numbers and
/// can send what no kernel would. They send and acknowledge only within exchange(). One thread.
class raw_peers {
 public:
  struct peer {
    std::uint16_t port = 0;
    std::uint16_t mss = 0;
    tcp::sequence una{};  ///< number of the first byte of `output`
    tcp::sequence broker_isn{};
    tcp::sequence next{};          ///< expected of the broker
    tcp::sequence acknowledged{};  ///< of that
    std::string output{};          ///< until the broker acknowledges it
    std::string received{};
    std::size_t segment_max = 0;  ///< the longest text in a segment of the broker
    bool is_open = false;
    bool is_reset = false;
    bool acknowledges = true;

    /// A bare ACK with the right numbers.
    [[nodiscard]] tcp::segment header() const;
    [[nodiscard]] bool has(std::string_view text) const {
      return received.find(text) != std::string::npos;
    }
    /// A PUB to its own subscription.
    [[nodiscard]] std::string publication(const std::string& payload) const;
  };

  /// Each of `count` peers connects with SACK and an MSS from `mss_least` to `mss_most`, logs in
  /// and subscribes to a subject of its own. throws: std::runtime_error.
  raw_peers(forger&, std::size_t count, unsigned mss_least, unsigned mss_most);
  ~raw_peers() { wire_.on_segment = nullptr; }
  raw_peers(const raw_peers&) = delete;
  raw_peers& operator=(const raw_peers&) = delete;

  /// Sends output and ACKs again and again, until all output is acknowledged and each peer has
  /// received `text`. returns: whether that was in time.
  [[nodiscard]] bool exchange(std::string_view text);
  /// Resets all connections.
  void leave();
  [[nodiscard]] std::vector<peer>& all() { return peers_; }

 private:
  void speak(peer&);
  void take(const tcp::segment&, std::string_view text);

  forger& wire_;
  std::vector<peer> peers_;
};

}  // namespace wirebird::faults
