#pragma once

#include "dataplane/accounts/account_table.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// Describes all accounts for wirebird-control, in the form of the section account_directory
/// (protocol/plane/memory_layout.hh). If the text would exceed `bytes_max`, the last accounts lack
/// their exports, imports and mappings. Main thread.
[[nodiscard]] std::string directory_text(const accounts::account_table&, std::size_t bytes_max);

/// The lines of the section account_details, as far as they fit. Accounts from tokens may be many,
/// so their rules and tokens are described only on request. `keys`: as in protocol::plane::refresh.
[[nodiscard]] std::string account_details_text(const accounts::account_table&,
                                               std::string_view keys, std::size_t bytes_max);

/// The text of directory_text(), but after an update of the table only the changed accounts are
/// described again.
class directory_cache {
 public:
  explicit directory_cache(std::size_t bytes_max) noexcept : bytes_max_(bytes_max) {}

  /// returns: the text, which is valid until the next call.
  [[nodiscard]] const std::string& describe(const accounts::account_table&);

 private:
  std::size_t bytes_max_;
  std::string text_;
  std::optional<std::uint64_t> number_;  ///< of the table that `text_` describes in full
};

}  // namespace wirebird::agent
