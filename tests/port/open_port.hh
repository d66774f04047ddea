#pragma once

#include "dataplane/port/port.hh"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <numeric>
#include <string>

#include <gtest/gtest.h>
#include <unistd.h>

namespace wirebird::port::testing {

/// For what `--nic` would say, with 10.222.0.2 as our address.
inline port_options options_for_nic(const std::string& text) {
  const auto spec = parse_nic_spec(text);
  EXPECT_TRUE(spec) << spec.error();
  port_options options;
  options.nic = spec.value_or(nic_spec{});
  options.ours.address = {ip_address::from_v4(0x0ADE0002), 24};
  options.no_huge = true;
  options.frames_per_queue = 512;
  return options;
}

/// For a TAP device of this name.
inline port_options options_for(const std::string& name) {
  return options_for_nic("tap:" + name);
}

/// A port that must open; the child that asked ends with a failure otherwise.
inline std::unique_ptr<port> open_port(const port_options& options) {
  result<std::unique_ptr<port>> opened = port::open(options);
  EXPECT_TRUE(opened) << opened.error();
  if (!opened) _exit(1);
  return std::move(*opened);
}

/// Polls until a frame comes that `wanted` accepts; others are dropped. Empty after 5 s.
template <typename Predicate>
frame receive_until(packet_queue& queue, Predicate wanted) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  while (std::chrono::steady_clock::now() < deadline) {
    frame one;
    if (queue.receive({&one, 1}) == 0)
      queue.wait(std::chrono::milliseconds(100));
    else if (wanted(one))
      return one;
  }
  return {};
}

inline bool is_ipv4(const frame& one) {
  return load_be16(one.bytes().data() + 12) == 0x0800;
}

/// `size` counting bytes behind a header with an experimental ethertype.
inline frame counting_frame(packet_queue& queue, const mac_address& to, std::uint32_t size) {
  frame made = queue.frames().take();
  const mutable_bytes bytes = made.append(size);
  std::iota(bytes.begin(), bytes.end(), std::uint8_t{0});
  std::ranges::copy(to.octets, bytes.begin());
  std::ranges::copy(queue.mac().octets, bytes.begin() + 6);
  store_be16(bytes.data() + 12, 0x88b5);
  return made;
}

}  // namespace wirebird::port::testing
