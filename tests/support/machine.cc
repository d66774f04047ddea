#include "tests/support/machine.hh"

#include "tests/support/deadline.hh"
#include "tests/support/raw_client.hh"

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <stdexcept>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace wirebird::support {

namespace {

/// The folder tests/machine; null: this program runs no virtual machine.
const char* sources() {
  return std::getenv("WIREBIRD_MACHINE");
}

constexpr std::uint16_t console_port = 7007;  // of this program's own network
constexpr seconds boot_time{180};

}  // namespace

std::optional<std::string> machine::why_not() {
  if (sources() == nullptr) return "WIREBIRD_MACHINE does not name the folder tests/machine";
  if (::access("/usr/bin/qemu-system-x86_64", X_OK) != 0) return "QEMU is missing";
  return std::nullopt;
}

machine& machine::running() {
  static machine one;
  return one;
}

std::string machine::broker_inside() {
  return std::string(sources()) + "/inside";
}

machine::machine()
    : folder_(std::filesystem::temp_directory_path() / ("machine-" + std::to_string(::getpid()))),
      port_(std::to_string(console_port)) {
  ::setenv("WIREBIRD_CONSOLE", port_.c_str(), 1);
  qemu_ = std::make_unique<process>(std::vector<std::string>{
      std::string(sources()) + "/boot", std::getenv("WIREBIRD_BINARY"), folder_, port_});
  const bool is_ready = eventually(
      [this] {
        return !qemu_->is_running() ||
               qemu_->output().find("The machine is ready") != std::string::npos;
      },
      boot_time);
  if (!is_ready || !qemu_->is_running())
    throw std::runtime_error("the virtual machine did not start; it said:\n" + qemu_->output());
  for (const emulated_card& card :
       {virtio_card, virtio_card_with_2_queues, e1000e_card, vmxnet3_card, card_on_node_1}) {
    const std::string device = card.device;
    if (std::system(("ip address add " + card.outside() + "/24 dev " + device +
                     " && ip link set dev " + device + " up")
                        .c_str()) != 0)
      throw std::runtime_error("no address for " + device);
  }
}

machine::~machine() {
  qemu_.reset();
  std::filesystem::remove_all(folder_);
}

raw_client machine::shell() const {
  return {"127.0.0.1", console_port, pings::hidden, greeting::left};
}

std::string machine::run(const std::string& command) const {
  raw_client session = shell();
  session.send(command + "\nexit\n");
  return session.read_until_closed();
}

void machine::tell_monitor(const std::string& command) const {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string path = folder_ + "/monitor";
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const int descriptor = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (::connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    throw std::runtime_error("no connection to " + path + ": " + std::strerror(errno));
  raw_client monitor(descriptor, pings::shown);
  static_cast<void>(monitor.read_through("(qemu) "));
  monitor.send(command + "\n");
  static_cast<void>(monitor.read_through("(qemu) "));
}

}  // namespace wirebird::support
