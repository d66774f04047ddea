#include "control/daemon/services_process/services_link.hh"

#include "control/daemon/services_process/process.hh"
#include "control/process/helper_process.hh"
#include "control/process/packet.hh"
#include "protocol/plane/messages.hh"

#include <array>
#include <chrono>
#include <cstddef>
#include <utility>

#include <sys/socket.h>

namespace wirebird::control {

namespace {

constexpr unsigned silent_seconds_max = 10;
/// More than the full catalogues need.
constexpr std::size_t report_bytes_max = 64 * 1024 * 1024;

}  // namespace

services_link::services_link(boost::asio::io_context& loop, const services_settings& wanted,
                             callbacks to)
    : settings_(wanted),
      socket_(loop, start_helper([this](int socket) { run_services(socket, settings_); })),
      watchdog_(loop),
      callbacks_(std::move(to)) {
  receive();
  watch();
}

void services_link::pass(std::string_view purpose, int descriptor) {
  // Many accounts may connect at once and fill the socket. The process asks for them again.
  if (!send_packet(socket_.native_handle(), purpose, descriptor) &&
      !purpose.starts_with(protocol::plane::connection_of_catalogue))
    callbacks_.on_end();
}

void services_link::tell_accounts(const std::string& text) {
  static_cast<void>(send_packet(socket_.native_handle(), services_packet::accounts + text));
}

void services_link::on_reload() {
  static_cast<void>(send_packet(socket_.native_handle(), {&services_packet::reloaded, 1}));
}

void services_link::receive() {
  socket_.async_wait(
      boost::asio::posix::stream_descriptor::wait_read, [this](boost::system::error_code error) {
        if (error) return;
        std::array<char, services_packet::bytes_max> packet;
        const ssize_t size =
            recv(socket_.native_handle(), packet.data(), packet.size(), MSG_DONTWAIT);
        if (size == 0 || pieces_.size() > report_bytes_max) return callbacks_.on_end();
        if (size > 0) take(packet[0], {packet.data() + 1, static_cast<std::size_t>(size - 1)});
        receive();
      });
}

void services_link::take(char kind, std::string_view text) {
  silent_seconds_ = 0;
  if (kind == services_packet::wants_client) return callbacks_.on_wants_client();
  if (kind == services_packet::wants_listener) return callbacks_.on_wants_listener();
  if (kind == services_packet::wants_account)
    return callbacks_.on_wants_account(services_packet::account_in(text));
  pieces_ += text;
  if (kind == services_packet::report_end)
    report_ = std::make_shared<std::string>(std::exchange(pieces_, {}));
}

void services_link::watch() {
  if (++silent_seconds_ > silent_seconds_max) return callbacks_.on_end();
  watchdog_.expires_after(std::chrono::seconds(1));
  watchdog_.async_wait([this](boost::system::error_code error) {
    if (!error) watch();
  });
}

}  // namespace wirebird::control
