#pragma once

#include "dataplane/base/intrusive_list.hh"

#include <algorithm>
#include <cstddef>

namespace wirebird::websocket {

/// A limited number of places for connections with unfinished input, the longest silent one first.
/// One worker.
class places {
 public:
  /// Has one place at most.
  class holder : public list_hook<places> {
   public:
    /// Goes to the back. requires: has_room_in(in).
    void take_place(places& in) noexcept {
      leave_place();
      in_ = &in;
      --in.free_;
      in.holders_.push_back(*this);
    }
    /// Idempotent.
    void leave_place() noexcept {
      if (in_ != nullptr) ++in_->free_;
      in_ = nullptr;
      unlink();
    }
    [[nodiscard]] bool has_room_in(const places& in) const noexcept {
      return in_ == &in || in.free_ > 0;
    }

   private:
    places* in_ = nullptr;
  };

  /// `count`: 0 acts as 1.
  explicit places(std::size_t count) noexcept : free_(std::max<std::size_t>(count, 1)) {}
  /// requires: a place is taken.
  [[nodiscard]] holder& oldest() noexcept { return holders_.front(); }

 private:
  intrusive_list<holder, places> holders_;
  std::size_t free_;
};

}  // namespace wirebird::websocket
