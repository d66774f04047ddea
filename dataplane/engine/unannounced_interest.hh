#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::engine {

/// The subscriptions that the storage engine had for buckets, pulls and direct gets when the link
/// of a later account opened. It announces neither them nor their end, so they come from SUBSZ.
class unannounced_interest {
 public:
  using setter = std::function<void(std::string_view subject, std::string_view queue, bool wanted)>;

  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }
  /// The first response to SUBSZ adds interest, and later ones remove what has ended.
  void on_list(std::string_view response, const setter&);
  /// The link has announced or withdrawn this interest. returns: whether it is one of these
  /// entries, which only a list may remove.
  bool on_line(std::string_view subject, std::string_view queue, bool wanted);

 private:
  /// Whether the link has announced it too, by subject and queue.
  using entry_map = std::map<std::pair<std::string, std::string>, bool>;

  entry_map entries_;
  bool is_known_ = false;
};

}  // namespace wirebird::engine
