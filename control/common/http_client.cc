#include "control/common/http_client.hh"

#include <system_error>
#include <utility>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/write.hpp>

namespace wirebird::control {

namespace beast = boost::beast;
namespace http = boost::beast::http;

namespace {

/// Of an answer; a registry of a thousand servers has less than one MiB.
constexpr std::uint64_t body_bytes_max = 8 * 1024 * 1024;

/// `complete` runs an operation to its end.
void read_head(beast::tcp_stream& stream, beast::flat_buffer& received,
               http::response_parser<http::string_body>& parser, auto complete) {
  complete([&](auto done) { http::async_read_header(stream, received, parser, done); });
  // Beast 1.81 fails an assertion if the last chunk of an empty body comes in pieces.
  constexpr std::string_view last_chunk = "0\r\n\r\n";
  if (parser.is_done() || !parser.chunked() || received.size() >= last_chunk.size()) return;
  const auto missing = received.prepare(last_chunk.size() - received.size());
  complete([&](auto done) { boost::asio::async_read(stream, missing, done); });
  received.commit(missing.size());
}

}  // namespace

void http_client::set_header(std::string name, std::string value) {
  header_name_ = std::move(name);
  header_value_ = std::move(value);
}

template <typename Start>
void http_client::complete(Start start) {
  boost::system::error_code result;
  start([&result](boost::system::error_code error, const auto&...) { result = error; });
  loop_.restart();
  loop_.run();
  if (!result) return;
  disconnect();
  throw std::system_error(result, place_);
}

void http_client::disconnect() {
  stream_.reset();
  received_.clear();
}

void http_client::connect() {
  if (stream_) return;
  const host_port& server = servers_[next_++ % servers_.size()];
  place_ = server.text();
  boost::system::error_code unknown;
  const auto found = boost::asio::ip::tcp::resolver(loop_).resolve(
      server.host, std::to_string(server.port), unknown);
  if (unknown) throw std::system_error(unknown, place_);
  stream_.emplace(loop_);
  stream_->expires_after(usual_limit);
  complete([&](auto done) { stream_->async_connect(found, done); });
}

void http_client::send(http::verb verb, const std::string& target, const std::string& body) {
  connect();
  http::request<http::string_body> asked(verb, target, 11, body);
  asked.set(http::field::host, place_);
  if (!body.empty()) asked.set(http::field::content_type, "application/json");
  if (!header_name_.empty()) asked.set(header_name_, header_value_);
  asked.prepare_payload();
  stream_->expires_after(usual_limit);
  complete([&](auto done) { http::async_write(*stream_, asked, done); });
}

http_client::answer http_client::ask(http::verb verb, const std::string& target,
                                     const std::string& body, milliseconds limit) {
  send(verb, target, body);
  http::response_parser<http::string_body> parser;
  parser.body_limit(body_bytes_max);
  stream_->expires_after(limit);
  read_head(*stream_, received_, parser, [this](auto start) { complete(start); });
  complete([&](auto done) { http::async_read(*stream_, received_, parser, done); });
  auto& got = parser.get();
  answer made{got.result_int(), std::move(got.body()), std::string(got["X-Consul-Index"])};
  if (!parser.keep_alive()) disconnect();
  return made;
}

bool http_client::wait_for(std::string_view word, const std::string& target,
                           const std::string& body, milliseconds limit) {
  send(http::verb::post, target, body);
  http::response_parser<http::string_body> parser;
  parser.body_limit(body_bytes_max);
  stream_->expires_after(limit);
  const auto has_word = [&] { return parser.get().body().find(word) != std::string::npos; };
  try {
    read_head(*stream_, received_, parser, [this](auto start) { complete(start); });
    while (!parser.is_done() && !has_word())
      complete([&](auto done) { http::async_read_some(*stream_, received_, parser, done); });
  } catch (const std::system_error& error) {
    if (error.code() != std::error_code(make_error_code(beast::error::timeout))) throw;
  }
  disconnect();
  return has_word();
}

std::string http_client::own_address() {
  if (!stream_) return "";
  boost::system::error_code error;
  const auto end = stream_->socket().local_endpoint(error);
  return error ? "" : end.address().to_string();
}

}  // namespace wirebird::control
