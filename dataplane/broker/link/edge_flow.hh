#pragma once

#include "dataplane/broker/connection/back_pressure/paced_link.hh"
#include "dataplane/broker/link_pacing/inbound_pacing.hh"
#include "dataplane/broker/link_pacing/leaf_mask.hh"
#include "dataplane/broker/link_pacing/outbound_pacing.hh"

#include <memory>

namespace wirebird::broker {

class link_session;

/// The back-pressure of FLOW on a leaf connection or gateway (protocol/route/FLOW.md). Each
/// direction has it only if the server whose publishers would wait has offered it.
class edge_flow final : public paced_link {
 public:
  struct offers {
    bool is_own = false;
    bool is_peers = false;
  };

  /// Accepts the peer's offer with this server's allowance. requires: the link is registered; a
  /// leaf connection has a mask.
  edge_flow(link_session&, offers, std::unique_ptr<leaf_mask> = nullptr);

  void on_line(const protocol::flow_op&, instant now);
  void on_closed();

  void before_messages(const publisher_ref& from) override {
    if (is_accepted_) outbound_.before_messages(from);
  }
  void after_messages(const publisher_ref&, instant now) override;
  void stop_publisher(std::uint64_t at_peer, const laggard& behind, instant now) override {
    inbound_.stop_publisher(at_peer, behind, now);
  }
  void show_pace(std::uint64_t at_peer, std::uint64_t subscriber_id, std::uint64_t rate,
                 instant now) override {
    inbound_.show_pace(at_peer, subscriber_id, rate, now);
  }

 private:
  [[nodiscard]] bool apply(const protocol::flow_op&, instant now);
  /// The peer has answered this server's offer.
  void on_accepted(std::uint64_t allowance, instant now);

  link_session& link_;
  offers offers_;
  bool is_answered_ = false;  ///< the peer has answered this server's offer...
  bool is_accepted_ = false;  ///< ...and this server's publishers wait for it
  std::unique_ptr<leaf_mask> mask_;
  outbound_pacing outbound_;
  inbound_pacing inbound_;
};

}  // namespace wirebird::broker
