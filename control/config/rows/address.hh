#pragma once

#include "control/config/rows/row.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::config {

/// An address to listen on, as written.
struct listen_at {
  std::optional<std::string> host;  ///< nothing: a port alone
  std::int64_t port = 0;
};

/// Reads `HOST:PORT` or a port alone. returns: nothing after a complaint.
[[nodiscard]] std::optional<listen_at> read_address(reading&, const entry&);

/// The port of a listener that is off by default: 0 is off, -1 any free one, which the field has as
/// 0.
void store_optional_port(reading&, const entry&, std::int64_t port, std::optional<std::uint16_t>&);
/// Likewise, with the host of the monitoring pages.
void read_monitor_address(reading&, const entry&, std::optional<std::uint16_t>&);

/// The other way round: a port of 0 becomes -1.
[[nodiscard]] std::string join_address(const std::string& host, std::uint16_t port);
[[nodiscard]] value optional_port_value(std::optional<std::uint16_t>);

void read_optional_port(reading&, const entry&, std::optional<std::uint16_t>&);
void read_listen(reading&, const entry&, listener_options&);
/// The options `port` and `listen` of a listener that is off by default.
inline constexpr custom<read_optional_port, optional_port_value, &listener_options::port> as_port(
    "port; 0: none; -1: any free one");
template <auto... Path>
inline constexpr unprinted<read_listen, Path...> as_listen("host:port or port");

/// Reads `ADDRESS:PORT` with a port from 1 on. `name`: of the option, for the complaint.
void read_endpoint(reading&, const entry&, const std::string& name, std::optional<endpoint>&);
/// Reads a list of `ADDRESS[/LENGTH]` that is not empty, or text with commas, as a flag has it.
/// `right`: what the networks may do, for the complaint.
[[nodiscard]] std::vector<std::string> read_networks(reading&, const entry&,
                                                     const std::string& name,
                                                     const std::string& right);

/// The origins of web pages; a flag separates them by commas.
void read_web_origins(reading&, const entry&, std::vector<std::string>& origins);
template <auto Member>
inline constexpr read_by<read_web_origins, Member> as_web_origins(
    "list of SCHEME://HOST[:PORT] or *");

}  // namespace wirebird::config
