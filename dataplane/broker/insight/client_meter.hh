#pragma once

#include "dataplane/broker/insight/loss_watch.hh"
#include "dataplane/broker/types/summaries.hh"
#include "protocol/plane/memory_layout.hh"

#include <algorithm>
#include <cstdint>

namespace wirebird::broker {

/// What one client has done since the last window ended. Part of its session.
class client_meter {
 public:
  /// A sample of its messages has the subject with this key. A subject that has most of them wins
  /// (Boyer and Moore's majority vote, with weights).
  void vote(std::uint64_t key, std::uint64_t messages) noexcept {
    if (key == subject_key_) {
      lead(lead_ + messages);
    } else if (messages <= lead_) {
      is_contested_ = true;
      lead(lead_ - messages);
    } else {
      is_contested_ = is_contested_ || lead_ > 0;
      subject_key_ = key;
      lead(messages - lead_);
    }
  }
  /// returns: 0 after a window in which no subject had a clear majority.
  [[nodiscard]] std::uint64_t subject_key() const noexcept { return subject_key_; }
  [[nodiscard]] loss_mark& losses() noexcept { return losses_; }

  /// returns: the traffic since the last call. `total`: since the start of the client.
  [[nodiscard]] protocol::plane::traffic_record end_window(const session_traffic& total) noexcept {
    const auto in_msgs = static_cast<std::uint32_t>(total.in_msgs);
    const auto out_msgs = static_cast<std::uint32_t>(total.out_msgs);
    const protocol::plane::traffic_record added{in_msgs - in_msgs_, total.in_bytes - in_bytes_,
                                                out_msgs - out_msgs_, total.out_bytes - out_bytes_};
    in_msgs_ = in_msgs;
    out_msgs_ = out_msgs;
    in_bytes_ = total.in_bytes;
    out_bytes_ = total.out_bytes;
    // The vote always has a winner. One with five eighths of the messages leads by a quarter.
    if (is_contested_ && lead_ < added.in_msgs / 4) subject_key_ = 0;
    is_contested_ = false;
    lead_ = 0;
    return added;
  }

 private:
  void lead(std::uint64_t messages) noexcept {
    constexpr std::uint32_t lead_max = UINT32_MAX / 2;
    lead_ = std::min<std::uint64_t>(messages, lead_max) & lead_max;
  }

  std::uint64_t in_bytes_ = 0;
  std::uint64_t out_bytes_ = 0;
  std::uint64_t subject_key_ = 0;
  std::uint32_t in_msgs_ = 0;  ///< modulo 2^32, which no window reaches
  std::uint32_t out_msgs_ = 0;
  std::uint32_t lead_ : 31 = 0;
  bool is_contested_ : 1 = false;  ///< the samples of this window have several subjects
  loss_mark losses_;
};

}  // namespace wirebird::broker
