#include "control/daemon/monitor/http/http_connection.hh"

#include "control/common/go_text.hh"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <optional>
#include <string>
#include <utility>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/write.hpp>

namespace wirebird::control {

namespace {

namespace http = boost::beast::http;
using boost::beast::error_code;

/// PROXY protocol version 1: no line is longer.
constexpr std::size_t proxy_line_max = 107;
/// Enough for a target of 64 KiB and other fields.
constexpr std::uint32_t head_bytes_max = 80 * 1024;
constexpr std::uint64_t body_bytes_max = 64 * 1024;
constexpr std::size_t buffer_bytes_max = head_bytes_max + body_bytes_max;
/// Size of one read.
constexpr std::size_t read_bytes = 4096;
/// A page of at least this size is sent in chunks, as nats-server does.
constexpr std::size_t chunked_from_bytes = 2048;

constexpr auto head_time_max = std::chrono::seconds(5);
constexpr auto idle_time_max = std::chrono::seconds(60);
constexpr auto write_time_max = std::chrono::seconds(20);

std::int64_t now_ns() {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

/// A Body of Beast for page::stream.
struct streamed_body {
  using value_type = std::function<bool(std::string&)>;

  class writer {
   public:
    using const_buffers_type = boost::asio::const_buffer;

    template <bool IsRequest, typename Fields>
    writer(const http::header<IsRequest, Fields>&, const value_type& source) : source_(source) {}
    static void init(error_code& error) { error = {}; }
    boost::optional<std::pair<const_buffers_type, bool>> get(error_code& error) {
      error = {};
      part_.clear();
      const bool has_more = source_(part_);
      return {{boost::asio::buffer(part_), has_more}};
    }

   private:
    const value_type& source_;
    std::string part_;
  };
};

/// What other sites may do with a response.
struct sharing {
  bool is_restricted = false;
  std::optional<std::string_view> origin{};  ///< that may read it
};

template <typename Request>
page_fields page_of(const Request& request) {
  const auto field = [&request](std::string_view name) -> std::optional<std::string_view> {
    const auto found = request.find(name);
    if (found == request.end()) return std::nullopt;
    return found->value();
  };
  return {field("Origin"), field("Sec-Fetch-Site"), field("Host").value_or("")};
}

template <typename Response>
void set_fields(Response& response, const page& from, const sharing& shared) {
  if (!from.content_type.empty()) response.set(http::field::content_type, from.content_type);
  if (from.no_sniff) response.set("X-Content-Type-Options", "nosniff");
  // A browser at an admitted address must not embed the response in another site.
  if (shared.is_restricted) response.set("Cross-Origin-Resource-Policy", "same-origin");
  if (from.is_for_other_sites) response.set(http::field::vary, "Origin");
  if (shared.origin) response.set(http::field::access_control_allow_origin, *shared.origin);
  if (from.is_document) {
    response.set("Content-Security-Policy",
                 "default-src 'self'; img-src 'self' data:; frame-ancestors 'none'" +
                     (from.connects_to.empty() ? "" : "; connect-src 'self' " + from.connects_to));
    response.set("Referrer-Policy", "no-referrer");
  }
  if (from.status == 401) {
    response.insert(http::field::www_authenticate, R"(Basic realm="Wirebird", charset="UTF-8")");
    response.insert(http::field::www_authenticate, R"(Bearer realm="Wirebird")");
  }
  if (from.status == 429)
    response.set(http::field::retry_after, std::to_string(guess_limit::interval.count()));
  if (!from.location.empty()) response.set(http::field::location, from.location);
  response.set(http::field::date, http_date(now_ns()));
}

/// Finds errors in the head of a request that Beast accepts. If two servers disagree on where a
/// request ends, or on its host, one client can get the answer to another one's request (RFC 9112,
/// sections 3.2 and 6.1). returns: the answer, with status 0 if there is no error.
template <typename Request>
page head_error(const Request& request) {
  const auto error = [](unsigned status, const char* text) {
    return page{.status = status, .content_type = "text/plain; charset=utf-8", .body = text};
  };
  const auto hosts = request.count(http::field::host);
  if (request.version() >= 11 && hosts == 0)
    return error(400, "400 Bad Request: missing required Host header");
  if (hosts > 1) return error(400, "400 Bad Request");
  if (request[http::field::host].find_first_of(" \t") != boost::beast::string_view::npos)
    return error(400, "400 Bad Request: malformed Host header");
  if (request.count(http::field::transfer_encoding) > 0 && !request.chunked())
    return error(501, "Unsupported transfer encoding");
  return {.status = 0};
}

}  // namespace

http_connection::http_connection(protocol::socket client, http_server& server)
    : stream_(std::move(client)), buffer_(buffer_bytes_max), server_(server) {}

http_connection::~http_connection() {
  --server_.connections_;
  server_.accept();
}

void http_connection::close() {
  error_code ignored;
  stream_.socket().shutdown(protocol::socket::shutdown_send, ignored);
  buffer_.clear();
  stream_.expires_after(write_time_max);
  await_end();
}

void http_connection::await_end() {
  stream_.async_read_some(buffer_.prepare(read_bytes),
                          [self = shared_from_this()](error_code error, std::size_t) {
                            if (!error) self->await_end();
                          });
}

void http_connection::start() {
  stream_.expires_after(head_time_max);
  if (server_.through_ == listener_kind::relay) {
    read_proxy_line();
    return;
  }
  if (server_.through_ == listener_kind::network) address_ = peer_address();
  read_request();
}

std::string http_connection::peer_address() {
  error_code unknown;
  const auto peer = stream_.socket().remote_endpoint(unknown);
  boost::asio::ip::tcp::endpoint known;
  if (unknown || peer.size() > known.capacity()) return "";
  std::memcpy(known.data(), peer.data(), peer.size());
  return known.address().to_string();
}

void http_connection::read_proxy_line() {
  stream_.async_read_some(buffer_.prepare(read_bytes),
                          [self = shared_from_this()](error_code error, std::size_t size) {
                            self->buffer_.commit(size);
                            if (!error) self->take_proxy_line();
                          });
}

void http_connection::take_proxy_line() {
  const std::string_view text(static_cast<const char*>(buffer_.data().data()), buffer_.size());
  const std::size_t end = text.substr(0, proxy_line_max).find("\r\n");
  if (end != text.npos && text.starts_with("PROXY ")) {
    // PROXY, the protocol, and then the address of the client.
    const std::size_t from = text.find(' ', sizeof "PROXY ");
    const std::size_t size = std::min(text.find(' ', from + 1), end) - from - 1;
    if (from < end) address_ = text.substr(from + 1, size);
    buffer_.consume(end + 2);
    read_request();
  } else if (end == text.npos && text.size() < proxy_line_max) {
    read_proxy_line();
  }
}

void http_connection::read_request() {
  parser_.emplace();
  parser_->header_limit(head_bytes_max);
  parser_->body_limit(body_bytes_max);
  if (buffer_.size() > 0) {
    on_request({}, true);
    return;
  }
  // A client may be idle longer between two requests than within one.
  stream_.expires_after(idle_time_max);
  stream_.async_read_some(buffer_.prepare(read_bytes),
                          [self = shared_from_this()](error_code error, std::size_t size) {
                            self->buffer_.commit(size);
                            self->on_request(error, true);
                          });
}

void http_connection::read_body(error_code error) {
  if (error || parser_->is_done()) return on_request(error, false);
  // Beast 1.81 fails an assertion if the last chunk of an empty body comes in pieces.
  constexpr std::string_view last_chunk = "0\r\n\r\n";
  if (parser_->chunked() && buffer_.size() < last_chunk.size()) {
    stream_.async_read_some(buffer_.prepare(read_bytes),
                            [self = shared_from_this()](error_code failed, std::size_t size) {
                              self->buffer_.commit(size);
                              self->read_body(failed);
                            });
    return;
  }
  http::async_read(stream_, buffer_, *parser_,
                   [self = shared_from_this()](error_code failed, std::size_t) {
                     self->on_request(failed, false);
                   });
}

void http_connection::on_request(error_code error, bool is_first_byte) {
  if (!error && is_first_byte) {
    stream_.expires_after(head_time_max);
    http::async_read_header(
        stream_, buffer_, *parser_,
        [self = shared_from_this()](error_code failed, std::size_t) { self->read_body(failed); });
    return;
  }
  if (!error) {
    answer();
  } else if (error == http::error::header_limit || error == http::error::buffer_overflow) {
    write({.status = 431,
           .content_type = "text/plain; charset=utf-8",
           .body = "431 Request Header Fields Too Large"});
  } else if (error == http::error::body_limit) {
    write({.status = 413,
           .content_type = "text/plain; charset=utf-8",
           .body = "413 Request Entity Too Large"});
  } else if (error.category() == http::make_error_code(http::error::end_of_stream).category() &&
             error != http::error::end_of_stream && error != http::error::partial_message) {
    write({.status = 400, .content_type = "text/plain; charset=utf-8", .body = "400 Bad Request"});
  } else {
    close();
  }
}

void http_connection::answer() {
  stream_.expires_never();
  if (server_.through_ != listener_kind::operators && !server_.allowed_.has(address_)) {
    write({.status = 403, .content_type = "text/plain; charset=utf-8", .body = "403 Forbidden"});
    return;
  }
  const auto& message = parser_->get();
  if (page wrong = head_error(message); wrong.status != 0) {
    must_end_ = true;
    write(std::move(wrong));
    return;
  }
  if (server_.through_ == listener_kind::operators) return dispatch(login_state::not_required);
  server_.allowed_.logins().check(
      address_, message[http::field::authorization],
      [self = shared_from_this()](login_state login) { self->dispatch(login); });
}

void http_connection::dispatch(login_state login) {
  const auto& message = parser_->get();
  const auto target = message.target();
  server_.handler_({.target = {target.data(), target.size()},
                    .is_post = message.method() == http::verb::post,
                    .through = server_.through_,
                    .address = address_,
                    .login = login},
                   [self = shared_from_this()](page made) { self->write(std::move(made)); });
}

void http_connection::write(page made) {
  const auto& request = parser_->get();
  sharing shared{.is_restricted = !server_.allowed_.has_everyone()};
  if (made.is_for_other_sites) shared.origin = server_.allowed_.grant_to(page_of(request));
  const bool is_complete = parser_->is_done();
  const unsigned version = is_complete ? request.version() : 11;
  const bool keeps_alive = is_complete && request.keep_alive() && !must_end_;
  if (is_complete && request.method() == http::verb::head) {
    auto response = std::make_shared<http::response<http::empty_body>>(
        static_cast<http::status>(made.status), version);
    set_fields(*response, made, shared);
    if (!made.stream) response->content_length(made.body.size());
    response->keep_alive(keeps_alive);
    send(std::move(response));
    return;
  }
  if (made.stream) {
    auto response = std::make_shared<http::response<streamed_body>>(
        static_cast<http::status>(made.status), version, std::move(made.stream));
    set_fields(*response, made, shared);
    response->chunked(version >= 11);
    response->keep_alive(keeps_alive && version >= 11);
    send(std::move(response));
    return;
  }
  auto response = std::make_shared<http::response<http::string_body>>(
      static_cast<http::status>(made.status), version);
  set_fields(*response, made, shared);
  const bool is_long = made.body.size() >= chunked_from_bytes;
  if (is_long && version >= 11)
    response->chunked(true);
  else
    response->content_length(made.body.size());
  response->keep_alive(keeps_alive);
  response->body() = std::move(made.body);
  send(std::move(response));
}

template <typename Response>
void http_connection::send(std::shared_ptr<Response> response) {
  stream_.expires_after(write_time_max);
  const bool closes = response->need_eof() || !response->keep_alive();
  http::async_write(stream_, *response,
                    [self = shared_from_this(), response, closes](error_code error, std::size_t) {
                      if (error) return;
                      if (closes)
                        self->close();
                      else
                        self->await_writable();
                    });
}

void http_connection::await_writable() {
  // The stream's own time limit covers only reads and writes.
  auto limit = std::make_shared<boost::asio::steady_timer>(stream_.get_executor(), idle_time_max);
  limit->async_wait([self = shared_from_this()](error_code cancelled) {
    if (!cancelled) self->stream_.close();
  });
  stream_.socket().async_wait(protocol::socket::wait_write,
                              [self = shared_from_this(), limit](error_code error) {
                                limit->cancel();
                                if (!error) self->read_request();
                              });
}

}  // namespace wirebird::control
