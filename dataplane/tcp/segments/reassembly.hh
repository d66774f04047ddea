#pragma once

#include "dataplane/base/arena.hh"
#include "dataplane/tcp/segments/segment.hh"
#include "dataplane/tcp/segments/seq.hh"
#include "dataplane/tcp/sliding_array.hh"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace wirebird::tcp {

/// Payload that came before its turn: pieces in order of sequence number that neither overlap nor
/// grow beyond limits::pieces_max in number and a given footprint in memory. What does not fit is
/// refused; the peer sends it again. Small pieces are copied together into arena blocks, so that
/// one byte never pins a frame. Empty almost always; then it owns no memory worth mention. A
/// segment costs a binary search and the gaps that it fills (CVE-2018-5390).
class reassembly {
 public:
  explicit reassembly(arena& memory) noexcept : memory_(memory) {}

  /// Keeps what is not there yet of `bytes`, which start at `seq`. Where two segments disagree the
  /// first one stands. `copy`: keep no frame. `footprint_max`: bytes of memory for all pieces.
  /// returns: false when part of it was refused.
  [[nodiscard]] bool insert(sequence seq, slice bytes, bool copy, std::size_t footprint_max);
  /// returns: what continues the stream at `nxt`, or an empty slice. Pieces in front of `nxt` are
  /// dropped.
  [[nodiscard]] slice pull(sequence nxt) noexcept;
  /// As many as fit of the runs of bytes held, the one with the latest arrival first (RFC 2018 4).
  /// The others take turns, so a few ACKs tell of all. returns: how many. requires: room for one.
  [[nodiscard]] std::uint8_t sack_blocks(std::span<sack_block> out) noexcept;
  /// What the last insert() was given although it was there already; empty when begin == end.
  [[nodiscard]] const sack_block& repeated() const noexcept { return repeated_; }
  void clear() noexcept;

  [[nodiscard]] bool empty() const noexcept { return runs_.empty(); }
  [[nodiscard]] std::size_t footprint() const noexcept { return footprint_; }

 private:
  /// A place in `pieces_`.
  using piece_id = std::uint16_t;
  struct piece {
    slice bytes;
    piece_id next = 0;    ///< in its run, or among the unused places
    bool copied = false;  ///< lies in a block of ours, which may have room behind it
  };
  /// Bytes without a gap: a list of pieces.
  struct run {
    sequence begin;
    sequence end;
    piece_id first = 0;
    piece_id last = 0;
  };

  /// returns: the first run that ends behind `at`, or the number of runs.
  [[nodiscard]] std::size_t find(sequence at) const noexcept;
  /// Keeps bytes that lie in the gap in front of run `index`.
  [[nodiscard]] bool place(std::size_t index, sequence seq, slice bytes, bool copy,
                           std::size_t footprint_max);
  /// Makes one run of `index` and the one in front if no gap is left between them.
  void join(std::size_t index) noexcept;
  [[nodiscard]] piece_id store(slice bytes, bool is_copy);
  [[nodiscard]] slice release(piece_id) noexcept;
  /// returns: bytes of a block for a piece of `size` bytes and those that follow it. Blocks double
  /// along a run, so a few bytes never pin a large one. `before`: in its run, or null.
  [[nodiscard]] static std::uint32_t room_for(const piece* before, std::uint32_t size) noexcept;
  [[nodiscard]] static bool extend(piece& last, byte_view bytes) noexcept;
  /// `room`: bytes of the block, at least as many as are copied.
  [[nodiscard]] slice copied(byte_view bytes, std::uint32_t room) noexcept;

  arena& memory_;
  sliding_array<run> runs_;  ///< in order of sequence number
  std::vector<piece> pieces_;
  piece_id used_ = 0;    ///< places of `pieces_`
  piece_id unused_ = 0;  ///< the first of the others, if there are some
  std::size_t footprint_ = 0;
  sack_block repeated_{};
  sequence latest_;    ///< start of the piece that came last
  sequence reported_;  ///< start of the run that the last SACK block was about
};

}  // namespace wirebird::tcp
