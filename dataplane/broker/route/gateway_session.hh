#pragma once

#include "dataplane/broker/link/edge_flow.hh"
#include "dataplane/broker/route/route_session.hh"

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// One connection to a server of another cluster. It speaks like a route, but in one direction: an
/// outbound gateway, which this server has dialled, takes interest and sends messages; an inbound
/// one announces the interest of the whole cluster and receives messages.
///
/// The accepting end sends INFO first. The dialling end sends CONNECT and its own INFO only after
/// wirebird-control has seen that this is the right cluster. Until it is registered, a peer can
/// send nothing else.
class gateway_session final : public route_session {
 public:
  gateway_session(routes& all, const collaborators& shared, links& with, stream::connection& over,
                  std::uint64_t number, std::uint64_t dial, instant now)
      : route_session(all, shared, with, over, number, dial, now, link_class::gateway) {}

  [[nodiscard]] bool greet(std::string_view lines, instant now) override;
  /// The peer's `terms` are the hash of its cluster's name.
  void register_peer(const route_peer&, instant now) override;

 private:
  [[nodiscard]] bool is_outbound() const noexcept { return dial_ != 0; }

  [[nodiscard]] bool may_begin(char first, instant now) override;
  void on_connect(std::string_view json, instant now) override;
  void on_info(std::string_view json, instant now) override;
  void on_flow(const protocol::flow_op& op, instant now) override { edge_->on_line(op, now); }
  void on_closed(std::string_view reason) override;
  void on_pong(instant now) override;
  void on_greeting_timeout(instant now) override;
  [[nodiscard]] bool accepts_interest(std::string_view) const override { return is_outbound(); }
  [[nodiscard]] bool may_trace_to(std::string_view) const override { return true; }
  void append_interest_line(std::string& lines, std::string_view account,
                            const announcement&) const override;

  edge_flow::offers offers_;
  std::unique_ptr<edge_flow> edge_;  ///< null without an offer
  std::string greeting_;             ///< of an outbound gateway, until it is registered
  std::string cluster_;              ///< the peer's, from its first INFO
  /// The accounts that the peer knows to be in interest-only mode.
  mutable std::set<std::string, std::less<>> announced_accounts_;
};

}  // namespace wirebird::broker
