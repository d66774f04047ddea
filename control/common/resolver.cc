#include "control/common/resolver.hh"

#include "control/common/dns.hh"
#include "control/process/helper_process.hh"

#include <algorithm>
#include <array>
#include <csignal>
#include <string_view>
#include <thread>
#include <utility>

#include <boost/asio/post.hpp>
#include <netdb.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::control {

namespace {

/// A host and its addresses, one a line.
constexpr std::size_t packet_bytes_max = 32 * 1024;

std::string look_up(const std::string& host) {
  std::string answer = host;
  for (const host_port& each : dns::addresses_of(host).found)
    if (answer.size() + each.host.size() < packet_bytes_max) answer.append("\n").append(each.host);
  return answer;
}

/// The child: answers each packet from a thread of its own, until control ends.
[[noreturn]] void serve(int socket, pid_t parent) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(0);
  std::array<char, NI_MAXHOST> host{};
  for (;;) {
    const ssize_t size = recv(socket, host.data(), host.size(), 0);
    if (size <= 0) _exit(0);
    std::thread([socket, name = std::string(host.data(), static_cast<std::size_t>(size))] {
      const std::string answer = look_up(name);
      static_cast<void>(send(socket, answer.data(), answer.size(), MSG_NOSIGNAL));
    }).detach();
  }
}

}  // namespace

resolver::resolver(boost::asio::io_context& loop, callback done, std::function<void()> on_end)
    : socket_(loop, start_helper([parent = getpid()](int socket) { serve(socket, parent); })),
      done_(std::move(done)),
      on_end_(std::move(on_end)) {
  receive();
}

bool resolver::is_name(std::string_view host) noexcept {
  return !host.empty() && host.size() < NI_MAXHOST && std::ranges::all_of(host, [](char letter) {
    return (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') ||
           (letter >= '0' && letter <= '9') || letter == '.' || letter == '-' || letter == '_';
  });
}

void resolver::resolve(const std::string& host, bool is_urgent) {
  if (open_.contains(host) || std::ranges::find(waiting_, host) != waiting_.end()) return;
  if (is_urgent)
    waiting_.push_front(host);
  else
    waiting_.push_back(host);
  send_next();
}

void resolver::send_next() {
  while (open_.size() < lookups_max && !waiting_.empty()) {
    const std::string host = std::move(waiting_.front());
    waiting_.pop_front();
    open_.insert(host);
    if (is_name(host) &&
        send(socket_.native_handle(), host.data(), host.size(), MSG_NOSIGNAL | MSG_DONTWAIT) > 0)
      continue;
    boost::asio::post(socket_.get_executor(), [this, host] { finish(host, {}); });
  }
}

void resolver::finish(const std::string& host, const std::vector<std::string>& addresses) {
  open_.erase(host);
  done_(host, addresses);
  send_next();
}

void resolver::receive() {
  socket_.async_wait(
      boost::asio::posix::stream_descriptor::wait_read, [this](boost::system::error_code error) {
        if (error) return;
        std::string packet(packet_bytes_max, '\0');
        const ssize_t size =
            recv(socket_.native_handle(), packet.data(), packet.size(), MSG_DONTWAIT);
        if (size == 0) {
          on_end_();
          return;
        }
        if (size > 0) {
          packet.resize(static_cast<std::size_t>(size));
          take_answer(packet);
        }
        receive();
      });
}

void resolver::take_answer(std::string_view packet) {
  const std::string host(packet.substr(0, packet.find('\n')));
  packet.remove_prefix(host.size());
  std::vector<std::string> addresses;
  while (!packet.empty()) {
    packet.remove_prefix(1);
    const std::string address(packet.substr(0, packet.find('\n')));
    if (std::ranges::find(addresses, address) == addresses.end()) addresses.push_back(address);
    packet.remove_prefix(address.size());
  }
  if (open_.contains(host)) finish(host, addresses);
}

}  // namespace wirebird::control
