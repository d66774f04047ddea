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
  void wake() const { curl_.multi_wakeup(multi_); }

 private:
  struct query {
    question asked;
    std::vector<std::string> urls;  ///< that are left, with the present one in front
    duration timeout;
    std::vector<receiver> receivers{};
    outcome best{};
    instant deadline{};
    bool uses_get = false;
    CURL* handle = nullptr;  ///< null: the query has ended
    std::string body{};
  };

  void try_next_url(query&);
  [[nodiscard]] bool send(query&);
  void on_transfer_end(query&, CURLcode);
  void release(query&);

  const control::curl_library& curl_ = control::curl_library::get();
  CURLM* multi_;
  curl_slist* post_headers_ = nullptr;
  std::map<std::string, query> queries_;
};

}  // namespace wirebird::agent::ocsp
