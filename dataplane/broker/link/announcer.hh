#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/link/interest_tally.hh"
#include "dataplane/broker/link/interest_watchers.hh"
#include "dataplane/broker/link/mirror_filler.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/broker/types/link_census.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace wirebird::broker {

class link_session;
class link_interest;
struct first_list_tag;
struct output_context;

/// One line of interest for a peer.
struct announcement {
  std::string_view subject;   ///< as peers know it
  std::string_view queue;     ///< empty: plain subscriptions
  std::uint32_t members = 0;  ///< the new total; 0: the interest has ended
  std::string_view origin{};  ///< for a route: the cluster of leaf nodes that has it
  bool has_standby = false;   ///< no member is left except clients on standby
};

/// Which interest the peer of a link learns.
struct interest_view {
  link_session* link = nullptr;
  std::uint64_t origin = 0;  ///< its own, which it never learns
  link_class of = link_class::none;
  class_set shown = 0;
  bool takes_standby = false;  ///< see announcement::has_standby
};

/// Tells the links of one worker what this server wants: all of it at first, then each change. It
/// keeps nothing per link and subject: what a peer has been told follows from the subject table.
///
/// A first list takes a walk over the table of all accounts. Links of a single account share their
/// walks, so thousands of them that connect together need only a few.
class announcer final : private share_listener, private stream::task {
 public:
  announcer(subscriptions&, const link_interest&, interest_mirror&, output_context&) noexcept;
  ~announcer() override;
  announcer(const announcer&) = delete;
  announcer& operator=(const announcer&) = delete;

  /// The link gets a first list, and all changes after that has begun.
  void add(link_session&);
  /// Without effect if the link was not added.
  void remove(link_session&) noexcept;

  [[nodiscard]] interest_watchers& watchers() noexcept { return watchers_; }

  /// Continues a walk for one link alone. returns: whether it is at its end.
  [[nodiscard]] bool send_some(link_session&, subject_walk&);
  /// returns: the links whose peers lack some interest, because the heap has no room for its copy.
  [[nodiscard]] refusing_links incomplete_links() const noexcept {
    return filler_.lacks_entries() ? by_kind_ : refusing_links{};
  }

 private:
  friend class invariant_checks;

  struct audience {
    std::vector<interest_view> views;
    class_set shown = 0;  ///< to any that it has had
  };
  struct walker {
    account_id account = 0;
    link_session* link = nullptr;  ///< null: it has left the walk
  };

  /// Continues the shared walk.
  void step(instant now) override;
  void on_share(const share_change&) override;
  void announce_change(const audience&, const share_change&, bool& is_counted);
  void announce_origin_share(const audience&, const share_change&);
  void listen(link_session&);
  void update_listening() noexcept;
  void begin_shared_walk();
  /// Calls `for_each_link(account, send)` for what the next slots hold; that calls `send(link)`.
  template <typename ForEachLink>
  [[nodiscard]] bool walk_some(subject_walk&, std::uint32_t slots, ForEachLink&& for_each_link);
  /// Tells a link its part of tally_.
  void send_tally(link_session&, std::string_view table_subject, std::string_view queue);

  subscriptions& interest_;
  const link_interest& linked_;
  interest_mirror& mirror_;
  mirror_filler filler_;
  stream::scheduler& tasks_;
  audience everywhere_;  ///< links that carry all accounts
  std::unordered_map<account_id, audience> by_account_;
  std::size_t listeners_ = 0;
  refusing_links by_kind_;  ///< the listeners
  intrusive_list<link_session, first_list_tag> waiting_;
  std::vector<walker> walking_;  ///< sorted by account
  subject_walk shared_walk_;
  interest_tally tally_;
  interest_watchers watchers_{tasks_};
};

}  // namespace wirebird::broker
