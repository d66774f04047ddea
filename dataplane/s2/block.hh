#pragma once

#include "dataplane/base/bytes.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

/// Blocks of S2, which is Snappy's format with one more element: a copy that repeats the previous
/// offset. A block is its decoded size, followed by literals and copies.
namespace wirebird::s2 {

enum class level : std::uint8_t { uncompressed, fast, better, best };

/// The two lowest bits of an element. A copy is named after the bytes that follow its tag.
enum element_tag : std::uint8_t { literal_tag, copy1_tag, copy2_tag, copy4_tag };

/// Takes the decoded size from the front of `block`. returns: nothing if it is malformed.
[[nodiscard]] std::optional<std::uint64_t> take_decoded_size(byte_view& block) noexcept;
/// `elements`: any bytes. returns: whether they are valid and fill `out` exactly.
[[nodiscard]] bool decode_elements(byte_view elements, mutable_bytes out) noexcept;

/// Compresses blocks, each on its own. `fast` is Snappy. `better` knows only a few positions of
/// each match, and takes the first match that it finds. `best` knows all positions, and looks
/// ahead.
class block_encoder {
 public:
  static constexpr std::size_t input_bytes_max = 64 * 1024;
  static constexpr std::size_t output_bytes_max = input_bytes_max + input_bytes_max / 4;

  /// requires: a level that compresses, at most input_bytes_max, and output_bytes_max at `out`.
  /// returns: the bytes written.
  [[nodiscard]] std::size_t encode(level, byte_view input, std::uint8_t* out) noexcept;

 private:
  static constexpr unsigned hash_bits_max = 15;
  struct match {
    std::size_t offset = 0;
    std::size_t length = 0;
    std::size_t saving = 0;  ///< bytes, compared with a literal; 0: there is no match
  };

  // These write the elements of `better` and of `best`, and return their end.
  [[nodiscard]] std::uint8_t* encode_greedily(std::uint8_t* out) noexcept;
  [[nodiscard]] std::uint8_t* encode_by_search(std::uint8_t* out) noexcept;
  /// requires: four bytes at `position`, which grows from call to call.
  [[nodiscard]] match find_match(std::size_t position) noexcept;

  byte_view input_;
  std::size_t hashed_ = 0;  ///< the positions below are in the chains
  std::size_t last_offset_ = 0;
  unsigned hash_bits_ = 0;
  // Hash chains, which end with 0. For `best`, both hold positions plus one.
  std::array<std::uint16_t, std::size_t{1} << hash_bits_max> latest_{};  ///< by hash
  std::array<std::uint16_t, input_bytes_max> earlier_{};                 ///< by position
};

}  // namespace wirebird::s2
