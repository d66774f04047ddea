#pragma once

#include "control/common/networks.hh"
#include "control/daemon/gateway/limits.hh"
#include "control/daemon/gateway/message.hh"
#include "control/daemon/gateway/socket.hh"
#include "control/registry/instance.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control::gateway {

/// A connection to a plain HTTP service, for one request at a time. Its pending operations keep it
/// alive. On the loop.
class backend_connection : public std::enable_shared_from_this<backend_connection> {
 public:
  class user {
   public:
    /// No further bytes come before read().
    virtual void on_bytes(std::string_view) = 0;
    /// `is_orderly`: the service has closed the connection; else it has failed.
    virtual void on_end(bool is_orderly) = 0;

   protected:
    ~user() = default;
  };

  explicit backend_connection(boost::asio::io_context& loop) : socket_(loop) {}

  /// Connects if it is new, and sends. The user and both texts live until release() or close().
  void send(user&, const tcp::endpoint&, std::string_view head, std::string_view body);
  void read();
  /// The response is over. From now on, any byte from the service closes the connection.
  void release();
  void close();

  [[nodiscard]] bool is_open() const noexcept { return socket_.is_open(); }
  /// The service may have got bytes.
  [[nodiscard]] bool has_connected() const noexcept { return has_connected_; }
  [[nodiscard]] response_reader& reader() noexcept { return reader_; }

 private:
  void write(std::string_view head, std::string_view body);
  void end(bool is_orderly);

  tcp_socket socket_;
  user* user_ = nullptr;
  response_reader reader_;
  bool has_connected_ = false;
  bool has_sent_all_ = false;
  std::array<char, 16 * 1024> input_;
};

/// One address of a plain HTTP service.
struct backend {
  struct spare {
    std::shared_ptr<backend_connection> connection;
    clock::time_point since;
  };

  tcp::endpoint address;
  std::size_t requests = 0;    ///< that are open
  std::uint64_t attempts = 0;  ///< all that went here
  std::uint64_t errors = 0;    ///< those with no response, or a status from 500 on
  clock::time_point chosen_at{};
  clock::time_point avoided_until{};
  std::vector<spare> spares{};  ///< unused connections, oldest first

  /// returns: the newest unused connection, or null.
  [[nodiscard]] std::shared_ptr<backend_connection> take_spare();
  void close_spares(clock::time_point older_than);
};

/// The backends that requests have gone to. On the loop.
class backend_pool {
 public:
  /// `allowed`: the option `proxy_allow`, which outlives this.
  backend_pool(boost::asio::io_context& loop, std::span<const std::string> allowed)
      : loop_(loop), allowed_(allowed), listed_(allowed) {}

  /// returns: null if the text is no `ADDRESS:PORT` that the gateway may connect to.
  [[nodiscard]] std::shared_ptr<backend> find(std::string_view address);
  [[nodiscard]] std::shared_ptr<backend_connection> new_connection() {
    return std::make_shared<backend_connection>(loop_);
  }
  /// Adds what this gateway has sent to the address of the instance to its counts.
  void add_counts(service_instance&) const;
  /// Closes old connections, and forgets unused backends if there are too many.
  void sweep(clock::time_point now);

 private:
  [[nodiscard]] bool allows(const boost::asio::ip::address&) const;

  boost::asio::io_context& loop_;
  networks allowed_;
  std::span<const std::string> listed_;
  std::map<std::string, std::shared_ptr<backend>, std::less<>> backends_;
};

}  // namespace wirebird::control::gateway
