#include "control/server/control_link/page_listeners.hh"

#include "dataplane/base/address.hh"
#include "dataplane/sockets/listening/descriptor_message.hh"
#include "dataplane/sockets/listening/listener.hh"
#include "protocol/plane/messages.hh"

#include <array>
#include <cstring>
#include <optional>

#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

/// returns: one sentence on why it failed, or an empty text.
std::string listen_if_set(const std::string& option, const std::optional<endpoint>& at,
                          owned_descriptor& into) {
  if (!at) return "";
  const sockets::open_result opened = sockets::open_listener(*at);
  into.reset(opened.descriptor);
  if (opened.error == 0) return "";
  return option + ": cannot listen at " + to_string(*at) + ": " + std::strerror(opened.error);
}

}  // namespace

std::string page_listeners::open(const config::options& options) {
  const config::control_plane& wanted = options.control;
  constexpr int waiting_max = 128;
  if (!wanted.socket.empty()) {
    const std::string why_not = operators_.open(wanted.socket, SOCK_STREAM, waiting_max);
    if (!why_not.empty()) return "control_socket: " + why_not;
  }
  const std::string why_not = listen_if_set("control_listen", wanted.listen, network_);
  return why_not.empty() ? listen_if_set("http_gateway", options.services.gateway, gateway_)
                         : why_not;
}

void page_listeners::pass_gateway(int handover) const {
  if (!gateway_) return;
  // If the queue is full, control asks again.
  static_cast<void>(sockets::send_descriptors(handover, {&protocol::plane::listener_of_gateway, 1},
                                              std::array{gateway_.get()}));
}

std::vector<int> page_listeners::descriptors() const {
  std::vector<int> open;
  for (const int each : {operators_.descriptor(), network_.get()})
    if (each >= 0) open.push_back(each);
  return open;
}

}  // namespace wirebird::agent
