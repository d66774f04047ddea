#include "dataplane/broker/link/edge_flow.hh"

#include "dataplane/base/check.hh"
#include "dataplane/base/flow_limits.hh"
#include "dataplane/broker/connection/back_pressure/wait_ids.hh"
#include "dataplane/broker/link/link_session.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::broker {
namespace {

/// returns: the bytes that a subscriber of this server can still take after a request to wait.
std::uint64_t allowance_of(const output_context& flow) noexcept {
  return std::min<std::uint64_t>(flow.rules.max_pending / 4 + route_in_flight_bytes_max,
                                 flow.memory_use.shares().output / edge_allowance_fraction);
}

}  // namespace

edge_flow::edge_flow(link_session& link, offers edge_offers, std::unique_ptr<leaf_mask> mask)
    : link_(link),
      offers_(edge_offers),
      mask_(std::move(mask)),
      outbound_(link, link.flow().worker, peer_of_edge(link.id()), link.output_form().requests,
                mask_.get()),
      inbound_(link, mask_.get()) {
  WIREBIRD_ASSERT(link.is_registered());
  if (edge_offers.is_peers)
    link.write(protocol::flow_line({protocol::flow_word::go, {allowance_of(link.flow())}}).text());
}

void edge_flow::on_accepted(std::uint64_t allowance, instant now) {
  const options& rules = link_.flow().rules;
  const bool is_leaf = mask_ != nullptr;
  const bool is_set =
      (is_leaf ? rules.leaf_back_pressure : rules.gateway_back_pressure).has_value();
  // A peer without an allowance asks for waits even during a burst that it could buffer.
  if (allowance == 0 && !is_set) return;
  is_accepted_ = true;
  // On request, a gateway has the window of a route, which keeps requests fast on a slow line.
  if (is_leaf || !is_set) outbound_.set_allowance(allowance);
  outbound_.send_sync(now);
}

void edge_flow::after_messages(const publisher_ref& from, instant now) {
  if (is_accepted_)
    outbound_.after_messages(from, now);
  else if (from.is_watched())
    link_.show_pace(from, now);
}

void edge_flow::on_line(const protocol::flow_op& op, instant now) {
  // A line may release publishers of other workers, and such a record is never dropped.
  if (apply(op, now)) return link_.wait_for_full_lanes();
  const protocol::flow_line line(op);
  link_.close_with({}, "Unexpected " + std::string(line.text().substr(0, line.text().find('\r'))),
                   close_reason::protocol_violation, now);
}

bool edge_flow::apply(const protocol::flow_op& op, instant now) {
  using protocol::flow_word;
  const bool is_from_sender = op.word == flow_word::from || op.word == flow_word::sync;
  if (!(is_from_sender ? offers_.is_peers : offers_.is_own)) return false;
  switch (op.word) {
    case flow_word::from: {
      const std::uint64_t name = op.numbers[0];
      link_.set_publisher(mask_ != nullptr && name != 0 ? name | leaf_name_bit : name,
                          op.numbers[1]);
      return true;
    }
    case flow_word::sync:
      outbound_.on_peer_sync(op.numbers[0], now);
      link_.reply(protocol::flow_line({flow_word::ack, op.numbers}).text(), now);
      return true;
    case flow_word::ack: return outbound_.on_ack(op.numbers[0], now);
    case flow_word::wait: outbound_.on_wait(op, now); return true;
    case flow_word::pace: outbound_.on_pace(op, now); return true;
    case flow_word::go:
      if (std::exchange(is_answered_, true))
        outbound_.on_go(op.numbers[0]);
      else
        on_accepted(op.numbers[0], now);
      return true;
    default: return false;
  }
}

void edge_flow::on_closed() {
  inbound_.on_closed();
  outbound_.release_window();
  outbound_.release_subscribers();
}

}  // namespace wirebird::broker
