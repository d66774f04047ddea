#pragma once

#include "control/server/log/log.hh"
#include "control/server/workers/order_outcome.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/time.hh"
#include "dataplane/worker/capture.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace wirebird::agent {

/// The operator's filter, checked.
struct capture_order {
  worker::capture_filter filter;
  std::uint64_t frames_max = 10'000;
  duration time_max = std::chrono::seconds(10);

  static constexpr std::uint64_t frames_most = 10'000'000;
  static constexpr duration time_most = std::chrono::hours(1);
};

/// Writes frames of running workers to a pcapng file, one capture at a time. It makes files in one
/// folder only, under its own names, and never overwrites a file. Main thread. A slow disk can make
/// it wait; a full ring then loses frames of the capture.
class capture_run {
 public:
  capture_run(log& sink, std::string folder) : log_(sink), folder_(std::move(folder)) {}
  ~capture_run();
  capture_run(const capture_run&) = delete;
  capture_run& operator=(const capture_run&) = delete;

  /// The queues whose frames can be captured. Call it at start; destroy this object after the
  /// workers that own the queues.
  void look_into(std::vector<worker::capture_queue*> queues) { queues_ = std::move(queues); }
  /// The folder for the next captures; empty: captures are refused.
  void write_to(std::string folder) { folder_ = std::move(folder); }
  /// returns: the path of the new file, or why there is none.
  [[nodiscard]] order_outcome begin(const capture_order&, instant now);
  /// Writes the frames that have arrived, and ends the capture when it is complete.
  void tick(instant now);
  [[nodiscard]] instant next_tick() const noexcept;

 private:
  [[nodiscard]] std::string open_file();
  void write(const std::string& bytes);
  void drain(worker::capture& from);
  void end(instant now);
  void clear_done();

  static constexpr duration tick_every = std::chrono::milliseconds(20);

  log& log_;
  std::string folder_;
  std::vector<worker::capture_queue*> queues_;
  std::vector<std::unique_ptr<worker::capture>> running_;  ///< one per queue; empty: none
  std::vector<std::unique_ptr<worker::capture>> ending_;   ///< workers may still hold these
  std::string path_;
  owned_descriptor file_;
  unsigned files_ = 0;  ///< names tried for this capture
  std::uint64_t frames_left_ = 0;
  std::uint64_t written_ = 0;
  instant until_{};
  instant next_ = never;
  std::int64_t wall_offset_ns_ = 0;  ///< difference from the monotonic clock to 1970
};

}  // namespace wirebird::agent
