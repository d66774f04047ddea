#pragma once

#include "dataplane/tcp/segments/segment.hh"
#include "tests/faults/wire/station.hh"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::faults {

/// Sends any packet to the broker, in the name of a hundred hosts for which it answers ARP. After a
/// few frames it waits until the broker has taken them: the wire's queue drops none, however slow
/// the broker is. One thread. throws: std::runtime_error when the broker does not answer.
class forger {
 public:
  static constexpr unsigned hosts = 100;

  forger(const std::string& broker, std::uint16_t port);

  /// From one of the hosts to the broker's port.
  void send(tcp::segment, std::string_view text = {}, unsigned host = 0);
  /// Destination unreachable (RFC 792) about the broker's segment `seq` to `port` of host 0.
  void send_unreachable(std::uint8_t code, std::uint16_t mtu, std::uint16_t port,
                        tcp::sequence seq);
  /// Gratuitous ARP: `address` is ours.
  void announce(std::uint32_t address);
  /// Waits until the broker has taken all frames so far.
  void catch_up();
  [[nodiscard]] std::uint32_t broker_address() const { return broker_; }

  /// Gets the broker's segments with their text, during any call. It must not send.
  std::function<void(const tcp::segment&, std::string_view)> on_segment;

 private:
  using packet = std::vector<std::uint8_t>;

  void send_ip(std::uint32_t source, std::uint8_t protocol, byte_view payload);
  void send_arp(std::uint16_t operation, std::uint32_t sender, std::uint32_t target);
  void count_frame();
  /// returns: whether it is the broker's ARP reply.
  bool take(byte_view frame);

  station wire_;
  std::uint32_t broker_;
  std::uint32_t first_host_;
  std::uint16_t port_;
  mac_address broker_mac_{{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}};
  unsigned under_way_ = 0;  ///< frames since the last catch_up()
};

}  // namespace wirebird::faults
