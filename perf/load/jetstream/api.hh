// Requests that a JetStream run makes one at a time, outside the measured time.
#pragma once

#include "perf/load/jetstream/api_response.hh"
#include "perf/load/jetstream/client_connection.hh"

#include <string>
#include <string_view>

namespace wirebird::load {

/// The tokens of these requests begin with this letter. A late response may arrive at any time.
inline constexpr char api_token_mark = 'a';

/// returns: `$JS.API.`, or the prefix of --domain.
[[nodiscard]] std::string api_prefix_of(const options&);
/// returns: how long a request may take, with all its attempts.
[[nodiscard]] nanoseconds api_timeout_of(const options&);

/// Borrows a connection that has no other calls under way. A cluster drops or refuses requests
/// while it elects a leader or spreads a new subscription, so a request is repeated until its
/// timeout. All functions throw a start_error that names the cause if no response comes.
class api_client {
 public:
  api_client(const options& settings, client_connection& link)
      : api_client(settings, link, api_timeout_of(settings)) {}
  api_client(const options& settings, client_connection& link, nanoseconds timeout)
      : settings_(settings), link_(link), timeout_(timeout) {}

  /// `operation`: the subject behind the prefix. requires: repeating the request does no harm.
  [[nodiscard]] api_response ask(const std::string& operation, std::string_view body = {});
  /// The same for a request that must succeed. `action`: as for api_response::throw_if_error().
  api_response call(const std::string& operation, std::string_view body, std::string_view action);
  /// As ask(), but an interruption does not end the wait.
  [[nodiscard]] api_response ask_uninterrupted(const std::string& operation, std::string_view body);
  /// Waits until the connection's node knows the responder of a subject of a new stream or
  /// consumer. returns: the payload of the response.
  std::string reach(const std::string& subject, std::string_view body);
  /// Whether JetStream is known to be that of the connection's server, and not of a cluster.
  [[nodiscard]] bool is_single_server() const;

 private:
  enum class outcome : std::uint8_t { answered, no_responders, silence };

  /// Sends the request until it has a response that `is_final` accepts. `response` gets the last.
  outcome exchange(const std::string& subject, std::string_view body, bool expects_responder,
                   const std::function<bool(std::string_view)>& is_final, std::string& response);

  const options& settings_;
  client_connection& link_;
  nanoseconds timeout_;
};

}  // namespace wirebird::load
