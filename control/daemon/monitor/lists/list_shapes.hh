// Which lists the JSON of each endpoint has, and by which fields they are searched and sorted.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace wirebird::control::lists {

enum class field_kind : std::uint8_t {
  text,      ///< is searched; may also be a number or a list of texts
  flag,      ///< its name is searched if it is true
  number,    ///< like the next three, only for sorting
  time,      ///< in RFC 3339
  duration,  ///< as Go writes it
  position,  ///< of the row in the order of the endpoint
};

struct list_field {
  std::string_view name;
  field_kind kind = field_kind::text;
  std::string_view path{};       ///< a JSON pointer into a row; empty: the member `name`
  std::string_view next_path{};  ///< of a text: a second part, which follows a colon
  std::string_view otherwise{};  ///< of a text: what an absent member stands for
};

/// Key-value buckets and object stores are streams with a prefix in their name.
enum class bucket_rule : std::uint8_t { any, only, none };

struct list_shape {
  std::string_view endpoint;
  std::string_view name;  ///< for the parameter `list`
  std::span<const list_field> fields;
  std::string_view other_key{};  ///< of the array; empty: it equals `name`
  std::string_view within{};     ///< an array whose elements each have such a list; empty: none
  bucket_rule buckets = bucket_rule::any;

  [[nodiscard]] std::string_view key() const noexcept {
    return other_key.empty() ? name : other_key;
  }
};

/// `name`: empty for the first list of the endpoint. throws: bad_query if there is no such list.
[[nodiscard]] const list_shape& shape_of(std::string_view endpoint, std::string_view name);

/// returns: the shapes of all endpoints.
[[nodiscard]] std::span<const list_shape> all_shapes() noexcept;

}  // namespace wirebird::control::lists
