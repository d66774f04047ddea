#pragma once

#include "control/common/broker_client.hh"
#include "control/common/random_words.hh"
#include "control/daemon/services/settings.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

namespace wirebird::control {

/// Sends requests as an ordinary client of the broker, with the login of the settings, or on
/// a connection of the catalogue, which needs none. On the loop of the services process.
class requester {
 public:
  enum class outcome : std::uint8_t {
    answered,
    no_responders,
    forbidden,  ///< the user may not publish to the subject
    lost        ///< the connection has ended
  };
  /// Views are valid during the call.
  struct answer {
    outcome kind;
    std::string_view headers{}, body{};
  };
  using receiver = std::function<void(const answer&)>;
  /// Names a request; 0: none. It is random, so that a service cannot answer another's requests.
  using ticket = std::uint64_t;
  /// `error`: the broker's last one, or empty.
  using end_receiver = std::function<void(bool was_logged_in, const std::string& error)>;

  /// Reads the files with secrets; one that cannot be read costs a line in the log.
  requester(const services_settings&, end_receiver);
  /// For connections of the catalogue (protocol::plane::connect_catalogue).
  requester(std::uint64_t max_control_line, end_receiver);

  /// Closes the connection, and calls nothing.
  ~requester();

  /// Logs in. requires: not is_connected().
  void connect(broker_client::socket);
  [[nodiscard]] bool is_connected() const noexcept { return broker_ != nullptr; }
  [[nodiscard]] bool is_logged_in() const noexcept { return is_logged_in_; }
  /// The server is in lame duck mode.
  [[nodiscard]] bool is_leaving() const noexcept { return is_leaving_; }

  /// returns: whether the broker takes a message of this subject and size.
  [[nodiscard]] bool fits(std::string_view subject, std::size_t bytes) const noexcept;
  /// Passes each answer to `receive` until forget(), never during this call.
  /// returns: 0 without a login, if the message does not fit, or if the broker lags.
  [[nodiscard]] ticket ask(std::string_view subject, std::string_view headers,
                           std::string_view body, receiver receive);
  /// The same without headers and body, but only a program on this machine can answer.
  /// requires: services_settings::guards_loopback().
  [[nodiscard]] ticket ask_this_machine(std::string_view subject, receiver receive);
  /// Takes any ticket, also during a call of its receiver.
  void forget(ticket which) { open_.erase(which); }

 private:
  struct open_request {
    std::string subject;
    std::string reply;
    receiver receive;
  };

  [[nodiscard]] ticket send(std::string reply, std::string_view subject, std::string_view headers,
                            std::string_view body, receiver);
  void on_message(const broker_client::message&);
  void on_info(std::string_view json);
  void on_error(std::string_view text);
  void on_end();
  void tell(ticket, const answer&);
  /// Tells the requests to this subject; empty: all.
  void fail(std::string_view subject, outcome);

  std::string login_;  ///< the JSON of CONNECT; empty: none is sent
  end_receiver on_end_;
  random_words random_;
  std::string inbox_ = "_INBOX.";  ///< ends with a point; a ticket follows
  std::string local_inbox_;        ///< likewise; empty if it is not needed
  std::shared_ptr<broker_client> broker_;
  std::unordered_map<ticket, open_request> open_;
  std::string error_;
  std::uint64_t max_control_line_;
  std::uint64_t max_payload_ = 0;
  bool is_logged_in_ = false;
  bool is_leaving_ = false;
};

}  // namespace wirebird::control
