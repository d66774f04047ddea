#pragma once

#include "control/daemon/gateway/call.hh"
#include "control/daemon/gateway/message.hh"
#include "control/daemon/gateway/results.hh"
#include "control/daemon/gateway/socket.hh"
#include "control/daemon/services/settings.hh"
#include "protocol/proxy_header.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::control::gateway {

class server;

/// The connection of one HTTP client: a whole request, then its response, and so on. The server and
/// pending operations keep it alive. On the loop.
class client : public std::enable_shared_from_this<client> {
 public:
  /// What the server keeps about each client.
  struct record {
    std::list<std::shared_ptr<client>>::iterator place;
    std::size_t held_bytes = 0;
    std::string service;  ///< for which its request waits; empty: none
  };

  client(server&, tcp_socket);

  // For the server.
  void start() { await_request(); }
  void sweep(clock::time_point now);
  /// Resets the connection, so that the client cannot take a part of a response for the whole.
  void cut(cut_reason);

  // For calls.
  [[nodiscard]] message& request() noexcept { return reader_.get(); }
  [[nodiscard]] const services_settings& settings() const noexcept;
  /// Appends the request's fields as a service gets them.
  void append_passed_fields(std::string& to);
  /// Sends the gateway's own response.
  void respond(result);
  /// Sends a service's whole response. `fields`: as those of a message, without a date.
  void respond(unsigned status, std::string_view fields, std::string_view body);
  /// Begins a service's response; send() follows at once. `length`: of the body, if it is known.
  void begin_response(unsigned status, std::string_view fields,
                      std::optional<std::uint64_t> length);
  /// Sends a piece of the body, which may be empty. The next one has to wait for call::on_sent().
  void send(std::string_view piece, bool is_last);

  record kept;

 private:
  enum class phase : std::uint8_t { idle, head, body, calling, responding, lingering, ended };
  enum class framing : std::uint8_t { no_body, plain, chunks };

  void enter(phase, clock::duration time_max);
  void await_request();
  void read();
  void take(std::string_view bytes);
  void take_proxy_header(std::string_view bytes);
  void await_body();
  /// Responds to a request whose end is unknown, and closes.
  void reject(result);
  void write_head(unsigned status, std::string_view fields, std::optional<std::uint64_t> length);
  void write(void (client::*then)());
  void on_piece_sent();
  void on_response_sent();
  void count_memory();
  void end();

  server& server_;
  tcp_socket socket_;
  std::string address_;
  std::optional<protocol::proxy_header_reader> proxy_header_;  ///< until it is complete
  request_reader reader_;
  std::unique_ptr<call> call_;
  std::string output_;                       ///< empty unless it is being written
  clock::time_point entered_at_, deadline_;  ///< of the phase
  phase phase_ = phase::idle;
  framing framing_ = framing::plain;
  bool is_reading_ = false;
  std::array<char, 4096> input_;
};

}  // namespace wirebird::control::gateway
