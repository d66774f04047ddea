#pragma once

#include "dataplane/broker/subjects/link_interest.hh"
#include "dataplane/broker/subjects/shared_interest.hh"
#include "dataplane/broker/subjects/subscriptions.hh"
#include "dataplane/broker/types/link_class.hh"
#include "dataplane/crossing/records.hh"
#include "dataplane/stream/scheduler.hh"

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace wirebird::broker {

/// Copies the shared interest of other workers into this worker's subject table, for as long as
/// one of its links announces that class of interest in that account. A peer has to get each change
/// once, and in order with the messages, so the changes of a mirrored class arrive through the
/// lanes.
class interest_mirror final : private stream::task {
 public:
  /// What one link announces.
  struct scope {
    class_set shown = 0;
    std::optional<account_id> account;  ///< nothing: all accounts
  };

  /// Leaves entries out of the copy, so that the links do not announce them.
  class copy_filter {
   public:
    /// `subject`: as the subject table has it.
    [[nodiscard]] virtual bool admits(std::string_view subject) = 0;

   protected:
    ~copy_filter() = default;
  };

  /// `shared` is null for a single worker, which has nothing to copy.
  interest_mirror(shared_interest* shared, subscriptions& interest, link_interest& linked,
                  stream::scheduler& tasks) noexcept
      : shared_(shared), interest_(interest), linked_(linked), tasks_(tasks) {}

  /// The first list of the link has to wait for fill_some().
  void retain(const scope&);
  /// Undoes retain(). A background task deletes the copies that no link needs.
  void release(const scope&) noexcept;
  /// Copies a few more entries without announcing them. returns: whether the fill is at its end.
  [[nodiscard]] bool fill_some(copy_filter&);
  /// Copies and announces a few entries that the filter of an earlier fill may have refused.
  /// `cursor`: 0 at first. returns: whether the walk is at its end.
  [[nodiscard]] bool refill_some(std::uint64_t& cursor, copy_filter&);
  void apply(const crossing::mirrored_interest&);

 private:
  struct demand {
    std::array<std::size_t, link_classes> links{};
    class_set wanted = 0;
    class_set complete = 0;
  };

  /// returns: the union of one set over the demands that cover an account.
  [[nodiscard]] class_set classes_of(std::optional<account_id>, class_set demand::*) const noexcept;
  [[nodiscard]] bool is_complete(const scope& of) const noexcept {
    return (of.shown & ~classes_of(of.account, &demand::complete)) == 0;
  }
  /// Copies one bucket of the shared table: the classes whose fill has ended, or else the other
  /// wanted ones. returns: whether that was the last bucket.
  [[nodiscard]] bool copy_bucket(std::uint64_t& cursor, bool are_complete, copy_filter&);
  /// Deletes some copies.
  void step(instant now) override;
  /// returns: false if the holder is a peer that this worker does not know yet.
  bool set(std::string_view subject, const crossing::interest_holder&, bool is_wanted);

  shared_interest* shared_;
  subscriptions& interest_;
  link_interest& linked_;
  stream::scheduler& tasks_;
  demand everywhere_;
  std::unordered_map<account_id, demand> by_account_;
  /// When this worker joined the mirror set of each class; 0 if it is no member.
  std::array<std::uint64_t, link_classes> epochs_{};
  bool is_filling_ = false;
  bool deletes_again_ = false;  ///< a demand has ended during the present walk
  std::uint64_t fill_cursor_ = 0;
  std::vector<crossing::interest_table::entry> bucket_;
  subject_walk deletion_;
};

}  // namespace wirebird::broker
