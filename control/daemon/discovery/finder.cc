#include "control/daemon/discovery/finder.hh"

#include "control/daemon/discovery/search.hh"
#include "control/process/helper_process.hh"

#include <charconv>
#include <string>
#include <utility>

#include <sys/socket.h>

namespace wirebird::control {

finder::finder(boost::asio::io_context& loop, const discovery_settings& settings, callbacks to)
    : settings_(settings),
      socket_(loop, start_helper([this](int socket) { search(socket, settings_); })),
      callbacks_(std::move(to)) {
  receive();
}

void finder::announce() {
  is_announced_ = true;
  static_cast<void>(send(socket_.native_handle(), &announce_order, 1, MSG_NOSIGNAL | MSG_DONTWAIT));
}

void finder::on_heartbeat(std::uint64_t oldest_ns) {
  if (std::exchange(heartbeat_ns_, oldest_ns) != oldest_ns && is_announced_) announce();
}

void finder::withdraw() {
  static_cast<void>(send(socket_.native_handle(), &withdraw_order, 1, MSG_NOSIGNAL | MSG_DONTWAIT));
}

void finder::withdraw_for_end(std::function<void()> done) {
  if (send(socket_.native_handle(), &end_order, 1, MSG_NOSIGNAL | MSG_DONTWAIT) == 1)
    on_withdrawn_ = std::move(done);
  else
    done();
}

void finder::receive() {
  socket_.async_wait(
      boost::asio::posix::stream_descriptor::wait_read, [this](boost::system::error_code error) {
        if (error) return;
        std::string packet(search_packet_max, '\0');
        const ssize_t size =
            recv(socket_.native_handle(), packet.data(), packet.size(), MSG_DONTWAIT);
        if (size == 0) {
          callbacks_.on_end();
          return;
        }
        if (size > 0) take({packet.data(), static_cast<std::size_t>(size)});
        receive();
      });
}

void finder::take(std::string_view packet) {
  const char kind = packet.front();
  packet.remove_prefix(1);
  if (kind == log_packet) callbacks_.on_log(packet);
  if (kind == withdrawn_packet && on_withdrawn_) std::exchange(on_withdrawn_, {})();
  if (kind == count_packet || kind == error_packet) {
    const std::size_t end = packet.find('\n');
    discovery_source& source = sources_[std::string(packet.substr(0, end))];
    const std::string_view rest = packet.substr(end + 1);
    if (kind == error_packet)
      source.error = rest;
    else
      std::from_chars(rest.data(), rest.data() + rest.size(), source.servers);
  }
  if (kind != found_packet) return;
  found_routes servers;
  while (!packet.empty()) {
    const std::string_view line = packet.substr(0, packet.find('\n'));
    const std::size_t space = line.find(' ');
    servers.try_emplace(host_port::parse(line.substr(0, space)), line.substr(space + 1));
    packet.remove_prefix(line.size() + 1);
  }
  callbacks_.on_found(servers);
}

}  // namespace wirebird::control
