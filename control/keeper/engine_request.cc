#include "control/keeper/engine_request.hh"

#include "control/config/engine/derivation.hh"
#include "control/os/descriptor.hh"
#include "protocol/client_protocol.hh"
#include "protocol/json_writer.hh"

#include <array>
#include <chrono>
#include <random>
#include <utility>

#include <netinet/in.h>
#include <sys/socket.h>

namespace wirebird::agent {

namespace {

constexpr std::chrono::seconds engine_request_timeout{3};

/// The connection ends too soon to have to answer a PING.
result<std::string> read_engine_reply(int connection) {
  const auto deadline = std::chrono::steady_clock::now() + 2 * engine_request_timeout;
  protocol::server_reader reader;
  std::array<char, 16 * 1024> buffer{};
  while (std::chrono::steady_clock::now() < deadline) {
    const ssize_t size = recv(connection, buffer.data(), buffer.size(), 0);
    if (size <= 0) break;
    std::string_view input(buffer.data(), static_cast<std::size_t>(size));
    for (auto event = reader.next(input); event != protocol::event::need_more;
         event = reader.next(input)) {
      if (event == protocol::event::message) return std::string(reader.message().body);
      if (event == protocol::event::err)
        return std::unexpected(std::string(reader.parser().err().text));
      if (event == protocol::event::error) return std::unexpected("the reply is malformed");
    }
  }
  return std::unexpected("there is no reply");
}

/// The keepers of a cluster share the system account, so each request has its own inbox.
std::string new_keeper_inbox() {
  std::random_device random;
  return "_INBOX.keeper-" + std::to_string(std::uniform_int_distribution<std::uint64_t>()(random));
}

/// Sends the operations. returns: the body of the first message to the inbox.
result<std::string> exchange_with_engine(std::uint16_t port, std::string_view secret,
                                         std::string_view inbox, std::string_view operations) {
  protocol::json_object_writer login;
  login.add("verbose", false);
  login.add("headers", true);
  login.add("user", config::engine_supervisor_user);
  login.add(secret.find('.') == secret.npos ? "pass" : "jwt", secret);
  std::string request;
  protocol::append_connect(request, std::move(login).finish());
  protocol::append_subscribe(request, inbox, {}, 1);
  request.append(operations);

  const owned_descriptor connection(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval timeout{.tv_sec = engine_request_timeout.count(), .tv_usec = 0};
  for (const int which : {SO_RCVTIMEO, SO_SNDTIMEO})
    setsockopt(connection.get(), SOL_SOCKET, which, &timeout, sizeof timeout);
  const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  if (connect(connection.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      send(connection.get(), request.data(), request.size(), MSG_NOSIGNAL) != std::ssize(request))
    return std::unexpected("the request cannot be sent");
  return read_engine_reply(connection.get());
}

}  // namespace

result<std::string> request_from_engine(std::uint16_t port, std::string_view secret,
                                        std::string_view subject, std::string_view body,
                                        std::string_view headers) {
  const std::string inbox = new_keeper_inbox();
  std::string operations;
  protocol::append_publish(operations,
                           {.subject = subject, .reply = inbox, .headers = headers, .body = body});
  return exchange_with_engine(port, secret, inbox, operations);
}

result<> publish_to_engine(std::uint16_t port, std::string_view secret, std::string_view subject) {
  // The echo of a second message confirms the first.
  const std::string inbox = new_keeper_inbox();
  std::string operations;
  for (const std::string_view each : {subject, std::string_view(inbox)})
    protocol::append_publish(operations, {.subject = each, .reply = {}, .headers = {}, .body = {}});
  const std::string error = exchange_with_engine(port, secret, inbox, operations).error_or("");
  if (!error.empty()) return std::unexpected(error);
  return {};
}

std::span<const boost::json::value> json_list(json_ref parent, const char* key) {
  const boost::json::value* const list = parent.as_object().if_contains(key);
  if (list == nullptr || list->is_null()) return {};
  return {list->as_array().data(), list->as_array().size()};
}

}  // namespace wirebird::agent
