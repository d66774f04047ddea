#pragma once

#include "dataplane/broker/limits.hh"
#include "dataplane/broker/link/announcer.hh"
#include "dataplane/broker/link/interest_pacer.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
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

class fixed_interest;
class link_session;
class message_builder;
struct broker_state;
struct any_link_tag;

/// What the links of one worker to other servers share, whatever their kind: the numbers of routes
/// in the subject table,  the budget for changes of interest, and the
/// announcement of this server's interest. It owns no link and outlives all of them.
class links final {
 public:
  /// `ending` is null for a single worker.
  links(broker_state&, crossing::ending_links* ending);
  ~links();
  links(const links&) = delete;
  links& operator=(const links&) = delete;

  /// A session is in this list from its construction to its destruction.
  void add(link_session&) noexcept;
  [[nodiscard]] bool empty() const noexcept { return all_.empty(); }
  /// returns: the route's number; nothing if all are taken.
  [[nodiscard]] std::optional<unsigned> add_route(link_session&) noexcept;
  /// requires: the table has no interest of that route any more.
  void remove_route(unsigned number);

  /// Sets the budget for changes of interest, and continues first lists of interest. Once per
  /// iteration while there are links, before their owners run them.
  void run(instant now);
  /// Has the lines of interest flushed that are due. After the owners have run their links.
  void flush_interest(instant now) noexcept { pacer_.run(now, announcer_.has_work()); }
  [[nodiscard]] bool has_work() const noexcept {
    return announcer_.has_work() || pacer_.has_work();
  }
  /// A peer has changed its interest. returns: whether others may follow in this iteration.
  [[nodiscard]] bool take_change() noexcept {
    return ++changes_ < interest_changes_per_turn / share_;
  }
  /// Makes the next take_change() count for more if the pattern has many tokens.
  void weigh_change(std::string_view pattern) noexcept { changes_ += table_work_of(pattern) - 1; }
  /// Slots of the table in which a closed link's interest is forgotten in this iteration.
  [[nodiscard]] std::uint32_t slots_to_forget() const noexcept {
    return interest_slots_per_turn / share_;
  }
  /// See publisher::finish_input().
  void finish_input(instant now);
  /// The snapshot has other accounts.
  void follow_accounts();
  /// Tells `sink` of what peers want in the next `slots` of the subject table, with account,
  /// subject and queue for a sid. returns: whether the walk is at its end.
  [[nodiscard]] bool list_some(subject_walk&, std::uint32_t slots, subscription_sink& sink) const;

  [[nodiscard]] const protocol::limits& limits() const noexcept { return limits_; }
  [[nodiscard]] announcer& announcements() noexcept { return announcer_; }
  [[nodiscard]] interest_pacer& pacer() noexcept { return pacer_; }
  [[nodiscard]] fixed_interest& fixed() noexcept { return *fixed_; }
  [[nodiscard]] crossing::ending_links& ending() noexcept { return ending_; }
  /// Made for the first compressed link.
  [[nodiscard]] s2::stage& compression();
  /// For the copy of a message with its mapped subject.
  [[nodiscard]] message_builder& mapped() noexcept { return *mapped_; }
  /// For one line of interest.
  [[nodiscard]] std::string& line() noexcept { return line_; }

 private:
  /// Tells `sink` that a peer wants a subject, or has members of a group there.
  void list(std::uint64_t link, std::string_view table_subject, std::string_view queue,
            subscription_sink& sink) const;

  broker_state& state_;
  std::unique_ptr<crossing::ending_links> own_ending_;
  crossing::ending_links& ending_;
  protocol::limits limits_;
  announcer announcer_;
  interest_pacer pacer_;
  std::unique_ptr<fixed_interest> fixed_;
  std::unique_ptr<s2::stage> compression_;
  std::unique_ptr<message_builder> mapped_;
  intrusive_list<link_session, any_link_tag> all_;
  std::array<std::uint64_t, routes_max> route_ids_{};  ///< by number; 0 for those of other workers
  std::string line_;
  std::size_t changes_ = 0;     ///< of peers' interest, in this iteration
  std::uint32_t share_ = 1;     ///< an iteration takes this part of a step of interest
  std::uint64_t messages_ = 0;  ///< in and out, until the last iteration
};

}  // namespace wirebird::broker
