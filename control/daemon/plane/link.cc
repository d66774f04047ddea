#include "control/daemon/plane/link.hh"

#include "control/process/packet.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>
#include <variant>

#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::control {

namespace {

namespace plane = protocol::plane;
/// The memory and the socket of relayed connections.
constexpr std::size_t hello_descriptors_min = 2;

}  // namespace

link::link(boost::asio::io_context& loop, int descriptor, callbacks user)
    : socket_(loop, descriptor), callbacks_(std::move(user)) {}

void link::wait() {
  socket_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                     [this](boost::system::error_code error) {
                       if (error) return;
                       while (receive()) {
                       }
                     });
}

bool link::receive() {
  std::array<char, plane::packet_bytes_max> packet;
  received_packet got = receive_packet(socket_.native_handle(), packet);
  if (got.size < 0 && errno == EINTR) return true;
  if (got.size < 0 && errno == EAGAIN) {
    wait();
    return false;
  }
  if (got.size <= 0) {
    callbacks_.on_end();
    return false;
  }
  take(std::span(packet).first(static_cast<std::size_t>(got.size)), std::move(got.descriptors));
  return true;
}

void link::take_hello(const plane::hello& hello, std::vector<int> descriptors) {
  greeted_ = true;
  const std::vector<int> listeners(descriptors.begin() + hello_descriptors_min, descriptors.end());
  callbacks_.on_hello({.memory = descriptors[0],
                       .relayed = descriptors[1],
                       .listeners = listeners,
                       .state = hello.state});
}

void link::take(std::span<const char> packet, std::vector<int> descriptors) {
  const auto message = plane::message_view::parse(packet);
  const auto said = message ? plane::decode<plane::from_wirebird>(*message) : plane::malformed{};
  const auto* const hello = greeted_ ? nullptr : std::get_if<plane::hello>(&said);
  if (hello != nullptr && hello->version == plane::link_version &&
      descriptors.size() >= hello_descriptors_min) {
    take_hello(*hello, std::move(descriptors));
    return;
  }
  for (const int unwanted : descriptors) close(unwanted);
  if (hello != nullptr && hello->version != plane::link_version)
    callbacks_.on_other_version(hello->version);
  else if (message)
    take_known(*message, said);
}

void link::take_known(const plane::message_view& message, const plane::from_wirebird& said) {
  const auto answer = [&](bool is_taken, std::string_view text) {
    take_answer(message, is_taken, text);
  };
  const auto note = [this](const auto& event) { callbacks_.on_event(plane_event::of(event)); };
  const auto on_routes = [this](const plane::from_wirebird& event) {
    if (callbacks_.on_route_event) callbacks_.on_route_event(event);
  };
  std::visit(plane::overloaded{
                 [&](const plane::taken& one) { answer(true, one.text); },
                 [&](const plane::refused& one) { answer(false, one.text); },
                 [&](const plane::unsupported&) { callbacks_.on_unsupported(message.id()); },
                 [&](const plane::resync& one) { note(one); },
                 [&](const plane::opened& one) { note(one); },
                 [&](const plane::closed& one) { note(one); },
                 [&](const plane::slow_consumer& one) { note(one); },
                 [&](const plane::publishers_stalled& one) { note(one); },
                 [&](const plane::configured& one) { note(one); },
                 [&](const plane::account_client& one) {
                   take_client(one, (message.flags() & plane::flag_more) != 0);
                 },
                 [&](const plane::lame_duck_began&) {
                   if (callbacks_.on_lame_duck) callbacks_.on_lame_duck();
                 },
                 [&](const plane::ending&) {
                   if (callbacks_.on_ending) callbacks_.on_ending();
                 },
                 [&](const plane::unknown& one) {
                   send(plane::encode(plane::unsupported{one.type}, message.id()));
                 },
                 [&](const auto&) { on_routes(said); },
             },
             said);
}

void link::take_client(const plane::account_client& client, bool has_more) {
  if (client.epoch != 0 && client.epoch != epoch_) return;
  client_details_.append(client.token);
  if (has_more) return;
  plane::connection_row row{};
  std::memcpy(&row, client.row.data(), std::min(client.row.size(), sizeof row));
  client_report report{row, std::exchange(client_details_, {}), client.number,
                       client.was_announced};
  if (callbacks_.on_account_client) callbacks_.on_account_client(std::move(report));
}

void link::follow_clients() {
  client_details_.clear();
  posted_.push_back(plane::encode(plane::follow_clients{++epoch_}));
  if (posted_.size() == 1) send_posted();
}

// The packets of one answer are consecutive.
void link::take_answer(const plane::message_view& message, bool is_taken, std::string_view text) {
  if (in_parts_ != message.id()) parts_.clear();
  in_parts_ = message.id();
  parts_.append(text.substr(0, plane::answer_bytes_max - parts_.size()));
  if ((message.flags() & plane::flag_more) != 0) return;
  const std::string whole = std::exchange(parts_, {});
  callbacks_.on_answer(message.id(), is_taken, whole);
}

void link::post(std::string packet) {
  constexpr std::size_t posted_max = 4096;  // more than the requests that can be in progress
  if (posted_.size() >= posted_max) return;
  posted_.push_back(std::move(packet));
  if (posted_.size() == 1) send_posted();
}

void link::send_posted() {
  while (!posted_.empty() && (send(posted_.front()) || errno != EAGAIN)) posted_.pop_front();
  if (posted_.empty()) return;
  socket_.async_wait(boost::asio::posix::stream_descriptor::wait_write,
                     [this](boost::system::error_code error) {
                       if (!error) send_posted();
                     });
}

bool link::send(std::string_view packet) {
  // The reading side notices the end of the link.
  return ::send(socket_.native_handle(), packet.data(), packet.size(),
                MSG_NOSIGNAL | MSG_DONTWAIT) >= 0;
}

}  // namespace wirebird::control
