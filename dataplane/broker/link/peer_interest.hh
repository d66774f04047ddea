#pragma once

#include "dataplane/base/check.hh"
#include "dataplane/broker/subjects/link_interest.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/broker/tenants/local_accounts.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// What the peer of one link wants, as the subject table has it. The clients of a route have its
/// bit there; everything else is link interest, with one link_peer for the link itself, for each
/// cluster of leaf nodes behind a route, and for each stream import. Lives in the link's session.
class peer_interest {
 public:
  struct collaborators {
    subscriptions& interest;
    link_interest& linked;
    local_accounts& tenants;
    std::size_t& leaf_subscriptions;  ///< of the peers of this worker's open leaf connections
  };

  explicit peer_interest(const collaborators& with) noexcept : with_(with) {}

  /// `own`: describes the link. `route`: its number, if it is a route.
  void open(link_peer own, std::optional<unsigned> route);
  [[nodiscard]] bool is_open() const noexcept { return own_ != nullptr; }
  void set_rank(std::uint32_t rank) {
    WIREBIRD_ASSERT(is_open());
    with_.linked.set_rank(*own_, rank);
  }

  /// `origin`: on a route, the cluster of leaf nodes; empty for the peer's own clients. `change`:
  /// with the subject as peers know it. returns: whether the interest began or ended. requires:
  /// is_open().
  bool set(account_state&, std::string_view origin, interest_change change);
  /// returns: an origin for which the route has plain interest in the subject; empty if none.
  [[nodiscard]] std::string origin_with(const account_state&, std::string_view subject);
  /// requires: it is not a route.
  [[nodiscard]] bool has(const account_state&, std::string_view subject,
                         std::string_view queue) const;
  /// Whether set() would find this interest, on a link of any kind. requires: is_open().
  [[nodiscard]] bool holds(const account_state&, std::string_view origin, std::string_view subject,
                           std::string_view queue) const;
  /// returns: null unless is_open(). It has none of a route's entries.
  [[nodiscard]] const link_peer* own() const noexcept { return own_; }
  /// The stream imports of accounts may have changed.
  void follow_imports();

  /// The imports of the link's account that do not apply to this link (leaf/shared_imports.hh).
  /// requires: is_open().
  void set_shared_imports(account_state&, std::vector<const accounts::import_rule*>);
  /// They are sorted, and serve only for comparisons.
  [[nodiscard]] std::span<const accounts::import_rule* const> shared_imports() const noexcept {
    return shared_;
  }

  /// Subjects, and queue groups of subjects, in all accounts.
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  /// The link has closed: takes its interest out of the statistics of the accounts.
  void uncount();
  /// Forgets about so many entries. returns: whether nothing is left.
  [[nodiscard]] bool forget_some(std::uint32_t count);
  /// Adds an entry that belongs to no account and is not counted. requires: is_open().
  void add_hidden(std::string_view subject, std::string_view queue = {});

 private:
  struct account_part {
    std::size_t size = 0;
    std::uint32_t streams_version = 0;  ///< that `imports_` follows
  };

  /// returns: whether the interest began or ended.
  [[nodiscard]] bool set_behind_route(std::string_view origin, const interest_change&);
  /// Changes the interest in the exporter's account by `step`, modulo 2^32.
  void change_import(account_state& importer, const stream_source&, std::string_view subject,
                     std::string_view queue, std::uint32_t step);
  void add_imports(account_state&);
  void remove_import(link_peer&);
  /// As forget_some(), and removes the peers that are empty.
  template <typename Peers>
  [[nodiscard]] bool forget_some(Peers&, std::uint32_t& count);

  collaborators with_;
  link_peer* own_ = nullptr;
  std::optional<unsigned> route_;
  std::map<std::string, link_peer*, std::less<>> origins_;
  std::map<const accounts::import_rule*, link_peer*> imports_;
  std::vector<const accounts::import_rule*> shared_;
  std::map<account_id, account_part> accounts_;
  std::size_t size_ = 0;
  subject_walk to_forget_;   ///< over the bits of a route
  mutable std::string key_;  ///< for reuse
};

}  // namespace wirebird::broker
