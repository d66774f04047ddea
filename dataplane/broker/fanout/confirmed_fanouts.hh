#pragma once

#include "dataplane/base/intrusive_list.hh"
#include "dataplane/broker/message/publication.hh"

#include <cstddef>
#include <span>

namespace wirebird::broker {

struct confirmed_tag;

/// The unfinished fan-outs whose messages may be confirmed already: those that pause no publisher
/// of this worker, and repeated messages, of which the last confirms the first. A newer message
/// waits for them if it may share a subscription or a link with one. One worker.
class confirmed_fanouts {
 public:
  struct entry : list_hook<confirmed_tag> {
    publication message;
    bool has_links = false;
    bool precedes_values = false;  ///< it goes to readers of a value table, past that table
  };

  /// Records whether the fan-out still has to serve clients or links of this worker.
  void update(entry&, bool has_clients, bool has_links) noexcept;

  [[nodiscard]] bool empty() const noexcept { return count_ == 0; }
  [[nodiscard]] bool has_links() const noexcept { return with_links_ > 0; }
  /// Whether any of these subscriptions may still get an older message.
  [[nodiscard]] bool may_reach(std::span<subscription* const>) noexcept;
  /// Whether a value of this subject would overtake an older message if it entered a table now.
  [[nodiscard]] bool holds_up_values(const publication&) noexcept;

 private:
  intrusive_list<entry, confirmed_tag> entries_;
  std::size_t count_ = 0;
  std::size_t with_links_ = 0;
};

}  // namespace wirebird::broker
