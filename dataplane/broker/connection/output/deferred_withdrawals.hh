#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// The `LS-` lines that keep their place in the backlog of a link to the storage engine. They are
/// stored beside the backlog, so that a later line for the same interest can cancel them. A *mark*
/// is the position in the backlog at which a line is due.
///
/// Invariants: at most lines_max lines wait, and at most one for each subject and queue group.
class deferred_withdrawals {
 public:
  static constexpr std::size_t lines_max = std::size_t{8} * 1024;

  /// `consumer`: the `STREAM.CONSUMER` with this inbox. returns: false if too many lines wait.
  [[nodiscard]] bool add(std::string_view subject, std::string_view queue,
                         std::string_view consumer, std::uint64_t mark);
  void cancel(std::string_view subject, std::string_view queue);

  [[nodiscard]] bool has_mark(std::uint64_t mark) const noexcept { return order_.contains(mark); }
  /// returns: the highest mark of this consumer's lines, or 0 if it has none.
  [[nodiscard]] std::uint64_t mark_of(std::string_view consumer) const noexcept;
  /// returns: the first line that is due at this position, or nothing.
  [[nodiscard]] std::string_view first_due(std::uint64_t position) const noexcept;
  /// requires: first_due() has returned a line.
  void pop_first();

 private:
  struct withdrawal {
    std::string_view line;  ///< a key of `lines_`
    std::string consumer;
  };
  using by_mark = std::multimap<std::uint64_t, withdrawal>;

  void erase(by_mark::iterator);

  by_mark order_;
  std::map<std::string, by_mark::iterator, std::less<>> lines_;
};

}  // namespace wirebird::broker
