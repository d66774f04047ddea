#pragma once

#include "control/os/curl_library.hh"
#include "control/server/ocsp/messages.hh"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace wirebird::agent::ocsp {

/// Asks responders over HTTP, many at a time. Equal queries share one request. It uses no proxy.
/// One thread, except for wake().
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
  responder_client();
  ~responder_client();
  responder_client(const responder_client&) = delete;
  responder_client& operator=(const responder_client&) = delete;

  /// Tries the URLs in order, each for at most `timeout`. A later run() calls the receiver.
  void ask(const question&, std::vector<std::string> urls, duration timeout, receiver);
  /// Waits for progress, for wake() or until the given time.
  void run(instant until);
  void wake() const { curl_.multi_wakeup(posts_); }

 private:
  struct transfer {
    CURL* handle = nullptr;  ///< null: the transfer is not running
    CURLM* pool = nullptr;
    std::string body{};
  };
  struct query {
    question asked;
    std::vector<std::string> urls;  ///< the present one is in front; empty: the query has ended
    duration timeout;
    std::vector<receiver> receivers{};
    outcome best{};
    instant deadline{};
    instant get_at{};  ///< `never` once the GET was sent
    transfer get{};
    transfer post{};
  };

  void try_next_url(query&);
  void advance(query&, instant now);
  void send(query&, transfer&);
  void on_transfer_end(query&, transfer&, CURLcode);
  void release(transfer&);
  void perform(CURLM* pool);

  const control::curl_library& curl_ = control::curl_library::get();
  CURLM* posts_;
  CURLM* gets_;  ///< has its own connection limits, which unanswered POSTs cannot exhaust
  curl_slist* get_headers_ = nullptr;
  curl_slist* post_headers_ = nullptr;
  std::map<std::string, query> queries_;
};

}  // namespace wirebird::agent::ocsp
