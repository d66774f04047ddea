#include "client/protocol_check.hh"

#include "client/channel/tls_channel.hh"

namespace wirebird::client {

void protocol_check::poll() {
  while (!is_finished_) {
    std::optional<std::string> line;
    try {
      if (uses_tls_ && !silent_) {
        silent_ = std::make_unique<port_probe>(to_);
        static_cast<void>(silent_->poll());  // starts to connect
      }
      if (!probe_) probe_ = std::make_unique<port_probe>(to_, "PING\r\n\r\n", uses_tls_);
      line = probe_->poll();
      if (!line) return;
    } catch (const ignored_handshake&) {
      if (keeps_silent_connection()) fail(" does not speak NATS, or expects a PROXY header", "");
      is_finished_ = true;
    } catch (const failure&) {
      // A refused connection or a TLS alert proves nothing about the protocol.
      is_finished_ = true;
    }
    probe_.reset();
    if (line) judge(*line);
  }
  silent_.reset();
}

bool protocol_check::keeps_silent_connection() {
  try {
    return !silent_->poll() && silent_->has_connected();
  } catch (const failure&) {
    return false;
  }
}

void protocol_check::judge(const std::string& line) {
  const bool is_text = !line.empty() && line.front() >= ' ';
  if (line.starts_with("HTTP/"))
    fail(uses_tls_ ? " speaks HTTPS, not NATS" : " speaks HTTP, not NATS", line);
  if (is_text && !line.starts_with("INFO") && !line.starts_with("-ERR"))
    fail(" does not speak NATS", line);
  // A server that waits for a TLS handshake closes a plain connection or sends a binary alert.
  accepts_tls_first_ = uses_tls_;
  is_finished_ = is_text || uses_tls_;
  uses_tls_ = true;
}

void protocol_check::fail(const char* finding, const std::string& line) const {
  throw failure(cause::protocol,
                to_.text() + finding + "; name the client port, which is usually 4222",
                line.substr(0, 200));
}

}  // namespace wirebird::client
