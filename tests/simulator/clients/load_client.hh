#pragma once

#include "tests/simulator/clients/client.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace wirebird::simulator {

/// A NATS client for many large messages, which the checker's history does not hold. Like a real
/// library, it answers a PING only between two of its messages.
class load_client final : public client {
 public:
  load_client(simulation&, node&, const client_options&);

  void subscribe(const std::string& subject, const std::string& queue = "");
  void publish(const std::string& subject, const std::string& payload);
  /// Publishes the results of `count` calls as fast as the server reads.
  void flood(std::string subject, std::size_t count, std::function<std::string()> payload);
  /// Begins a message, which only send_part() continues.
  void begin_upload(const std::string& subject, const std::string& payload);
  /// Sends nothing while the server's window is closed. returns: whether more is left.
  bool send_part(std::size_t bytes);

  [[nodiscard]] bool has_sent_all() const { return flood_left_ == 0 && backlog() == 0; }
  void flush() override;
  [[nodiscard]] bool awaits_answer() const override { return pings_ > 0; }
  void drop_callbacks() override;

  /// Gets the headers and the payload.
  std::function<void(std::string_view)> on_message;

 private:
  std::size_t parse(std::string_view unparsed) override;
  void on_writable() override;
  void send_between_messages(std::string_view line);

  std::string flood_subject_;
  std::size_t flood_left_ = 0;
  std::function<std::string()> flood_payload_;
  std::string upload_;  ///< with the lines that wait behind it
  std::size_t uploaded_bytes_ = 0;
  std::size_t subscriptions_ = 0;
  std::size_t pings_ = 0;
};

}  // namespace wirebird::simulator
