#pragma once

#include "tests/simulator/checker/history.hh"
#include "tests/simulator/clients/client.hh"

namespace wirebird::simulator {

/// A NATS client that records its operations and reports what it receives to the checker. The
/// checker ignores subscriptions that a scenario makes by send(), if their IDs are not numbers.
class nats_client final : public client {
 public:
  nats_client(simulation&, node&, const client_options&);

  subscription& subscribe(const std::string& subject, const std::string& queue = "");
  /// Subscribes, and answers each request after the delay.
  subscription& serve(const std::string& subject, const std::string& queue = "",
                      duration delay = {});
  void unsubscribe(subscription&);
  /// Ends the subscription with its message number `max`. requires: it has no maximum yet.
  void unsubscribe_after(subscription&, std::size_t max);
  /// Publishes a message whose subject, size and other properties are filled in.
  message& send_message(message);
  /// The payload has `bytes`, or more if the number of the message needs more.
  message& publish(const std::string& subject, std::size_t bytes = 0, bool has_headers = false);
  /// Subscribes to a new inbox, and publishes right behind that.
  message& request(const std::string& subject, std::size_t bytes = 0);
  message& respond(message& request, const std::string& reply, std::size_t bytes = 0);
  /// Publishes `count` messages as fast as the server reads. It replaces an earlier flood.
  void flood(const std::string& subject, std::size_t bytes, std::size_t count);
  /// The same with `count` calls of a function that sends something.
  void flood(std::size_t count, std::function<void()> send_one);
  void ping(std::function<void()> on_pong = {});

  [[nodiscard]] bool has_sent_all() const { return flood_left_ == 0 && backlog() == 0; }
  void flush() override;
  [[nodiscard]] bool awaits_answer() const override { return !pings_.empty() || flood_left_ > 0; }
  void drop_callbacks() override;

  std::function<void(const delivery&)> on_message;
  /// Gets the subject, the reply subject and the payload. It outlasts drop_callbacks().
  std::function<void(subscription&, std::string_view, std::string_view, std::string_view)>
      on_unrecorded;
  std::vector<subscription*> subscriptions;
  std::size_t received = 0;
  std::vector<std::string> errors;        ///< its -ERR lines
  std::size_t refused_subscriptions = 0;  ///< for which one of these errors stands
  bool has_seen_lame_duck = false;
  duration longest_ping{};

 private:
  struct open_ping {
    instant sent;
    std::vector<moment*> confirms;
    std::function<void()> on_pong;
  };

  std::size_t parse(std::string_view unparsed) override;
  std::size_t parse_message(std::string_view line, std::string_view behind);
  void on_pong();
  void on_writable() override;
  void on_end() override;
  void on_no_responders(std::string_view inbox);

  std::vector<moment*> unconfirmed_;
  std::deque<open_ping> pings_;
  std::size_t flood_left_ = 0;
  std::function<void()> flood_one_;
};

}  // namespace wirebird::simulator
