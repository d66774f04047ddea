#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// The lost messages of one client that no notice has named yet, by sid. Losses between two held
/// messages are noted in the later one instead. A sid has a record only while it has held messages,
/// or losses and a subscription. Lives in held_messages while the policy has `report_loss`.
class loss_ledger {
 public:
  /// A message joins the backlog. returns: the losses just in front of it.
  [[nodiscard]] std::uint32_t on_held(std::string_view sid);
  /// A message has left the backlog, written or dropped.
  void on_left(std::string_view sid);
  /// These losses lie in front of all held messages of the sid.
  void add_before(std::string_view sid, std::uint64_t count);
  /// One loss lies behind all of them.
  void add_behind(std::string_view sid);
  /// returns: the losses that the next written message has to name.
  [[nodiscard]] std::uint64_t due(std::string_view sid) const noexcept;
  /// A message has named them.
  void on_reported(std::string_view sid);
  void on_unsubscribed(std::string_view sid);

 private:
  struct record {
    std::uint64_t before = 0;
    std::uint64_t behind = 0;  ///< 0 without held messages
    std::size_t held = 0;
    bool has_ended = false;  ///< the subscription
  };
  using table = std::map<std::string, record, std::less<>>;

  [[nodiscard]] record& record_of(std::string_view sid);
  void merge_or_erase(table::iterator);

  table by_sid_;
};

}  // namespace wirebird::broker
