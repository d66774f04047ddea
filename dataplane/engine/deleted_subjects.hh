#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::engine {

/// The subjects of one account's streams that were deleted while the account's link had a backlog.
/// That backlog may hold messages for the deleted streams, which the next stream with such a
/// subject must not store. The engine names these subjects only by withdrawing its interest, so a
/// withdrawal counts while a deletion is in progress.
///
/// Invariants: at most subjects_max subjects are known, and their positions do not decrease.
class deleted_subjects {
  struct call_end {
    void operator()(std::size_t* calls) const noexcept { --*calls; }
  };

 public:
  /// Further subjects count as `>`, so every stream then waits for their backlog.
  static constexpr std::size_t subjects_max = 1024;
  /// Bounds the time of position_before(). A stream that needs more waits for all known subjects.
  static constexpr std::size_t comparisons_max = 16 * subjects_max;

  /// A deletion is in progress while this exists. It must not outlive its owner.
  using open_call = std::unique_ptr<std::size_t, call_end>;

  deleted_subjects() = default;
  ~deleted_subjects();
  deleted_subjects(const deleted_subjects&) = delete;
  deleted_subjects& operator=(const deleted_subjects&) = delete;

  [[nodiscard]] open_call begin_deletion() noexcept;
  /// The engine has withdrawn its interest in the subject while the backlog ended at this position.
  void on_withdrawn(std::string_view subject, std::uint64_t position);
  /// The engine has read the backlog up to this position.
  void on_confirmed(std::uint64_t position);
  /// Forgets the subjects, but not the deletions in progress.
  void clear() noexcept { entries_ = std::vector<entry>(); }

  [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }
  /// `config`: the body of a request that creates or updates a stream. returns: the position in the
  /// backlog that this request has to follow, or 0 if the stream takes no deleted subject.
  [[nodiscard]] std::uint64_t position_before(std::string_view config) const;

 private:
  struct entry {
    std::string subject;
    std::uint64_t position = 0;
  };

  std::vector<entry> entries_;
  std::size_t deletions_ = 0;
};

}  // namespace wirebird::engine
