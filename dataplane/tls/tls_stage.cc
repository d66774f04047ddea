#include "dataplane/tls/tls_stage.hh"

#include "dataplane/base/check.hh"
#include "dataplane/tls/tls_connection.hh"

#include <algorithm>
#include <utility>

namespace wirebird::tls {

tls_stage::tls_stage(stream::acceptor& inside, surroundings& around)
    : inside_(inside), around_(around) {}

tls_stage::~tls_stage() = default;

void tls_stage::use(std::shared_ptr<const context> next) {
  if (next == context_) return;
  context_ = std::move(next);
  to_review_ = connections_.size();
}

tls_connection& tls_stage::add(stream::connection& below) {
  ++open_;
  return connections_.add(std::make_unique<tls_connection>(*this, below));
}

stream::handler* tls_stage::on_accepted(stream::connection& below, instant now) {
  if (context_ == nullptr) return inside_.on_accepted(below, now);
  tls_connection& made = add(below);
  made.accept(context_, now);
  return &made;
}

stream::dial_user& tls_stage::secure(std::uint64_t dial, std::vector<std::string> server_names,
                                     stream::dial_user& inside,
                                     std::shared_ptr<const context> own) {
  const bool has_own = own != nullptr;
  if (!has_own && context_ == nullptr) return inside;
  dials_.insert_or_assign(dial, expected_dial{has_own ? std::move(own) : context_,
                                              std::move(server_names), &inside, has_own});
  return *this;
}

stream::handler* tls_stage::on_dialled(std::uint64_t dial, stream::connection& below, instant) {
  auto found = dials_.extract(dial);
  if (!found) return nullptr;
  expected_dial& expected = found.mapped();
  tls_connection& made = add(below);
  if (expected.has_own_terms) made.keep_own_terms();
  made.connect(expected.terms, std::move(expected.server_names), dial, *expected.user);
  return &made;
}

void tls_stage::on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) {
  if (const auto found = dials_.extract(dial))
    found.mapped().user->on_dial_failed(dial, reason, now);
}

void tls_stage::enqueue(tls_connection& one) {
  (one.has_begun() || one.was_dialled() ? later_steps_ : first_steps_).push_back(one);
  hand_over();
  if (!one.has_begun()) around_.counts.delayed.add();
}

void tls_stage::hand_over() {
  const bool is_short = committed_heap_bytes() > around_.heap_bytes_max / 4 * 3;
  const std::size_t most = is_short ? begun_handshakes_in_shortage_max : begun_handshakes_max;
  for (; queued_ < queued_steps_max; ++queued_) {
    auto& waiting = later_steps_.empty() && begun_ < most ? first_steps_ : later_steps_;
    if (waiting.empty()) return;
    check(steps_.due.push(&waiting.pop_front().begin_step()), "more steps than the queue holds");
    steps_.ring();
  }
}

void tls_stage::flush() {
  if (connections_.size() != 0) flush_connections();
}

// A worker has several stages without connections, which would each pay for this function's frame.
[[gnu::noinline]] void tls_stage::flush_connections() {
  connections_.sweep();
  if (!first_steps_.empty() || !later_steps_.empty()) hand_over();
  if ((queued_ > 0 && !steps_.done.empty()) || to_review_ > 0)
    around_.tasks.wake(*this, stream::work_class::background);
}

void tls_stage::step(instant now) {
  // When a connection goes, the last one takes its place: a walk downwards misses none.
  to_review_ = std::min(to_review_, connections_.size());
  do {
    if (handshake* next = nullptr; steps_.done.pop(next)) {
      --queued_;
      next->owner().end_step(now);
    }
    if (to_review_ > 0)
      connections_.begin()[static_cast<std::ptrdiff_t>(--to_review_)]->review(now);
  } while ((!steps_.done.empty() || to_review_ > 0) && around_.tasks.has_time());
}

void tls_stage::shutdown(instant now) {
  for (const auto& each : connections_) each->give_up(now);
  to_review_ = 0;
  while (!steps_.done.empty()) step(now);
}

}  // namespace wirebird::tls
