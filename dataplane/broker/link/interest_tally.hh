#pragma once

#include "dataplane/broker/subjects/subject_table.hh"
#include "dataplane/broker/types/link_class.hh"

#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// The interest in one subject or queue group, added up by class and by origin, so that each link
/// can be told its part at little cost. Each holder of plain interest counts 1.
class interest_tally {
 public:
  struct share {
    std::uint64_t origin = 0;
    std::string_view origin_name;
    link_class of = link_class::none;
    std::uint64_t members = 0;
  };

  /// Counts the plain interest there. lifetime: until the table changes, as for the next two.
  void count(const subject_table&, const subject_entry&);
  void count(const queue_group&);
  /// `subject`: as the table has it.
  void count(const subject_table&, std::string_view subject, std::string_view queue);
  void set_clients(std::uint64_t members) noexcept { totals_.front() = members; }

  /// returns: the members of these classes, without those of one origin in the classes `among`.
  [[nodiscard]] std::uint64_t members(class_set, std::uint64_t left_out,
                                      class_set among) const noexcept;
  /// Link interest: one share for each origin and class.
  [[nodiscard]] std::span<const share> shares() const noexcept { return shares_; }

 private:
  void begin(std::uint64_t clients, std::uint64_t routed) noexcept;
  void add_links(const queue_group&);

  std::array<std::uint64_t, link_classes> totals_{};
  std::vector<share> shares_;  ///< sorted by origin and class
};

}  // namespace wirebird::broker
