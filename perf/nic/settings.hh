#pragma once

#include "dataplane/base/address.hh"

#include <cstddef>
#include <cstdint>

namespace wirebird::bench {

/// The arguments of nic_path; main.cc describes them.
struct settings {
  std::size_t size = 128;
  std::size_t pubs = 1;
  std::size_t subs = 1;
  std::size_t window = 0;
  std::size_t requests = 0;
  std::size_t ticks = 0;
  std::size_t idle = 0;
  std::size_t count = 200'000;
  std::size_t workers = 1;
  std::size_t offloads = 1;
  std::size_t lend = 1;
  std::size_t late = 0;
  std::size_t ack = 16'384;
  std::size_t burst = 45;
};

inline constexpr std::uint32_t server_address = 0x0a000001;
inline constexpr std::uint32_t client_address = 0x0a000002;
inline constexpr std::uint16_t server_port = 4222;
inline constexpr mac_address server_mac{{2, 0, 0, 0, 0, 1}};
inline constexpr mac_address client_mac{{2, 0, 0, 0, 0, 2}};

}  // namespace wirebird::bench
