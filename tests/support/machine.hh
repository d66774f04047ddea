#pragma once

#include "tests/support/process.hh"
#include "tests/support/raw_client.hh"

#include <memory>
#include <optional>
#include <string>

namespace wirebird::support {

/// An emulated network card. Its network is 10.226.N.0/24 with .1 out here and .2 inside.
struct emulated_card {
  const char* device;   ///< the TAP device out here; QEMU's name for that end
  const char* pci;      ///< address inside
  const char* network;  ///< `10.226.N`

  [[nodiscard]] std::string outside() const { return std::string(network) + ".1"; }
  [[nodiscard]] std::string inside() const { return std::string(network) + ".2"; }
};

// As tests/machine/boot plugs them in.
inline constexpr emulated_card virtio_card{"virtio1", "0000:00:04.0", "10.226.1"};
inline constexpr emulated_card virtio_card_with_2_queues{"virtio2", "0000:00:05.0", "10.226.2"};
inline constexpr emulated_card e1000e_card{"e1000e1", "0000:00:06.0", "10.226.3"};
inline constexpr emulated_card vmxnet3_card{"vmxnet1", "0000:00:07.0", "10.226.4"};
inline constexpr emulated_card card_on_node_1{"virtio3", "0000:41:00.0", "10.226.5"};

/// A virtual machine with emulated network cards, see tests/machine/boot. Started at first use,
/// which takes ten seconds, and ended with the test program. On the main thread.
class machine {
 public:
  /// returns: why it cannot run, if it cannot.
  [[nodiscard]] static std::optional<std::string> why_not();
  /// requires: !why_not().
  [[nodiscard]] static machine& running();

  /// The program that runs the broker inside as if it ran here.
  [[nodiscard]] static std::string broker_inside();
  /// A connection to a new shell inside.
  [[nodiscard]] raw_client shell() const;
  /// Runs a shell command inside. returns: its output.
  [[nodiscard]] std::string run(const std::string& command) const;
  /// Gives QEMU's monitor a command, as `set_link virtio1 off`.
  void tell_monitor(const std::string& command) const;

 private:
  machine();
  ~machine();

  std::string folder_;
  std::string port_;
  std::unique_ptr<process> qemu_;
};

}  // namespace wirebird::support
