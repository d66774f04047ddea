#include "control/common/connection_source.hh"

#include "control/process/own_log.hh"
#include "control/process/packet.hh"
#include "protocol/plane/messages.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <utility>

#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::control {

namespace {

using any_stream = boost::asio::generic::stream_protocol;

/// returns: whether descriptors or memory are missing. Then the connection stays in the queue, and
/// the next accept() fails at once.
bool is_shortage(const boost::system::error_code& error) {
  const std::array shortages{EMFILE, ENFILE, ENOBUFS, ENOMEM};
  return error.category() == boost::system::system_category() &&
         std::ranges::find(shortages, error.value()) != shortages.end();
}

class accepted final : public connection_source {
 public:
  accepted(boost::asio::io_context& loop, int descriptor, int family)
      : acceptor_(loop, any_stream(family, 0), descriptor), rest_(loop) {}

  void next(receiver take) override {
    acceptor_.async_accept(
        [this, take = std::move(take)](boost::system::error_code error, socket client) mutable {
          if (is_shortage(error))
            rest(error, std::move(take));
          else
            take(error, std::move(client));
        });
  }

 private:
  void rest(const boost::system::error_code& why, receiver take) {
    if (!std::exchange(has_logged_, true))
      log_.write("accepting HTTP connections pauses: " + why.message());
    rest_.expires_after(rest_time);
    rest_.async_wait([this, take = std::move(take)](boost::system::error_code ended) mutable {
      if (!ended) next(std::move(take));
    });
  }

  static constexpr auto rest_time = std::chrono::milliseconds(100);

  boost::asio::basic_socket_acceptor<any_stream> acceptor_;
  boost::asio::steady_timer rest_;
  own_log log_;
  bool has_logged_ = false;
};

class relayed final : public connection_source {
 public:
  relayed(boost::asio::io_context& loop, int descriptor,
          std::function<void(std::string_view, socket)> take_other)
      : packets_(loop, descriptor), take_other_(std::move(take_other)) {}

  void next(receiver take) override {
    packets_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                        [this, take = std::move(take)](boost::system::error_code error) mutable {
                          if (error)
                            take(error, socket(packets_.get_executor()));
                          else
                            receive(std::move(take));
                        });
  }

 private:
  void receive(receiver take) {
    std::array<char, 16> packet;
    const received_packet got = receive_packet(packets_.native_handle(), packet);
    if (got.size == 0) {  // wirebird has ended
      take(boost::asio::error::operation_aborted, socket(packets_.get_executor()));
      return;
    }
    if (got.descriptors.size() == 1) {
      socket given(packets_.get_executor(), any_stream(AF_UNIX, 0), got.descriptors.front());
      if (packet[0] == protocol::plane::connection_of_http_client) {
        take({}, std::move(given));
        return;
      }
      take_other_({packet.data(), static_cast<std::size_t>(got.size)}, std::move(given));
      next(std::move(take));
      return;
    }
    // Without a free descriptor the kernel drops the connection, and the client sees its end.
    for (const int unwanted : got.descriptors) close(unwanted);
    next(std::move(take));
  }

  boost::asio::posix::stream_descriptor packets_;
  std::function<void(std::string_view, socket)> take_other_;
};

}  // namespace

std::unique_ptr<connection_source> accepted_connections(boost::asio::io_context& loop,
                                                        int descriptor, int family) {
  return std::make_unique<accepted>(loop, descriptor, family);
}

std::unique_ptr<connection_source> relayed_connections(
    boost::asio::io_context& loop, int descriptor,
    std::function<void(std::string_view, connection_source::socket)> take_other) {
  return std::make_unique<relayed>(loop, descriptor, std::move(take_other));
}

}  // namespace wirebird::control
