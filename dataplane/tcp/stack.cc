#include "dataplane/tcp/stack.hh"

#include "dataplane/tcp/connection.hh"
#include "dataplane/tcp/limits.hh"
#include "dataplane/tcp/segments/segment_checksum.hh"

#include <algorithm>
#include <utility>

namespace wirebird::tcp {

namespace {

/// Input beyond its usual memory counts as much input, and a paused connection then gets only a
/// little. With this multiple, that is enough for two connections for each MiB of the arena.
constexpr std::size_t crowded_input_factor = 4;

std::size_t usual_input_bytes(const arena& memory) noexcept {
  return std::max(memory.limit_bytes() / limits::input_fraction, limits::input_bytes_min);
}

/// Like a firewall, the stack answers no segment of such a peer, not even one with a valid cookie.
bool is_disallowed(const listener* where, const four_tuple& tuple, const segment& arrived) {
  if (where == nullptr || where->user->allows(tuple.remote.address)) return false;
  if (arrived.has(flag::syn)) where->user->on_disallowed(tuple.remote.address);
  return true;
}

}  // namespace

stack::stack(const options& settings, frame_pool& frames, arena& memory, datagram_sink& sink,
             timer_wheel& wheel, const siphash_key& secret, random& dice,
             const port_capabilities& port, stream::scheduler& tasks)
    : options_(settings),
      out_(frames, sink, port, settings, counts_),
      flows_(
          std::size_t{settings.connections_max} + settings.half_open_max + settings.time_wait_max,
          secret),
      time_waits_(settings.time_wait_max, settings.time_wait, flows_, wheel, counts_),
      syns_(settings.half_open_max, receive_credit::first_window(settings), flows_, out_, wheel,
            counts_),
      isns_(secret),
      cookies_(secret),
      spent_(limits::spent_cookies_max),
      dice_(dice),
      input_(crowded_input_factor * usual_input_bytes(memory)),
      env_{*this,
           tasks,
           options_,
           frames,
           memory,
           input_,
           wheel,
           counts_,
           out_,
           flows_,
           time_waits_,
           usual_input_bytes(memory),
           frames.available() / limits::frames_low_fraction} {}

stack::~stack() {
  while (!all_.empty()) delete &all_.front();
}

bool stack::listen(const endpoint& local, stream::acceptor& user) {
  const auto same = [&](const listener& other) { return other.local == local; };
  if (std::any_of(listeners_.begin(), listeners_.end(), same)) return false;
  listeners_.push_back({local, &user});
  return true;
}

void stack::stop_listening(std::uint16_t port) {
  std::erase_if(listeners_, [&](const listener& which) { return which.local.port == port; });
  syns_.drop_port(port);
}

void stack::stop_listening() {
  listeners_.clear();
  syns_.clear();
}

void stack::reset_orphans(instant now) {
  all_.for_each([now](connection& each) {
    if (each.is_orphan() && !each.output().empty()) each.end_unfinished(now);
  });
}

const listener* stack::listener_for(const endpoint& local) const noexcept {
  const listener* any = nullptr;
  for (const listener& which : listeners_) {
    if (which.local.port != local.port) continue;
    if (which.local.address == local.address) return &which;
    if (which.local.address == ip_address{}) any = &which;
  }
  return any;
}

void stack::add(connection& added) noexcept {
  all_.push_back(added);
  ++used_;
}

bool stack::make_place(instant now) {
  if (used_ < options_.connections_max) return true;
  if (env_.closed.empty()) {
    counts_.syns_refused.add();
    return false;
  }
  // It still counts until its next step: its handler is to be told.
  counts_.closing_connections_dropped.add();
  env_.closed.front().end_unfinished(now);
  return true;
}

bool stack::choose_port(four_tuple& tuple) noexcept {
  if (tuple.local.port != 0) return flows_.find(tuple) == nullptr;
  for (unsigned i = 0; i < limits::ephemeral_tries; ++i) {
    tuple.local.port = static_cast<std::uint16_t>(limits::ephemeral_port_first +
                                                  dice_.below(limits::ephemeral_ports));
    if (flows_.find(tuple) == nullptr) return true;
  }
  return false;
}

stream::connection* stack::connect(endpoint local, const endpoint& remote, stream::handler& user,
                                   instant now) {
  four_tuple tuple{local, remote};
  if (is_full()) {
    counts_.connects_refused.add();
    return nullptr;
  }
  if (!choose_port(tuple)) return nullptr;
  handshake agreed;
  agreed.iss = isns_.initial(tuple, now);
  agreed.ts_offset = isns_.timestamp_offset(tuple);
  agreed.mss = limits::mss_default_v4;
  auto* opened = new connection(env_, agreed, state::syn_sent, nullptr, now, std::nullopt);
  opened->tuple = tuple;
  check(flows_.insert(*opened), "the demux holds all connections that connections_max allows");
  opened->set_handler(user);
  add(*opened);
  opened->flush(now);
  return opened;
}

void stack::on_datagram(datagram&& packet, instant now) {
  counts_.segments_in.add();
  std::optional<segment> arrived = parse(packet.payload.bytes());
  if (!arrived) {
    counts_.malformed.add();
    return;
  }
  if (!checksum_is_good(packet)) {
    counts_.checksum_wrong.add();
    if (checksum_is_partial(packet)) counts_.checksum_partial.add();
    return;
  }
  arrived->payload_bytes += packet.payload.attached_bytes();
  arrived->ecn = packet.ecn;
  if (arrived->options_cut) counts_.options_cut.add();
  const four_tuple tuple{{packet.destination, arrived->destination_port},
                         {packet.source, arrived->source_port}};
  if (tuple.local == tuple.remote) {
    counts_.malformed.add();
    return;
  }
  flow* found = flows_.find_cached(tuple);
  if (found == nullptr) return to_no_connection(tuple, *arrived, std::move(packet.payload), now);
  switch (found->what) {
    case flow::kind::connection:
      static_cast<connection*>(found)->on_segment(*arrived, std::move(packet.payload), now);
      break;
    case flow::kind::half_open:
      to_half_open(static_cast<half_open&>(*found), *arrived, std::move(packet.payload), now);
      break;
    case flow::kind::time_wait:
      to_time_wait(static_cast<time_wait_entry&>(*found), *arrived, std::move(packet.payload), now);
      break;
  }
}

// RFC 9293 3.10.7.1 and 3.10.7.2.
void stack::to_no_connection(const four_tuple& tuple, const segment& arrived, frame&& packet,
                             instant now) {
  const listener* where = listener_for(tuple.local);
  if (is_disallowed(where, tuple, arrived)) return;
  env_.charge_send();
  const bool opens = arrived.has(flag::syn) && !arrived.has(flag::ack) && !arrived.has(flag::rst) &&
                     !arrived.has(flag::fin);
  if (opens && where != nullptr) {
    on_syn(tuple, arrived, isns_.initial(tuple, now), now);
    return;
  }
  const bool completes = arrived.has(flag::ack) && !arrived.has(flag::syn) &&
                         !arrived.has(flag::rst) && where != nullptr && cookies_.are_out(now);
  if (completes) return open_by_cookie(tuple, *where, arrived, std::move(packet), now);
  counts_.no_connection.add();
  if (where != nullptr && !arrived.has(flag::ack) && !arrived.has(flag::syn)) return;
  out_.refuse(tuple, arrived, now);
}

void stack::on_syn(const four_tuple& tuple, const segment& syn, sequence iss, instant now) {
  counts_.syns_in.add();
  if (!has_place()) {
    counts_.syns_refused.add();
    return;
  }
  if (syns_.is_full()) return answer_with_cookie(tuple, syn, now);
  const listener* where = listener_for(tuple.local);
  syns_.open(tuple, syn, *where->user, iss, isns_.timestamp_offset(tuple), now);
}

void stack::answer_with_cookie(const four_tuple& tuple, const segment& syn, instant now) {
  handshake agreed;
  agreed.ts_offset = isns_.timestamp_offset(tuple);
  read_syn(syn, tuple, out_, agreed);
  if (flows_.observer != nullptr)
    flows_.observer->on_cookie_sent(tuple.remote, tuple.local, now + 2 * limits::cookie_period);
  const segment answer =
      cookies_.bake(tuple, agreed, out_, receive_credit::first_window(options_), now);
  if (out_.send(tuple, answer, now))
    counts_.syn_cookies_sent.add();
  else
    counts_.replies_not_sent.add();
}

// Whatever comes without a cookie while some are fresh is dropped in silence: it may be text of a
// connection whose first segments were lost, and the repetition of those brings the cookie again. A
// RST would end such a connection.
void stack::open_by_cookie(const four_tuple& tuple, const listener& where, const segment& arrived,
                           frame&& packet, instant now) {
  const auto agreed = cookies_.read(tuple, arrived, isns_.timestamp_offset(tuple), now);
  if (!agreed) {
    (cookies_.are_fresh(now) ? counts_.syn_cookies_invalid : counts_.no_connection).add();
    if (!cookies_.are_fresh(now)) out_.refuse(tuple, arrived, now);
    return;
  }
  if (spent_.has(agreed->iss, agreed->irs)) {
    counts_.syn_cookies_reused.add();
    out_.refuse(tuple, arrived, now);
    return;
  }
  if (!make_place(now)) return;
  counts_.syn_cookies_accepted.add();
  spent_.add(agreed->iss, agreed->irs);
  auto* opened = new connection(env_, *agreed, state::syn_received, where.user, now, std::nullopt);
  opened->tuple = tuple;
  check(flows_.insert(*opened), "the demux holds all connections that connections_max allows");
  add(*opened);
  opened->on_segment(arrived, std::move(packet), now);
}

void stack::to_half_open(half_open& entry, const segment& arrived, frame&& packet, instant now) {
  if (syns_.on_segment(entry, arrived, now) != syn_queue::verdict::established) return;
  if (!make_place(now)) return;  // the peer's next segment, or our next SYN-ACK, asks again
  // Which of several SYN-ACKs is answered only the echo of the last one's timestamp tells.
  const std::uint32_t last = timestamp_at(entry.agreed.ts_offset, entry.answered_at);
  std::optional<instant> syn_sent_at;
  if (!entry.repeated || (entry.agreed.stamps && arrived.stamps && arrived.stamps->echo == last))
    syn_sent_at = entry.answered_at;
  auto* opened =
      new connection(env_, entry.agreed, state::syn_received, entry.user, now, syn_sent_at);
  flows_.replace(entry, *opened);
  syns_.release(entry);
  add(*opened);
  opened->on_segment(arrived, std::move(packet), now);
}

void stack::to_time_wait(time_wait_entry& entry, const segment& arrived, frame&& packet,
                         instant now) {
  if (arrived.has(flag::syn) &&
      is_disallowed(listener_for(entry.tuple.local), entry.tuple, arrived))
    return;
  // A cookie cannot be made to lie behind the old connection's numbers, so with a full SYN queue a
  // new SYN is answered as an old one is: the peer's RST ends TIME_WAIT, and its next SYN gets one.
  const bool may_reuse = !syns_.is_full();
  if (time_waits_.on_segment(entry, arrived, may_reuse, out_, now) ==
      time_wait_table::verdict::done)
    return;
  const four_tuple tuple = entry.tuple;
  const sequence last = entry.snd_nxt;
  time_waits_.forget(entry);
  if (listener_for(tuple.local) == nullptr)
    return to_no_connection(tuple, arrived, std::move(packet), now);
  counts_.time_wait_reused.add();
  // Behind every number of the old connection (RFC 9293 3.10.7.4), whatever the clock says.
  const sequence floor = last + limits::window_unscaled_max;
  const sequence iss = isns_.initial(tuple, now);
  on_syn(tuple, arrived, later(iss, floor), now);
}

void stack::on_path_error(const path_error& error, instant now) {
  flow* found = flows_.find({error.local, error.remote});
  if (found != nullptr && found->what == flow::kind::connection)
    static_cast<connection*>(found)->on_path_error(error, now);
  else
    counts_.path_errors_ignored.add();
}

flow_status stack::status_of(const four_tuple& tuple) const noexcept {
  const flow* found = flows_.find(tuple);
  if (found == nullptr) return {};
  if (found->what == flow::kind::half_open) return {.is = state::syn_received};
  if (found->what == flow::kind::time_wait) return {.is = state::time_wait};
  const auto& open = static_cast<const connection&>(*found);
  return {.is = open.current_state(), .path = open.facts()};
}

[[gnu::noinline]] void stack::remove(connection& ended) noexcept {
  --used_;
  env_.receivers.clear();
  delete &ended;
}

void stack::flush(instant now) {
  // Large segments only while text that stays unread can move out of the memory for output.
  env_.frames.may_attach_input = input_.used_bytes() < input_.limit_bytes() / 2 &&
                                 env_.memory.used_bytes() < env_.memory.limit_bytes() / 2;
  env_.uncharged = {};
  env_.pacer.share_quiet_client(env_.credit.quiet_at());
  if (has_paced_windows()) open_due_windows(now);
  if (!owes_segments()) return;
  env_.wake_blocked();
  while (!env_.owing.empty() && out_.room_for_small() > 0)
    static_cast<connection::send_task&>(env_.owing.pop_front()).owner.send_owed(now);
  if (owes_segments()) counts_.sends_delayed_queue_full.add();
}

}  // namespace wirebird::tcp
