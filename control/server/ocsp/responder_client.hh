#pragma once

#include "control/os/http_pool.hh"
#include "control/server/ocsp/messages.hh"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace wirebird::agent::ocsp {

/// Asks responders over HTTP, many at a time. Equal queries share one request. The loop's thread.
///
/// Responders and firewalls may serve only one HTTP method, and refuse, reset or ignore the other.
/// A query begins with POST, which no HTTP cache answers. A GET follows when the POST has failed or
/// has used a quarter of the timeout, and the first valid response of the two counts.
class responder_client {
 public:
  struct outcome {
    result<response> verified;
    bool was_reached = false;  ///< some responder has sent a body with the status 200
  };
  using receiver = std::function<void(const outcome&)>;

  /// throws: std::runtime_error if libcurl cannot be loaded.
  explicit responder_client(event_loop&);

  /// Tries the URLs in order, each for at most `timeout`. The loop calls the receiver.
  void ask(const question&, std::vector<std::string> urls, duration timeout, receiver);

 private:
  struct query {
    question asked;
    std::vector<std::string> urls;  ///< the present one is in front; empty: the query has ended
    duration timeout;
    std::vector<receiver> receivers{};
    outcome best{std::unexpected("no available ocsp servers")};
    instant deadline{};
    event_loop::handle timer{};  ///< null once the GET was sent
    event_loop::handle get{};
    event_loop::handle post{};
  };
  using query_entry = std::map<std::string, query>::iterator;

  void try_next_url(query_entry);
  void send(query_entry, bool is_get);
  void on_response(query_entry, bool is_get, const http_pool::response&);

  event_loop& loop_;
  http_pool posts_;
  http_pool gets_;  ///< has its own connection limits, which unanswered POSTs cannot exhaust
  std::map<std::string, query> queries_;
};

}  // namespace wirebird::agent::ocsp
