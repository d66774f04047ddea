#pragma once

#include "control/config/options.hh"
#include "control/server/engine/engine_status.hh"
#include "dataplane/broker/options.hh"
#include "protocol/route/link_kind.hh"
#include "protocol/server_info.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

namespace wirebird::agent {

/// Where the server listens besides the client port; port 0: no listener.
struct other_listeners {
  std::string http_host;
  std::uint16_t http_port;
  std::array<std::uint16_t, protocol::link_kinds> link_ports;
  std::string drawn_cluster_name;  ///< for a cluster without a configured one
  engine_status engine{};
  std::string ocsp_cache{};  ///< its statistics
  bool has_reload_failed = false;
  std::uint64_t memory_budget = 0;  ///< as in server_settings

  [[nodiscard]] std::uint16_t port_of(protocol::link_kind kind) const noexcept {
    return link_ports[index_of(kind)];
  }
};

/// Times of the start and of the last reload.
struct server_times {
  std::uint64_t start_ns = 0;       ///< by the monotonic clock
  std::uint64_t start_wall_ns = 0;  ///< the same moment, since 1970
  std::uint64_t load_ns = 0;        ///< by the monotonic clock
};

/// Everything that pages show about the server except counters: one flat JSON object for the shared
/// memory. Keys are those of /varz if it has them; times end in `_ns`. Main thread.
[[nodiscard]] std::string settings_text(const config::options&, const protocol::server_info&,
                                        const broker::options&, const other_listeners&,
                                        const server_times&, std::size_t workers);

}  // namespace wirebird::agent
