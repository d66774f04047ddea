#pragma once

#include <expected>
#include <string>

namespace wirebird {

/// A value, or the reason why there is none. It is for code off the packet path. Every module
/// except protocol/ may include this header, which needs no library and no exceptions.
///
///     result<int> read_port(std::string_view text) {
///       if (text.empty()) return std::unexpected("the port is missing");
///       return 4222;
///     }
///
/// A default-constructed result is a success, so `return {};` reports one. Only a failure has an
/// `error()`; use `error_or("")` where the result may be either. A result that holds a smart
/// pointer never holds a null one.
template <typename Value = void>
using result = std::expected<Value, std::string>;

}  // namespace wirebird
