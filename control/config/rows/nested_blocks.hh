#pragma once

#include <span>
#include <string_view>

namespace wirebird::config {

/// A field of a block that is the value of one option, for the option list.
struct nested_field {
  std::string_view names;  ///< lower case, separated by blanks
  std::string_view type;
  std::string_view usual;  ///< the default; empty: none
  std::string_view help;
};

/// A block whose fields have a reader of their own instead of one row each. A reload treats all
/// fields as it treats the option that holds the block.
struct nested_block {
  std::string_view title;
  std::string_view place;    ///< a sentence in Markdown that says where the block stands
  std::string_view example;  ///< a file with the block, in which `@` stands for its fields
  std::span<const nested_field> fields;
};

[[nodiscard]] std::span<const nested_block> nested_blocks() noexcept;

}  // namespace wirebird::config
