#pragma once

#include "control/daemon/plane/link.hh"
#include "control/daemon/plane/memory_view.hh"
#include "control/daemon/plane/refresher.hh"
#include "control/daemon/plane/subscription_list.hh"

#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace wirebird::control {

/// A whole list, or the reason why there is none.
using list_result = std::expected<std::shared_ptr<const subscription_list>, std::string>;

/// Fetches lists of subscriptions from the workers, piece by piece and one list at a time. A list
/// is whole or fails: if a worker does not answer, or if all lists together would exceed their
/// memory. A list that was costly rests as those of the refresher do, and equal requests share it
/// meanwhile. On the loop.
class subscription_lister {
 public:
  using callback = std::function<void(list_result)>;

  /// `allowance` returns the bytes that all lists together may take at that moment.
  subscription_lister(boost::asio::io_context& loop, link& to, const memory_view& memory,
                      std::function<std::uint64_t()> allowance)
      : link_(to), memory_(memory), allowance_(std::move(allowance)), poll_(loop), sweep_(loop) {}

  /// Calls back once, maybe within this call. `must_be_new`: no resting list will do.
  /// requires: a valid filter, and that the last call has called back.
  void list(list_request, bool must_be_new, callback);
  /// Whether so many bytes fit beside the lists that are in use.
  [[nodiscard]] bool has_room(std::uint64_t bytes);
  [[nodiscard]] std::shared_ptr<const subscription_list> empty_list() const {
    return std::make_shared<subscription_list>(held_bytes_);
  }

  static constexpr const char* memory_error =
      "the list of subscriptions does not fit into the memory budget: ask for fewer, with limit, "
      "offset or a filter";
  /// Control orders a list of up to this length as a whole, even if it needs only one page.
  static constexpr std::uint64_t short_list = 4096;

 private:
  using clock = std::chrono::steady_clock;
  using window_list = std::vector<protocol::plane::list_window>;
  struct resting_list {
    list_request request;
    std::shared_ptr<const subscription_list> list;
    refresher::rest rest;
  };

  /// `offset` and `limit`: of the entries that the workers pass on.
  void begin_walk(const window_list&, std::uint64_t offset, std::uint64_t limit);
  void ask(protocol::plane::list_subscriptions);
  void look();
  void on_walk_over(const std::vector<protocol::plane::piece_head>&);
  void finish(list_result);
  void sweep();

  link& link_;
  const memory_view& memory_;
  std::function<std::uint64_t()> allowance_;
  boost::asio::steady_timer poll_, sweep_;
  subscription_list::shared_count held_bytes_ = std::make_shared<std::atomic<std::uint64_t>>();
  std::deque<resting_list> resting_;  ///< oldest first
  // The list that is being fetched.
  list_request request_;
  callback done_;
  std::shared_ptr<subscription_list> list_;
  std::vector<std::string> partial_entries_;  ///< of each worker
  bool may_need_page_ = false;    ///< the walk counts, and passes on only the front of a long list
  std::uint64_t page_total_ = 0;  ///< what that walk has counted, during the one for the page
  std::uint64_t steps_ = 0;       ///< of the busiest worker
  std::uint64_t number_ = 0;      ///< of the last message
  clock::time_point give_up_at_;
};

}  // namespace wirebird::control
