#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/leaf/leaf_session.hh"
#include "dataplane/broker/types/route_events.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// returns: why this is not the first INFO of a listener for leaf nodes; empty if it is.
[[nodiscard]] std::string_view read_first_info(std::string_view json, protocol::leaf_info&);

/// A leaf connection that this server has dialled, for one of its remotes.
///
///     open --first INFO--> CONNECT sent --INFO with `connect_info`--> joined
///
/// wirebird-control hears that it is open only when it has joined; before that, its end is a failed
/// dial.
class dialled_leaf final : public leaf_session, private timer {
 public:
  /// `key`: of the remote. `login`: a CONNECT with only the secrets.
  dialled_leaf(leaves&, const collaborators&, links&, stream::connection&, std::uint64_t dial,
               std::string key, leaf_remote, std::string login, instant now);

  void on_info(std::string_view json, instant now) override;
  /// Takes an INFO that was read before this session existed. returns: the connection's handler.
  [[nodiscard]] stream::handler& begin_with(std::string_view first_info, instant now);
  void review(const auth::user_mapping* successors, instant now) override;

 private:
  // link_session.
  [[nodiscard]] bool may_begin(char first, instant now) override;
  void on_connect(std::string_view json, instant now) override;
  void on_closed(std::string_view reason) override;
  void on_timer(instant now) override;

  [[nodiscard]] route_identity name() const noexcept {
    return {id(), dial_, remote(), protocol::link_kind::leaf, true};
  }
  void on_first_info(std::string_view json, instant now);
  void finish_handshake(const protocol::leaf_info& confirmation, instant now);
  void report_urls(const protocol::leaf_info&, instant now);

  std::uint64_t dial_;
  std::string key_;
  leaf_remote remote_rules_;
  std::string login_;                           ///< until CONNECT is sent
  std::unique_ptr<protocol::leaf_info> first_;  ///< from then until it has joined
  std::string cluster_;                         ///< ours, as CONNECT has told it
  instant login_sent_{};
  bool offers_back_pressure_ = false;
  bool is_reported_ = false;   ///< wirebird-control has heard that it is open
  bool is_in_domain_ = false;  ///< its account is in leaves::accounts_in_domain()
};

}  // namespace wirebird::broker
