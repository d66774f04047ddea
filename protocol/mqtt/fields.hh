#pragma once

#include <cstdint>
#include <string>
#include <string_view>

/// The data types that packets and properties consist of.
namespace wirebird::protocol::mqtt {

/// Reads the fields of a body. Beyond its end, fields are empty and is_cut() is true.
class field_reader {
 public:
  explicit field_reader(std::string_view body) noexcept : rest_(body) {}

  std::uint8_t byte() noexcept {
    const std::string_view one = take(1);
    return one.empty() ? std::uint8_t{0} : static_cast<std::uint8_t>(one.front());
  }
  std::uint16_t number() noexcept {
    const unsigned high = byte();
    return static_cast<std::uint16_t>(high << 8U | byte());
  }
  std::uint32_t long_number() noexcept {
    const std::uint32_t high = number();
    return high << 16U | number();
  }
  std::uint32_t variable_number() noexcept {
    std::uint32_t value = 0;
    for (unsigned shift = 0; shift < 28; shift += 7) {
      const std::uint8_t digit = byte();
      value |= (digit & 0x7fU) << shift;
      if (digit < 0x80) return value;
    }
    is_cut_ = true;
    return 0;
  }
  std::string_view property_section() noexcept { return take(variable_number()); }
  std::string_view text() noexcept { return take(number()); }
  [[nodiscard]] std::string_view rest() const noexcept { return rest_; }
  [[nodiscard]] bool is_cut() const noexcept { return is_cut_; }

 private:
  std::string_view take(std::size_t size) noexcept {
    if (size > rest_.size()) is_cut_ = true;
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return is_cut_ ? std::string_view() : taken;
  }

  std::string_view rest_;
  bool is_cut_ = false;
};

inline void append_uint16(std::string& out, std::size_t number) {
  out.push_back(static_cast<char>(number >> 8U));
  out.push_back(static_cast<char>(number));
}

inline void append_uint32(std::string& out, std::uint32_t number) {
  append_uint16(out, number >> 16U);
  append_uint16(out, number);
}

inline void append_variable_number(std::string& out, std::size_t number) {
  for (; number >= 0x80; number >>= 7U) out.push_back(static_cast<char>(number | 0x80U));
  out.push_back(static_cast<char>(number));
}

inline void append_field(std::string& out, std::string_view text) {
  append_uint16(out, text.size());
  out.append(text);
}

}  // namespace wirebird::protocol::mqtt
