#pragma once

#include "protocol/credentials/nkey.hh"
#include "protocol/credentials/token.hh"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

/// Typed access to the JSON of a token.
namespace wirebird::jwt {

/// Throws invalid_token with this text unless the condition holds.
void require(bool condition, const char* error);
/// The same, with a value of the token behind the text.
void require(bool condition, const char* error, std::string_view value);

/// One JSON value, read as nats-server reads it: keys have any letter case, and an absent or null
/// value is empty, 0 or false. A value of another type throws invalid_token.
class field {
 public:
  /// lifetime: both outlive this object. `name` is for errors.
  field(const boost::json::value* value, std::string_view name) noexcept;

  [[nodiscard]] bool is_set() const noexcept { return value_ != nullptr; }
  [[nodiscard]] bool is_text() const noexcept { return is_set() && value_->is_string(); }
  [[nodiscard]] std::string_view name() const noexcept { return name_; }

  [[nodiscard]] field operator[](std::string_view key) const;
  [[nodiscard]] std::vector<field> elements() const;
  [[nodiscard]] std::vector<field> members() const;
  [[nodiscard]] std::string text() const;
  [[nodiscard]] std::vector<std::string> texts() const;
  [[nodiscard]] std::int64_t number(std::int64_t if_absent = 0) const;
  [[nodiscard]] bool flag() const;
  /// An nkey of this role, or an empty text.
  [[nodiscard]] std::string optional_key(auth::key_role) const;
  [[nodiscard]] std::string key(auth::key_role) const;
  /// A subject as the JWT libraries accept it: `>` may stand before its end.
  [[nodiscard]] std::string subject() const;

 private:
  void expect(bool condition, const char* what) const;

  const boost::json::value* value_;
  std::string_view name_;
};

/// Not empty, without empty tokens, blanks and control characters. Wildcards may stand anywhere.
[[nodiscard]] bool has_subject_form(std::string_view) noexcept;
[[nodiscard]] bool equals_ignoring_case(std::string_view, std::string_view) noexcept;

/// A token whose form and signature are checked.
class signed_token {
 public:
  /// `type`: the type that it must have; empty: any. Fills `common`.
  signed_token(std::string_view token, std::string_view type, claims& common);

  [[nodiscard]] field top() const noexcept { return {&json_, "the claims"}; }
  [[nodiscard]] field nats() const { return top()["nats"]; }
  /// The object with `type`, `tags` and `issuer_account`, which version 2 moved into `nats`.
  [[nodiscard]] field typed() const { return is_old_ ? top() : nats(); }

 private:
  boost::json::value json_;
  bool is_old_ = false;
};

}  // namespace wirebird::jwt
