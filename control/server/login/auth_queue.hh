#pragma once

#include "dataplane/base/spsc_ring.hh"
#include "dataplane/broker/types/auth_client.hh"
#include "dataplane/worker/limits.hh"

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>

namespace wirebird::agent {

/// Two FIFO queues between one worker and the login helper: questions and answers. The worker never
/// waits.
class auth_queue final : public broker::auth_client {
 public:
  /// Questions that may be parked, besides the `logins_queued_max` others.
  static constexpr std::size_t parked_max = 7 * worker::logins_queued_max;

  /// `ring`: called on the worker's thread after each question. `wake`: called on a thread of the
  /// helper after each answer; it wakes the worker.
  auth_queue(std::function<void()> ring, std::function<void()> wake);
  ~auth_queue();
  auth_queue(const auth_queue&) = delete;
  auth_queue& operator=(const auth_queue&) = delete;

  // The worker's side.
  [[nodiscard]] bool ask(auth::login_question&) noexcept override;
  [[nodiscard]] std::optional<auth::login_answer> next_answer() noexcept override;

  // The helper's side.
  /// One thread. returns: null when no question waits.
  [[nodiscard]] std::unique_ptr<auth::login_question> next_question() noexcept;
  /// Any thread. requires: one answer for each question.
  void answer(auth::login_answer);
  /// A question waits for another program, so the worker may ask one more. One thread at a time.
  /// returns: false if too many do.
  [[nodiscard]] bool park();
  /// Call it before the answer to a parked question.
  void unpark() noexcept { --parked_; }

 private:
  std::function<void()> ring_;
  std::function<void()> wake_;
  std::size_t open_ = 0;  ///< questions without an answer; the worker's
  std::atomic<std::size_t> parked_{0};
  spsc_ring<auth::login_question*, worker::logins_queued_max> questions_;
  spsc_ring<auth::login_answer*, worker::logins_queued_max + parked_max> answers_;
  std::mutex answering_;
};

}  // namespace wirebird::agent
