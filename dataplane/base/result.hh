#pragma once

#include <optional>
#include <string>
#include <utility>

namespace wirebird {

/// A value, or the reason why there is none. It is for code off the packet path. Every module
/// except protocol/ may include this header, which needs no library and no exceptions.
///
///     result<int> read_port(std::string_view text) {
///       if (text.empty()) return error_result("the port is missing");
///       return {4222};
///     }
template <typename Value = void>
struct [[nodiscard]] result {
  std::optional<Value> value;
  std::string error{};

  explicit operator bool() const noexcept { return value.has_value(); }
  // NOLINTBEGIN(bugprone-unchecked-optional-access): the caller has checked
  Value& operator*() noexcept { return *value; }
  const Value& operator*() const noexcept { return *value; }
  Value* operator->() noexcept { return &*value; }
  const Value* operator->() const noexcept { return &*value; }
  // NOLINTEND(bugprone-unchecked-optional-access)
};

/// The result of a factory that returns a smart pointer. The pointer is null after an error.
template <typename Pointer>
  requires requires(Pointer pointer) {
    typename Pointer::element_type;
    pointer.get();
  }
struct [[nodiscard]] result<Pointer> {
  Pointer value;
  std::string error{};

  explicit operator bool() const noexcept { return value != nullptr; }
  auto& operator*() const noexcept { return *value; }
  auto* operator->() const noexcept { return value.get(); }
};

/// The result of an action that has no value. `return {};` reports success.
template <>
struct [[nodiscard]] result<void> {
  bool succeeded = true;
  std::string error{};

  explicit operator bool() const noexcept { return succeeded; }
};

/// Converts to a failed result of any type.
class [[nodiscard]] error_result {
 public:
  explicit error_result(std::string reason) noexcept : reason_(std::move(reason)) {}

  template <typename Value>
  operator result<Value>() && noexcept {
    return {{}, std::move(reason_)};
  }

 private:
  std::string reason_;
};

}  // namespace wirebird
