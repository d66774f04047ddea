#include "client/connection.hh"

#include "client/login.hh"
#include "protocol/writer.hh"

namespace wirebird::client {

namespace {

/// The space for PONGs behind a full send buffer, which its last message may have overrun.
constexpr std::size_t pong_reserve_bytes = std::size_t{8} << 20;

/// After these errors the server closes the connection, and a new one can succeed.
bool is_temporary(std::string_view error) {
  for (const char* known : {"Stale Connection", "Slow Consumer", "Authentication Expired"})
    if (error.find(known) != error.npos) return true;
  return false;
}

}  // namespace

failure refusal(std::string_view text) {
  failure why(cause::refused, "the server says: " + std::string(text), std::string(text));
  why.is_login_refusal = text.contains("Authorization Violation") ||
                         text.contains("Authentication Expired") ||
                         text.contains("Authentication Revoked");
  return why;
}

failure payload_failure(std::size_t limit) {
  return {cause::invalid,
          "the message exceeds the server's max_payload of " + std::to_string(limit) + " bytes"};
}

connection::connection(server_url to, const connect_settings& settings)
    : settings_(settings), server_(std::move(to)), io_(server_, settings) {
  enter(stage::opening);
}

void connection::enter(stage next) {
  stage_ = next;
  deadline_ = clock::now() + (is_established() ? settings_.ping_interval : settings_.timeout);
}

[[gnu::noinline]] void connection::reject_headers() {
  throw failure(cause::invalid, "the server does not support headers");
}

[[gnu::flatten]] connection::event connection::poll() {
  if (stage_ == stage::opening) [[unlikely]] {
    if (!io_.below().open()) return on_idle();
    continue_handshake();
    return event::progress;
  }
  if (!io_.read(last_)) return on_idle();
  if (last_.kind == protocol::event::message && is_established()) [[likely]]
    return event::message;
  return on_control_line();
}

bool connection::needs_tls_now() const {
  if (is_secure_ || server_.is_local()) return false;
  if (!has_info_) return settings_.tls_first;
  if (info_.tls_required) return true;
  const bool is_wanted = server_.demands_tls || settings_.tls != tls_files{};
  if (is_wanted && !info_.tls_available)
    throw failure(cause::tls, server_.text() + " does not offer TLS");
  return is_wanted;
}

[[gnu::noinline]] void connection::continue_handshake() {
  if (needs_tls_now()) {
    io_.add_tls(server_, settings_);
    is_secure_ = true;
    enter(stage::opening);
  } else if (!has_info_) {
    enter(stage::awaiting_info);
  } else {
    has_headers_ = info_.headers;
    io_.write(connect_line(settings_, server_, info_, is_secure_) + settings_.first_operations);
    ping();
    enter(stage::logging_in);
  }
}

std::uint64_t connection::queue_ping() {
  io_.write(protocol::ping_line);
  return ++pings_;
}

std::uint64_t connection::ping() {
  const std::uint64_t number = queue_ping();
  io_.send();
  return number;
}

void connection::on_info() {
  protocol::server_info latest;
  latest.headers = false;  // servers before 2.2 lack the key
  // Half of an INFO could lack the demand for TLS.
  if (protocol::read_info(last_.text, latest))
    info_ = std::move(latest);
  else if (!has_info_)
    throw failure(cause::protocol, "the server's INFO is invalid");
  is_lame_duck_ = is_lame_duck_ || info_.ldm;
  max_payload_ = protocol_payload_max;
  if (info_.max_payload > 0)
    max_payload_ = std::min(max_payload_, static_cast<std::size_t>(info_.max_payload));
  if (!std::exchange(has_info_, true)) continue_handshake();
}

[[gnu::noinline]] connection::event connection::on_control_line() {
  switch (last_.kind) {
    case protocol::event::info: on_info(); break;
    case protocol::event::ping:
      // A server that sends PINGs and does not read must not fill the memory.
      if (has_info_ && io_.buffered_bytes() < settings_.send_buffer_bytes + pong_reserve_bytes)
        io_.write(protocol::pong_line);
      io_.send();
      break;
    case protocol::event::pong:
      if (pongs_ < pings_ && ++pongs_ == 1) enter(stage::established);
      break;
    case protocol::event::err:
      if (!is_established() || is_temporary(last_.text)) throw refusal(last_.text);
      return event::error;
    default: break;
  }
  // A server that keeps talking must not prolong the handshake for ever.
  if (!is_established() && clock::now() >= deadline_ + settings_.timeout) on_timeout();
  return event::progress;
}

[[gnu::noinline]] connection::event connection::on_idle() {
  io_.send();
  const clock::time_point now = clock::now();
  if (io_.below().advance(now)) return event::progress;
  if (is_in_time(now)) return event::idle;
  on_timeout();
  deadline_ = now + settings_.timeout;
  return event::progress;
}

void connection::on_timeout() {
  if (stage_ == stage::opening) return io_.below().on_open_timeout();
  if (stage_ == stage::awaiting_info) {
    std::string why = "the server does not speak; this may not be its client port";
    if (!settings_.tls_first && !server_.is_local())
      why.append(", or it may need ").append(settings_.option_prefix).append("tlsfirst");
    throw failure(cause::timeout, why);
  }
  if (!is_established() || std::exchange(is_probing_, true))
    throw failure(cause::timeout, "the server does not answer");
  ping();
}

}  // namespace wirebird::client
