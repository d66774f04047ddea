#pragma once

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace wirebird::control::gateway {

using tcp = boost::asio::ip::tcp;
/// Asio's usual socket erases the type of its executor, and pays for that with every operation.
using tcp_socket = boost::asio::basic_stream_socket<tcp, boost::asio::io_context::executor_type>;

}  // namespace wirebird::control::gateway
