#pragma once

#include "control/jwt/callout.hh"
#include "control/server/workers/internal_client.hh"
#include "dataplane/base/time.hh"

#include <functional>
#include <map>
#include <string>

namespace wirebird::agent {

/// The thread that sends requests to auth callout services and waits for their responses. It has
/// one internal client for each account with a recent request. The caller bounds the number of
/// requests. All public functions may be called on any thread.
class callout_link {
 public:
  /// Called once, on the link's thread, with the body of the response or with an error.
  using handler = std::function<void(jwt::result<std::string>)>;

  /// Starts the thread. `first` outlives this object. Throws std::system_error.
  explicit callout_link(worker::worker& first);
  /// Calls no more handlers.
  ~callout_link() { loop_.stop_thread(); }

  /// While no service subscribes, the request is repeated until the deadline. `id`: an
  /// unpredictable subject token for the reply.
  void request(std::string account, std::string id, jwt::callout_message, instant deadline,
               handler);
  /// Publishes a message, unless too much is queued.
  void publish(std::string account, std::string subject, std::string body);

 private:
  struct open_request {
    std::string account;
    jwt::callout_message message;
    instant deadline{};
    handler done;
    event_loop::handle timer{};
    bool was_taken = false;  ///< it was sent, and no 503 has come back
  };
  struct account_client {
    std::optional<internal_client> client;
    instant unused_at{};  ///< it is closed then
  };
  using request_map = std::map<std::string, open_request, std::less<>>;

  void flush();
  [[nodiscard]] internal_client& client_of(const std::string& account, instant needed_until);
  /// Sends the request, or ends it after its deadline.
  void on_due(request_map::iterator);
  void on_message(const std::string& account, const protocol::message_view&);
  void reschedule(request_map::iterator, instant due);
  void finish(request_map::iterator, jwt::result<std::string>);

  worker::worker& first_;
  std::string inbox_;  ///< the prefix of reply subjects
  event_loop loop_;
  std::map<std::string, account_client> clients_;
  request_map requests_;  ///< by id
};

}  // namespace wirebird::agent
