#pragma once

#include "dataplane/tcp/limits.hh"

#include <cstdint>
#include <utility>
#include <vector>

namespace wirebird::tcp {

/// The DSCP of outgoing segments by local port, so that it also covers handshakes and resets.
class dscp_table {
 public:
  /// For the port of a listener.
  void set(std::uint16_t port, std::uint8_t dscp) { listeners_.emplace_back(port, dscp); }
  /// For all other ephemeral ports.
  void set_dialled(std::uint8_t dscp) noexcept { dialled_ = dscp; }

  [[nodiscard]] std::uint8_t of(std::uint16_t local_port) const noexcept {
    for (const auto& [port, dscp] : listeners_)
      if (port == local_port) return dscp;
    return local_port >= limits::ephemeral_port_first ? dialled_ : std::uint8_t{0};
  }

 private:
  std::vector<std::pair<std::uint16_t, std::uint8_t>> listeners_;
  std::uint8_t dialled_ = 0;
};

}  // namespace wirebird::tcp
