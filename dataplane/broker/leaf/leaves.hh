#pragma once

#include "dataplane/auth/user_mapping.hh"
#include "dataplane/broker/arrivals/lane_reader.hh"
#include "dataplane/broker/leaf/first_info_reader.hh"
#include "dataplane/broker/link/link_host.hh"
#include "dataplane/broker/tenants/remote_accounts.hh"
#include "dataplane/broker/types/leaf_rules.hh"
#include "protocol/limits.hh"
#include "protocol/server_info.hh"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace wirebird::broker {

class accepted_leaf;
class dialled_leaf;
class leaf_session;

/// Of a hub's INFO in clear.
inline constexpr std::uint32_t first_info_bytes_max = 32 * 1024;
/// Room for a CONNECT with a large user token, and for no message.
inline constexpr protocol::limits leaf_limits_before_login{.max_control_line = 16 * 1024,
                                                           .max_payload = 0};
/// Of the reasons that wirebird-control hears.
inline constexpr std::size_t leaf_reason_bytes_max = 256;
inline constexpr std::string_view no_first_info = "no INFO within first_info_timeout";

/// The leaf connections of one worker, accepted and dialled. On the worker's thread.
class leaves final : public link_host, private leaf_join_listener, private stream::task {
 public:
  struct collaborators {
    const options& rules;
    const protocol::server_info* const& identity;
    timer_wheel& timers;
    stream::scheduler& tasks;
    heap_rules& heap;
    counters& counts;
    const connection_index& by_id;
    worker_links& peers;
    lane_reader& arrivals;
    const bool& is_shut_down;
    std::function<std::unique_ptr<accepted_leaf>(leaves&, stream::connection&, instant)>
        make_accepted;
    std::function<std::unique_ptr<dialled_leaf>(leaves&, stream::connection&, std::uint64_t dial,
                                                std::string key, const leaf_remote&,
                                                std::string login, instant)>
        make_dialled;
  };

  explicit leaves(collaborators);
  ~leaves() override;
  leaves(const leaves&) = delete;
  leaves& operator=(const leaves&) = delete;

  // link_host. wirebird-control hears of dialled connections only.
  [[nodiscard]] stream::handler* on_accepted(stream::connection&, instant now) override;
  /// Only `leafnode_urls` counts: the listeners of the whole cluster.
  void set_info(std::string_view json, instant now) override;
  void expect(std::uint64_t dial, std::string_view connect_json, std::string_view remote) override;
  [[nodiscard]] stream::handler* on_dialled(std::uint64_t dial, stream::connection&,
                                            instant now) override;
  void on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) override;

  /// returns: null if the snapshot has no such remote.
  [[nodiscard]] const leaf_remote* find_remote(std::string_view key) const noexcept;
  /// As broker::expect_clear_greeting().
  void greets_in_clear(std::uint64_t dial, std::function<stream::dial_user&()> secure);

  /// The broker has another snapshot: of the configuration, of accounts or of the cluster's URLs.
  /// `has_other_accounts`: some account that this worker uses has changed for its connections.
  void follow_snapshot(bool has_other_accounts, instant now);
  /// route_table::lowest_identity() has changed.
  void follow_routes();
  /// Logins have changed. The mapping lives while is_reviewing().
  void review_later(const auth::user_mapping& successors) noexcept;
  [[nodiscard]] bool is_reviewing() const noexcept { return successors_ != nullptr; }
  /// Closes the newest leaf nodes of each account that has more than it may have.
  void close_surplus(instant now);
  /// returns: the leaf connection with this id, or null.
  [[nodiscard]] leaf_session* find(std::uint64_t link) const noexcept;
  void shutdown(instant now);

  /// As broker::places() and broker::summary(), for connections that have joined.
  [[nodiscard]] std::size_t places() const noexcept { return sessions_.size(); }
  [[nodiscard]] std::optional<session_summary> summary(std::size_t place) const noexcept;
  /// As links::list_some(). `walk.place` begins at places().
  [[nodiscard]] bool list_some(subscription_walk&, std::size_t slots, subscription_sink&) const;
  /// Dialled connections that have no session yet, because their first INFO is being read.
  [[nodiscard]] std::size_t unread_greetings() const noexcept;
  std::size_t joined = 0;  ///< open connections that have joined an account

  // For the sessions.
  [[nodiscard]] const std::vector<std::string>& urls() const noexcept { return urls_; }
  [[nodiscard]] remote_accounts& accounts_in_domain() noexcept { return accounts_in_domain_; }
  void destroy(leaf_session&);
  /// Closes the older connections of the same leaf node, on all workers.
  void on_accepted_joined(accepted_leaf&, instant now);
  void on_accepted_closed(const accepted_leaf&) noexcept;
  /// Destroys the first_info_reader of the dial, and gives the connection another handler.
  /// `unread`: what has come behind the INFO.
  void on_first_info(std::uint64_t dial, stream::connection&, std::string json, bool asks_for_tls,
                     slice_queue& unread, instant now);

 private:
  struct expected_dial {
    std::string login;
    std::string remote;
    std::function<stream::dial_user&()> secure{};  ///< set until the INFO in clear has come
    std::unique_ptr<first_info_reader> reader{};
    std::string first_info{};  ///< from then on
  };

  void on_leaf_joined(std::uint64_t link, std::string_view key, instant now) override;
  leaf_session& add(std::unique_ptr<leaf_session>);
  void step(instant now) override { review(std::exchange(successors_, nullptr), now); }
  void review(const auth::user_mapping* successors, instant now);
  void announce_urls(bool over_websocket_only);

  collaborators with_;
  const auth::user_mapping* successors_ = nullptr;
  std::shared_ptr<const leaf_rules> reviewed_rules_;
  std::string reviewed_cluster_;
  std::vector<std::string> urls_;
  std::vector<std::string> websocket_urls_;  ///< as leaf nodes were told last
  remote_accounts accounts_in_domain_;
  std::map<std::uint64_t, expected_dial> dials_;
  std::unordered_map<std::string_view, accepted_leaf*> by_duplicate_key_;
  std::vector<std::unique_ptr<leaf_session>> sessions_;
};

}  // namespace wirebird::broker
