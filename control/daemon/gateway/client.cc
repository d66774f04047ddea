#include "control/daemon/gateway/client.hh"

#include "control/daemon/gateway/cors.hh"
#include "control/daemon/gateway/server.hh"

#include <charconv>
#include <chrono>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <poll.h>

namespace wirebird::control::gateway {

namespace {

void append_chunk(std::string& output, std::string_view piece) {
  std::array<char, 16> digits;
  output.append(digits.data(), std::to_chars(digits.begin(), digits.end(), piece.size(), 16).ptr);
  output.append("\r\n").append(piece).append("\r\n");
}

bool has_peer_ended(tcp_socket& of) {
  pollfd asked{of.native_handle(), POLLRDHUP, 0};
  return poll(&asked, 1, 0) == 1;
}

}  // namespace

client::client(server& owner, tcp_socket connected)
    : server_(owner), socket_(std::move(connected)) {
  boost::system::error_code ignored;  // the first read finds it again
  socket_.set_option(tcp::no_delay(true), ignored);
  address_ = socket_.remote_endpoint(ignored).address().to_string();
  if (server_.expects_proxy_header(address_)) proxy_header_.emplace();
}

void client::enter(phase next, clock::duration time_max) {
  phase_ = next;
  entered_at_ = clock::now();
  deadline_ = entered_at_ + time_max;
  server_.on_progress(*this);
}

void client::await_request() {
  reader_.begin(server_.settings().max_body);
  enter(phase::idle, quiet_time_max);
  if (reader_.has_unread()) return take({});
  read();
  count_memory();
}

void client::read() {
  if (std::exchange(is_reading_, true)) return;
  socket_.async_read_some(
      boost::asio::buffer(input_),
      [this, self = shared_from_this()](boost::system::error_code error, std::size_t size) {
        is_reading_ = false;
        if (error) return end();
        if (phase_ == phase::lingering) return read();
        if (proxy_header_) return take_proxy_header({input_.data(), size});
        if (phase_ <= phase::body) take({input_.data(), size});
      });
}

void client::take(std::string_view bytes) {
  using progress = request_reader::progress;
  switch (reader_.read(bytes)) {
    case progress::in_head:
      if (phase_ == phase::idle && reader_.has_unread()) enter(phase::head, head_time_max);
      read();
      break;
    case progress::in_body: await_body(); break;
    case progress::done:
      enter(phase::calling, server_.settings().timeout);
      call_ = server_.dispatch(*this);
      break;
    case progress::malformed: return reject(result::malformed);
    case progress::unknown_coding: return reject(result::unknown_coding);
    case progress::long_head: return reject(result::long_head);
    case progress::long_body: return reject(result::long_body);
  }
  count_memory();
}

void client::take_proxy_header(std::string_view bytes) {
  using outcome = protocol::proxy_header_reader::outcome;
  if (phase_ == phase::ended) return;
  const outcome found = proxy_header_->read(bytes);
  if (found == outcome::wrong) return cut(cut_reason::proxy_header);
  if (found == outcome::need_more) return read();
  if (!proxy_header_->is_local()) {
    namespace ip = boost::asio::ip;
    const ip::address_v6 source(proxy_header_->source().address);
    address_ = source.is_v4_mapped() ? ip::make_address_v4(ip::v4_mapped, source).to_string()
                                     : source.to_string();
  }
  proxy_header_.reset();
  if (bytes.empty()) return read();
  take(bytes);
}

void client::await_body() {
  if (phase_ != phase::body) enter(phase::body, body_time_max);
  if (!std::exchange(request().expects_continue, false)) return read();
  output_ = "HTTP/1.1 100 Continue\r\n\r\n";
  write(&client::read);
}

const services_settings& client::settings() const noexcept {
  return server_.settings();
}

void client::append_passed_fields(std::string& to) {
  const message& asked = request();
  to += asked.fields;
  append_field(to, "traceparent", asked.traceparent);
  to.append("X-Forwarded-For: ").append(asked.forwarded_for).append(address_).append("\r\n");
}

void client::reject(result why) {
  request().keeps_alive = false;
  request().traceparent.clear();
  respond(why);
}

void client::respond(result why) {
  const result_text& text = result_texts[static_cast<std::size_t>(why)];
  std::string body = R"({"result":")";
  body.append(text.name).append(R"(","message":")").append(text.message).append("\"}\n");
  std::string fields = "Content-Type: application/json\r\n";
  if (why == result::bad_method || why == result::options)
    append_field(fields, "Allow", "GET, HEAD, POST, OPTIONS");
  if (why == result::busy) append_field(fields, "Retry-After", "1");
  // An HTTP service that cannot be asked has not agreed to the request that a preflight announces.
  if (request().method != "OPTIONS" || why == result::options)
    append_cors_fields(fields, request(), settings().cors_origins);
  server_.on_result(*this, why);
  write_head(text.status, fields, body.size());
  send(body, true);
}

void client::respond(unsigned status, std::string_view fields, std::string_view body) {
  std::string all(fields);
  append_cors_fields(all, request(), settings().cors_origins);
  begin_response(status, all, body.size());
  send(body, true);
}

void client::begin_response(unsigned status, std::string_view fields,
                            std::optional<std::uint64_t> length) {
  server_.on_result(*this, status < 500 ? result::answered : result::service_error);
  write_head(status, fields, length);
}

/// RFC 9112, section 6.3.
void client::write_head(unsigned status, std::string_view fields,
                        std::optional<std::uint64_t> length) {
  message& asked = request();
  output_.append("HTTP/1.1 ").append(std::to_string(status)).append(" ");
  output_.append(reason_of(status)).append("\r\n").append(fields);
  if (!find_field(fields, "Date")) output_ += server_.date_field();  // RFC 9110, section 6.6.1
  if (!asked.traceparent.empty()) append_field(output_, "traceparent", asked.traceparent);
  const bool has_content = status != 204 && status != 304;
  if (length && has_content) append_field(output_, "Content-Length", std::to_string(*length));
  if (!has_content || asked.method == "HEAD")
    framing_ = framing::no_body;
  else
    framing_ = length || !asked.is_http_1_1 ? framing::plain : framing::chunks;
  if (framing_ == framing::chunks) append_field(output_, "Transfer-Encoding", "chunked");
  if ((framing_ == framing::plain && !length) || server_.is_leaving()) asked.keeps_alive = false;
  if (!asked.keeps_alive || !asked.is_http_1_1)
    append_field(output_, "Connection", asked.keeps_alive ? "keep-alive" : "close");
  output_ += "\r\n";
}

void client::send(std::string_view piece, bool is_last) {
  if (phase_ == phase::ended) return;
  if (framing_ == framing::plain) output_ += piece;
  if (framing_ == framing::chunks && !piece.empty()) append_chunk(output_, piece);
  if (framing_ == framing::chunks && is_last) append_chunk(output_, "");
  enter(phase::responding, quiet_time_max);
  write(is_last ? &client::on_response_sent : &client::on_piece_sent);
  count_memory();
}

void client::write(void (client::*then)()) {
  boost::asio::async_write(
      socket_, boost::asio::buffer(output_),
      [this, self = shared_from_this(), then](boost::system::error_code error, std::size_t) {
        if (error || phase_ == phase::ended) return end();
        output_.clear();
        (this->*then)();
      });
}

void client::on_piece_sent() {
  call_->on_sent();
}

void client::on_response_sent() {
  call_.reset();
  recycle(output_);
  if (request().keeps_alive) return await_request();
  recycle(request().body);
  boost::system::error_code ignored;
  socket_.shutdown(tcp_socket::shutdown_send, ignored);
  enter(phase::lingering, linger_time_max);
  read();
  count_memory();
}

void client::sweep(clock::time_point now) {
  if (phase_ == phase::ended) return;
  if (now < deadline_) {
    if (!call_ || !output_.empty()) return;
    if (now - entered_at_ > half_closed_time_max && has_peer_ended(socket_))
      return cut(cut_reason::client_gone);
    call_->on_sweep(now);
  } else if (phase_ == phase::responding || !output_.empty()) {
    cut(cut_reason::stalled);
  } else if (phase_ == phase::head || phase_ == phase::body) {
    reject(result::slow_request);
  } else if (phase_ == phase::calling) {
    call_.reset();
    respond(result::timeout);
  } else {
    end();
  }
}

/// May cut this client.
void client::count_memory() {
  if (phase_ == phase::ended) return;
  server_.hold(*this,
               reader_.held_bytes() + output_.capacity() + (call_ ? call_->held_bytes() : 0));
}

void client::cut(cut_reason why) {
  if (phase_ == phase::ended) return;
  server_.on_cut(why);
  boost::system::error_code ignored;
  if (phase_ == phase::responding) socket_.set_option(tcp_socket::linger(true, 0), ignored);
  end();
}

void client::end() {
  if (std::exchange(phase_, phase::ended) == phase::ended) return;
  boost::system::error_code ignored;
  socket_.close(ignored);
  // The call may be on the stack.
  boost::asio::post(socket_.get_executor(), [self = shared_from_this()] { self->call_.reset(); });
  server_.remove(*this);
}

}  // namespace wirebird::control::gateway
