#include "control/keeper/engine_request.hh"

#include "client/session.hh"
#include "control/config/engine/derivation.hh"

#include <chrono>
#include <stdexcept>

namespace wirebird::agent {

namespace {

/// For each step of the login, and for the reply.
constexpr std::chrono::seconds engine_request_timeout{3};

client::connect_settings supervisor_settings(std::uint16_t port, std::string_view secret) {
  client::connect_settings settings{
      .servers = {{.host = "127.0.0.1", .port = std::to_string(port)}},
      .login = {.user = std::string(config::engine_supervisor_user), .password{secret}},
      .inbox_prefix = "_INBOX",
      .profile = {.takes_cluster_updates = false, .takes_no_responders = false},
      .timeout = engine_request_timeout,
      .reconnect_time = {}};
  if (secret.contains('.')) settings.login = {.bearer_token{secret}};
  return settings;
}

result<std::string> exchange_with_engine(std::uint16_t port, std::string_view secret,
                                         const protocol::message_view& message, bool has_reply) {
  try {
    client::session engine(supervisor_settings(port, secret));
    const auto end = client::clock::now() + engine_request_timeout;
    wirebird_status status =
        has_reply ? engine.request(message, end) : engine.publish(message, true);
    if (!has_reply && status == WIREBIRD_OK) status = engine.flush(end);
    if (status == WIREBIRD_OK) return std::string(has_reply ? engine.received().message.body : "");
    const std::string_view reason = engine.last_failure().what();
    return std::unexpected(std::string(reason.empty() ? "there is no reply" : reason));
  } catch (const std::runtime_error& why) {
    return std::unexpected(why.what());
  }
}

}  // namespace

result<std::string> request_from_engine(std::uint16_t port, std::string_view secret,
                                        std::string_view subject, std::string_view body,
                                        std::string_view headers) {
  return exchange_with_engine(port, secret, {subject, {}, headers, body}, true);
}

result<> publish_to_engine(std::uint16_t port, std::string_view secret, std::string_view subject) {
  return exchange_with_engine(port, secret, {subject, {}, {}, {}}, false).transform([](auto&&) {});
}

std::span<const boost::json::value> json_list(json_ref parent, const char* key) {
  const boost::json::value* const list = parent.as_object().if_contains(key);
  if (list == nullptr || list->is_null()) return {};
  return {list->as_array().data(), list->as_array().size()};
}

}  // namespace wirebird::agent
