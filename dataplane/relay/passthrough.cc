#include "dataplane/relay/passthrough.hh"

#include "dataplane/relay/limits.hh"

#include <algorithm>

namespace wirebird::relay {

namespace {

/// The other process is reached over IPv4.
std::uint64_t key_of(const endpoint& source) noexcept {
  return source.address.is_v4() ? std::uint64_t{source.address.v4()} << 16 | source.port : 0;
}

}  // namespace

stream::handler* passthrough::on_accepted(stream::connection& client, instant now) {
  pair& made = open_.emplace_front(*this);
  made.place = open_.begin();
  made.client.end = &client;
  made.server.end = target_.open(made.server, now);
  if (made.server.end == nullptr) {
    open_.pop_front();
    return nullptr;
  }
  if (!is_encrypted_) made.limiter.emplace(client, timers_);
  made.source = key_of(made.server.end->local());
  by_source_[made.source] = &made;
  return &made.client;
}

void passthrough::use(const std::shared_ptr<const auth::mqtt_rates>& rates) noexcept {
  if (rates == rates_) return;
  rates_ = rates;
  for (pair& each : open_)
    if (each.limiter) each.limiter->on_new_rates();
}

std::optional<endpoint> passthrough::close(const endpoint& source, instant now) {
  const auto found = by_source_.find(key_of(source));
  if (found == by_source_.end()) return std::nullopt;
  pair& closing = *found->second;
  const endpoint remote = closing.client.end->remote();
  closing.close(now);
  return remote;
}

void passthrough::shutdown(instant now) {
  for (pair& each : open_) each.close(now);
}

void passthrough::pair::close(instant now) {
  is_closing = true;
  limiter.reset();
  // A later pair may have the same source if the kernel has already dropped this connection.
  const auto entry = stage.by_source_.find(source);
  if (entry != stage.by_source_.end() && entry->second == this) stage.by_source_.erase(entry);
  for (side* const each : {&client, &server})
    if (each->end != nullptr) each->end->close(now);
}

passthrough::side& passthrough::side::other() const noexcept {
  return this == &owner.client ? owner.server : owner.client;
}

std::optional<std::size_t> passthrough::side::admit(byte_view bytes, instant now) const {
  if (!owner.limiter) return bytes.size();
  if (this == &owner.client) return owner.limiter->admit(bytes, owner.stage.rates_.get(), now);
  owner.limiter->on_engine_bytes(bytes);
  return bytes.size();
}

void passthrough::side::on_bytes(slice_queue& unread, instant now) {
  if (owner.is_closing) return unread.consume(unread.size());
  stream::send_queue& out = other().end->output();
  bool is_limited = false;
  while (!unread.empty() && out.size() < passed_bytes_max && !is_limited) {
    const byte_view front = unread.front().bytes();
    const byte_view part = front.first(std::min(front.size(), passed_bytes_max - out.size()));
    const std::optional<std::size_t> count = admit(part, now);
    if (!count) return owner.close(now);
    is_limited = *count < part.size();
    if (*count == 0) continue;
    if (!out.append_copy(part.first(*count))) return owner.close(now);  // the arena is full
    unread.consume(*count);
  }
  waits = !unread.empty();
  other().end->flush(now);
  // Without the pause the transport would read ahead, and waiting clients could fill the arena.
  if (waits) end->pause_reading();
  if (waits && !is_limited && out.size() < passed_bytes_max) end->resume_reading();
  if (has_sent_all && !waits) owner.close(now);
}

void passthrough::side::on_end_of_stream(instant now) {
  has_sent_all = true;
  if (!waits) owner.close(now);
}

void passthrough::side::on_progress(instant) {
  const side& source = other();
  if (source.waits && source.end != nullptr) source.end->resume_reading();
}

void passthrough::side::on_ended(stream::end_reason, instant now) {
  end = nullptr;
  owner.close(now);
  if (other().end == nullptr)
    owner.stage.ended_.splice(owner.stage.ended_.end(), owner.stage.open_, owner.place);
}

}  // namespace wirebird::relay
