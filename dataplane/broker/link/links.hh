#pragma once

#include "dataplane/base/timer_wheel.hh"
#include "dataplane/broker/bridge/entry_choice.hh"
#include "dataplane/broker/limits.hh"
#include "dataplane/broker/link/announcer.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/broker/types/link_census.hh"
#include "dataplane/crossing/ending_links.hh"
#include "protocol/limits.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::s2 {
class stage;
}

namespace wirebird::broker {

class connection_index;
class fixed_interest;
class heap_rules;
class link_session;
class local_accounts;
class message_builder;
class route_table;
struct any_link_tag;
struct output_context;

/// What the links of one worker to other servers share, whatever their kind: the numbers of routes
/// in the subject table, and the announcement of this server's interest. It owns no link and
/// outlives all of them.
class links final {
 public:
  struct collaborators {
    arena& memory;
    timer_wheel& timers;
    stream::scheduler& tasks;
    heap_rules& heap;
    output_context& flow;
    const connection_index& by_id;
    local_accounts& tenants;
    subscriptions& interest;
    link_interest& linked;
    interest_mirror& mirror;
    route_table& routes;
    crossing::ending_links* ending;  ///< null for a single worker
    std::unique_ptr<message_builder> mapped;
  };

  links(collaborators, std::unique_ptr<fixed_interest>);
  ~links();
  links(const links&) = delete;
  links& operator=(const links&) = delete;

  /// A session is in this list from its construction to its destruction.
  void add(link_session&) noexcept;
  [[nodiscard]] bool empty() const noexcept { return all_.empty(); }
  void for_each(const auto& visit) { all_.for_each(visit); }
  /// returns: the route's number; nothing if all are taken.
  [[nodiscard]] std::optional<unsigned> add_route(link_session&) noexcept;
  /// requires: the table has no interest of that route any more.
  void remove_route(unsigned number);

  /// Frees the compression of ended links.
  void sweep();
  /// The snapshot has other accounts.
  void follow_accounts();
  /// Tells `sink` of what peers want in the next `slots` of the subject table, with account,
  /// subject and queue for a sid. returns: whether the walk is at its end.
  [[nodiscard]] bool list_some(subject_walk&, std::uint32_t slots, subscription_sink& sink) const;

  [[nodiscard]] const protocol::limits& limits() const noexcept { return limits_; }
  [[nodiscard]] announcer& announcements() noexcept { return announcer_; }
  [[nodiscard]] fixed_interest& fixed() noexcept { return *fixed_; }
  [[nodiscard]] crossing::ending_links& ending() noexcept { return ending_; }
  /// Made for the first compressed link.
  [[nodiscard]] s2::stage& compression();
  /// For the copy of a message with its mapped subject.
  [[nodiscard]] message_builder& mapped() noexcept { return *with_.mapped; }
  /// For one message of a hub.
  [[nodiscard]] entry_choice& entry() noexcept { return entry_; }
  /// For one line of interest.
  [[nodiscard]] std::string& line() noexcept { return line_; }

  link_census connected;  ///< links whose connection has not ended
  refusing_links refusing;
  link_source search_source;  ///< of the message with a trail that is being published

 private:
  /// Tells `sink` that a peer wants a subject, or has members of a group there.
  void list(std::uint64_t link, std::string_view table_subject, std::string_view queue,
            subscription_sink& sink) const;

  collaborators with_;
  std::unique_ptr<crossing::ending_links> own_ending_;
  crossing::ending_links& ending_;
  protocol::limits limits_;
  announcer announcer_;
  std::unique_ptr<fixed_interest> fixed_;
  std::unique_ptr<s2::stage> compression_;
  intrusive_list<link_session, any_link_tag> all_;
  std::array<std::uint64_t, routes_max> route_ids_{};  ///< by number; 0 for those of other workers
  std::string line_;
  entry_choice entry_{with_.routes};
};

}  // namespace wirebird::broker
