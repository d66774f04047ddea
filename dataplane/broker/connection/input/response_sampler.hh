#pragma once

#include "dataplane/base/random.hh"
#include "dataplane/base/siphash.hh"
#include "dataplane/base/time.hh"
#include "dataplane/broker/api/reply_index.hh"
#include "dataplane/broker/insight/response_history.hh"
#include "dataplane/broker/insight/sampling_rate.hh"
#include "dataplane/broker/subjects/subject_hash.hh"
#include "dataplane/broker/subjects/subscription.hh"
#include "protocol/plane/response_layout.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace wirebird::broker {

struct output_context;

/// Measures how the subscriptions of one worker's clients answer requests. It times a sample of
/// each subscription's requests, from their delivery until the same client publishes to their reply
/// subject. It keeps only a hash of that subject.
///
/// A request that is no sample costs a decrement (subscriber::count_requests()). A client that has
/// got requests pays one table lookup for each message that it publishes (open_requests), and other
/// clients pay nothing. Only a sample allocates, and a worker takes at most 1024 in a second.
///
/// Invariants:
/// - A subscription has a `responder` exactly while its flag `is_sampled` is set.
/// - Each sample is in the `keys` of one responder, and in the open_requests of that one's client.
/// - Responders and samples together take about a sixteenth of the heap at most.
class response_sampler {
 public:
  /// The context outlives this.
  response_sampler(output_context&, const siphash_key& secret);
  ~response_sampler();

  /// The subscription's countdown has ended at this request, and so many `more` came with it.
  void sample(subscription&, std::string_view reply, std::uint32_t more);
  /// The client has published to a subject that may be the reply subject of a sample.
  void on_published(std::uint64_t client, std::string_view subject, instant now) noexcept;
  /// The subscription ends. Its open samples count for nothing. requires: `is_sampled`.
  void forget(subscription&) noexcept;

  // These three follow each other once a second.
  void end_window() noexcept;
  /// Reviews up to `count` samples that may be overdue. returns: whether none is left.
  [[nodiscard]] bool expire(std::size_t count, instant now) noexcept;
  /// returns: the new row of this place, which may be an unused one, or null if it is unchanged.
  /// lifetime: until the next call. requires: place < places().
  [[nodiscard]] const protocol::plane::response_row* end_window_at(std::size_t place,
                                                                   instant now) noexcept;
  /// It only grows, up to protocol::plane::response_rows.
  [[nodiscard]] std::size_t places() const noexcept { return places_.size(); }

 private:
  struct responder {
    responder(subscription& of, instant now) noexcept : by(of), history(now) {}

    subscription& by;
    response_history history;
    sampling_rate<1U << 15U, 8> rate;  ///< its gaps fit into subscription::requests_to_skip()
    std::vector<std::uint64_t> keys;   ///< of its samples, oldest first
    std::uint64_t window_requests = 0;
    std::uint64_t unsampled = 0;  ///< requests that no sample stands for yet
    std::uint32_t skipped = 0;    ///< the value at which the countdown began
    std::uint32_t overdue = 0;    ///< samples that have counted as unanswered
  };
  struct sampled_request {
    responder* of = nullptr;
    instant delivered{};
    std::uint64_t weight = 0;  ///< the requests that it stands for
    std::uint32_t tag = 0;     ///< for open_requests
    bool is_overdue = false;   ///< it only stays so that a late answer is noticed
  };
  using request_entry = reply_index<sampled_request>::entry;
  struct row_place {
    std::unique_ptr<responder> held;  ///< null: the place is free
    bool has_row = false;
  };

  /// returns: null if the subscription is not measured.
  [[nodiscard]] responder* responder_of(subscription&, instant now);
  /// Tries to free the place of a subscription that is less likely to be a service.
  void make_room_for(const subscription&, instant now) noexcept;
  /// Counts so many more requests, and restarts the countdown.
  void count(responder&, std::uint32_t requests, instant now) noexcept;
  /// returns: whether the subscription may take the reply subject over from this sample.
  [[nodiscard]] static bool replaces(const responder&, const request_entry&) noexcept;
  [[nodiscard]] bool may_add_sample(const responder&) const noexcept;
  void remove(request_entry&) noexcept;
  [[nodiscard]] std::size_t responders_max() const noexcept;

  output_context& flow_;
  subject_hash hash_;
  random choices_;
  reply_index<sampled_request> samples_;
  std::vector<row_place> places_;
  std::vector<std::size_t> free_places_;
  std::unordered_map<const subscription*, std::size_t> place_of_;
  std::size_t next_candidate_ = 0;  ///< for make_room_for()
  std::uint32_t samples_left_;      ///< in this window
  std::uint32_t samples_each_;      ///< that a subscription is to get in a window
  std::uint32_t active_ = 0;        ///< responders with requests in the window that has ended
  protocol::plane::response_row row_{};
};

}  // namespace wirebird::broker
