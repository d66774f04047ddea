#include "dataplane/proxy/proxy_connection.hh"

namespace wirebird::proxy {

proxy_connection::proxy_connection(proxy_acceptor& in, stream::connection& below, instant now)
    : filter(below, *this, in.memory_), acceptor_(in), remote_(below.remote()) {
  clear_handler();  // until the listener has returned a session
  acceptor_.timers_.arm(*this, now + proxy_acceptor::header_time_max);
}

void proxy_connection::on_bytes(slice_queue& unread, instant now) {
  using outcome = protocol::proxy_header_reader::outcome;
  while (phase_ == phase::waiting && !unread.empty()) {
    const slice front = unread.front();
    std::string_view input = as_text(front.bytes());
    const outcome found = header_.read(input);
    unread.consume(front.size() - input.size());
    if (found == outcome::complete) enter(now);
    if (found == outcome::wrong) {
      acceptor_.counts_.invalid_headers.add();
      refuse(header_.fault(), now);
    }
  }
  if (phase_ == phase::through && !unread.empty()) filter::on_bytes(unread, now);
}

void proxy_connection::enter(instant now) {
  disarm();
  if (header_.is_local()) {
    acceptor_.counts_.local_headers.add();
  } else {
    acceptor_.counts_.headers.add();
    remote_ = {{header_.source().address}, header_.source().port};
  }
  stream::handler* const user = acceptor_.inside_.on_accepted(*this, now);
  if (user == nullptr) {
    acceptor_.counts_.refused.add();
    phase_ = phase::closing;
    below().abort(now);
    return;
  }
  set_handler(*user);
  phase_ = phase::through;
}

void proxy_connection::refuse(std::string_view why, instant now) {
  acceptor_.refusals_.on_refused(remote_, why);
  give_up(now);
}

void proxy_connection::give_up(instant now) {
  if (phase_ != phase::waiting) return;
  disarm();
  phase_ = phase::closing;
  below().close(now);
}

void proxy_connection::on_timer(instant now) {
  acceptor_.counts_.header_timeouts.add();
  refuse(header_.size() > 0 ? "no PROXY header in time"
                            : "no PROXY header in time: the load balancer must send it without "
                              "waiting for the client (AWS NLB: on_first_ack), or clients must "
                              "speak first (tls handshake_first)",
         now);
}

void proxy_connection::on_end_of_stream(instant now) {
  if (phase_ == phase::through) {
    filter::on_end_of_stream(now);
    return;
  }
  if (phase_ == phase::waiting) acceptor_.counts_.probes.add();
  give_up(now);
}

void proxy_connection::on_progress(instant now) {
  if (phase_ == phase::through) filter::on_progress(now);
}

bool proxy_connection::on_peer_gone(instant now) {
  return phase_ == phase::through && filter::on_peer_gone(now);
}

void proxy_connection::on_ended(stream::end_reason reason, instant now) {
  disarm();
  if (phase_ == phase::waiting) acceptor_.counts_.probes.add();
  if (phase_ == phase::through) filter::on_ended(reason, now);
  phase_ = phase::closing;
  acceptor_.connections_.retire(*this);
}

}  // namespace wirebird::proxy
