#include "dataplane/relay/link.hh"

#include "dataplane/relay/limits.hh"

#include <algorithm>
#include <string>

namespace wirebird::relay {

namespace {

constexpr std::string_view unavailable =
    "HTTP/1.1 503 Service Unavailable\r\n"
    "Content-Type: text/plain; charset=utf-8\r\n"
    "Content-Length: 27\r\n"
    "Connection: close\r\n"
    "\r\n"
    "monitoring is unavailable\r\n";

}  // namespace

link::link(relay& owner, stream::connection& client) noexcept : owner_(owner) {
  client_.end = &client;
}

void link::start(instant now) {
  control_.end = owner_.control_.open(control_, now);
  if (control_.end == nullptr)
    refuse(now);
  else
    announce_client();
}

void link::announce_client() {
  const endpoint from = client_.end->remote();
  const endpoint to = client_.end->local();
  const bool is_v4 = from.address.is_v4() && to.address.is_v4();
  const std::string line = std::string("PROXY ") + (is_v4 ? "TCP4 " : "TCP6 ") +
                           to_string(from.address) + " " + to_string(to.address) + " " +
                           std::to_string(from.port) + " " + std::to_string(to.port) + "\r\n";
  // With no memory for a line there is none for a page either.
  static_cast<void>(control_.end->output().append_copy(as_bytes(line)));
  touch();
}

void link::touch() noexcept {
  owner_.tasks_.wake(*this, stream::work_class::background);
}

void link::stop_counting() noexcept {
  if (!list_hook<quiet_tag>::is_linked()) return;
  list_hook<quiet_tag>::unlink();
  --owner_.open_count_;
}

void link::refuse(instant now) {
  owner_.counts_.unavailable.add();
  if (client_.end != nullptr)
    static_cast<void>(client_.end->output().append_copy(as_bytes(unavailable)));
  close(now);
}

void link::close(instant now) {
  closing_ = true;
  timer::disarm();
  stall_.disarm();
  stop_counting();
  if (client_.end != nullptr) client_.end->close(now);
  if (control_.end != nullptr) control_.end->close(now);
  touch();
}

void link::abort(instant now) {
  closing_ = true;
  timer::disarm();
  stall_.disarm();
  stop_counting();
  if (client_.end != nullptr) client_.end->abort(now);
  if (control_.end != nullptr) control_.end->abort(now);
  touch();
}

void link::step(instant now) {
  if (is_over()) return owner_.remove(*this);
  for (side* each : {&client_, &control_})
    if (each->end != nullptr) each->end->flush(now);
}

void link::move(side& from, slice_queue& unread, instant now) {
  side& to = other(from);
  if (closing_ || is_finishing_ || to.end == nullptr) {
    unread.consume(unread.size());
    return;
  }
  owes_answer_ = &from == &client_;
  if (&from == &control_) answered_ = true;
  list_hook<quiet_tag>::unlink();
  owner_.open_.push_back(*this);
  stream::send_queue& out = to.end->output();
  bool dry = false;
  while (!unread.empty() && !dry && out.size() < waiting_bytes_max) {
    const byte_view front = unread.front().bytes();
    const byte_view part = front.first(std::min(front.size(), waiting_bytes_max - out.size()));
    dry = !out.append_copy(part);
    if (!dry) unread.consume(part.size());
  }
  from.waits = !unread.empty();
  if (control_ended_ && &from == &control_ && !from.waits) return finish(now);
  if (dry) {
    owner_.counts_.writes_delayed_no_memory.add();
    owner_.timers_.arm(*this, now + retry_time);
  } else if (client_ended_) {
    wait_for_control(now);
  }
  touch();
}

void link::wait_for_control(instant now) {
  owner_.timers_.arm(*this, now + (owes_answer_ ? patience_after_end : quiet_after_end));
}

void link::watch_for_stall(instant now) {
  if (!stall_.is_armed()) owner_.timers_.arm(stall_, now + answer_stall_max);
}

void link::finish(instant now) {
  if (client_.end == nullptr || client_.end->output().empty()) return close(now);
  is_finishing_ = true;
  timer::disarm();
  if (control_.end != nullptr) control_.end->close(now);
  watch_for_stall(now);
  touch();
}

bool link::on_peer_gone(side& gone, instant now) {
  if (closing_ || is_finishing_ || !gone.waits) return false;
  watch_for_stall(now);
  return true;
}

void link::on_progress(side& from, instant now) {
  if (closing_) return;
  if (stall_.is_armed() && (is_finishing_ || other(from).waits))
    owner_.timers_.arm(stall_, now + answer_stall_max);
  if (is_finishing_) return finish(now);
  side& source = other(from);
  if (!source.waits || source.end == nullptr) return;
  source.waits = false;
  source.end->resume_reading();
}

void link::on_timer(instant now) {
  const bool was_dry = client_.waits || control_.waits;
  for (side* each : {&client_, &control_}) {
    if (!each->waits || each->end == nullptr) continue;
    each->waits = false;
    each->end->resume_reading();
  }
  if (was_dry && client_ended_)
    wait_for_control(now);
  else if (client_ended_)
    finish(now);
}

void link::on_end(side& ended, instant now) {
  if (closing_ || is_finishing_) return;
  if (&ended == &client_) {
    // The client may still wait for an answer, and there is no other way to tell it that none
    // comes.
    client_ended_ = true;
    wait_for_control(now);
  } else if (!answered_) {
    refuse(now);
  } else if (control_.waits) {
    control_ended_ = true;  // the client has yet to take the rest of the answer
    watch_for_stall(now);
  } else {
    finish(now);
  }
}

void link::on_ended(side& ended, instant now) {
  ended.end = nullptr;
  if (!closing_) {
    if (&ended == &control_ && !answered_)
      refuse(now);
    else
      finish(now);
  }
  touch();
}

}  // namespace wirebird::relay
