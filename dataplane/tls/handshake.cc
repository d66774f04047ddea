#include "dataplane/tls/handshake.hh"

#include <algorithm>
#include <utility>

namespace wirebird::tls {

handshake::handshake(tls_connection& owner, engine& of, std::shared_ptr<const context> by,
                     std::vector<std::string> server_names)
    : owner_(owner), engine_(of), context_(std::move(by)), server_names_(std::move(server_names)) {}

std::string_view handshake::gather(slice_queue& from) {
  constexpr std::size_t most = record_header_bytes + record_body_bytes_max;
  constexpr std::uint8_t major_version = 3;
  input_.erase(input_.begin(), input_.begin() + static_cast<std::ptrdiff_t>(taken_));
  whole_ -= taken_;
  used_bytes_ += std::exchange(taken_, 0);
  if (used_bytes_ > handshake_bytes_max) return "the handshake is too long";
  if (steps_ >= handshake_steps_max) return "the handshake has too many pieces";
  while (!from.empty() && input_.size() < most) {
    const std::size_t count = std::min<std::size_t>(from.front().size(), most - input_.size());
    input_.insert(input_.end(), from.front().data(), from.front().data() + count);
    from.consume(count);
  }
  while (input_.size() - whole_ >= record_header_bytes) {
    const std::uint8_t* const header = input_.data() + whole_;
    const std::size_t size = record_header_bytes + header[3] * 256U + header[4];
    if (header[1] != major_version || size > most)
      return has_whole_record() ? "" : "the peer has sent something that is no TLS record";
    if (size > input_.size() - whole_) break;
    whole_ += size;
  }
  return "";
}

void handshake::step(instant now) {
  ++steps_;
  context_->tickets().rotate(now);
  last_.ended = engine_.shake_hands(*context_, server_names_, *this);
  if (const revocation_source* const source = context_->revocation()) {
    last_.needs_staple = last_.ended == outcome::needs_input && engine_.needs_staple();
    if (last_.ended == outcome::done && source->checks_peers())
      last_.verdict = source->check(engine_.evidence());
  }
  if (last_.ended == outcome::done)
    last_.facts = engine_.finish_handshake();
  else if (last_.ended != outcome::needs_input)
    last_.error = last_.ended == outcome::closed ? "EOF" : engine_.take_error();
}

bool handshake::awaits_responder() const noexcept {
  if (last_.verdict) return !last_.verdict->is_known;
  return last_.needs_staple && context_->revocation()->awaits_staple();
}

mutable_bytes handshake::append(std::size_t count) {
  last_.answer.resize(last_.answer.size() + count);
  return mutable_bytes(last_.answer).last(count);
}

}  // namespace wirebird::tls
