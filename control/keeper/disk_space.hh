#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/time.hh"

#include <cstdint>
#include <optional>
#include <vector>

namespace wirebird::agent {

/// Decides when the store's disk counts as full, and keeps room for a purge.
///
/// Publishes are refused once less than a *reserve* is free, which is 16 MiB, or a twentieth of a
/// small disk. The messages that the engine has queued by then, or another program, can still take
/// the rest. But a purge writes new files before it removes the old ones. So a second reserve, the
/// *ballast*, is allocated in unnamed files. Its first part is freed when the disk has filled up,
/// and lets streams without a failed write be purged. The last part is freed only while no engine
/// runs, because queued messages would take it too.
///
/// Invariant: the ballast is freed only while the disk counts as full, and it counts as full until
/// there is room for the ballast again. One thread at a time, which may block on the file system.
class disk_space {
 public:
  struct finding {
    bool is_full = false;
    bool can_make_room = false;  ///< it is full, but free_ballast() would let an engine start
    duration next_look{};        ///< soon enough for the fastest writer
  };

  /// `directory`: a descriptor of the store. `has_lacked_space`: a write of the engine has failed.
  [[nodiscard]] finding look(int directory, bool has_lacked_space);
  /// Does nothing unless the disk is full. requires: no engine runs.
  void free_ballast() noexcept;

 private:
  /// returns: false if the disk is too full. A file system without unnamed files gets no ballast.
  [[nodiscard]] bool take_ballast(int directory, std::uint64_t reserve);

  std::vector<owned_descriptor> first_part_;
  std::vector<owned_descriptor> last_part_;
  std::optional<std::uint64_t> free_bytes_;  ///< at the last look, if the disk was full then
};

}  // namespace wirebird::agent
