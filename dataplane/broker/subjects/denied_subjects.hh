#pragma once

#include "dataplane/auth/rule_list.hh"

#include <cstddef>
#include <string_view>
#include <unordered_map>

namespace wirebird::broker {

struct interest_change;
struct subscription;

/// The subjects that the deny rules of queue members on other workers cover. A publisher has to
/// wait for the outcome of a message on such a subject, because it may return and must keep its
/// order. All other messages need no wait. The member's worker still checks every delivery, so an
/// error here can only cost time or that order. Beyond the limits, all subjects count. One worker.
class denied_subjects {
 public:
  /// Of the patterns in one interest_change.
  static constexpr std::size_t text_bytes_max = std::size_t{16} * 1024;

  /// `entry` stands for the members of one group on the worker that has sent the change.
  void apply(const subscription& entry, const interest_change&);
  [[nodiscard]] bool covers(const subscription& entry, std::string_view subject) const noexcept;

 private:
  struct group_rules {
    auth::rule_list patterns;
    std::size_t bytes = 0;
    bool covers_all = false;
  };

  void add(group_rules&, std::string_view pattern);

  std::unordered_map<const subscription*, group_rules> by_entry_;
  std::size_t bytes_ = 0;  ///< an estimate for all patterns
};

}  // namespace wirebird::broker
