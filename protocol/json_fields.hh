#pragma once

#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"

#include <concepts>
#include <cstdint>
#include <functional>
#include <list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::protocol {

// A struct that is written as a JSON object and read from one names its members once, in wire
// order, in `static void fields(auto& self, auto& of)`; `of` is one of these two classes.

template <typename Value, typename Of>
concept has_fields =
    requires(Value& value, Of& of) { std::remove_cvref_t<Value>::fields(value, of); };

/// Writes the members.
class json_fields_writer {
 public:
  template <typename Object>
  explicit json_fields_writer(const Object& self) {
    Object::fields(self, *this);
  }

  void add(std::string_view key, const auto& value) {
    using type = std::remove_cvref_t<decltype(value)>;
    if constexpr (std::same_as<type, bool> || !std::integral<type>)
      out_.add(key, value);
    else if constexpr (std::signed_integral<type>)
      out_.add(key, std::int64_t{value});
    else
      out_.add(key, std::uint64_t{value});
  }
  /// A member that is left out when it is empty, false or 0.
  void add_if_set(std::string_view key, const auto& value) {
    if constexpr (has_fields<decltype(value), json_fields_writer>) {
      if (!value.empty()) out_.add(key, std::move(json_fields_writer(value).out_));
    } else if constexpr (requires { value.empty(); }) {
      if (!value.empty()) out_.add(key, value);
    } else if (value != std::remove_cvref_t<decltype(value)>{}) {
      add(key, value);
    }
  }
  /// A member that we understand and never send.
  void read_only(std::string_view, const auto&) {}
  /// A member that we send if it is set, and never read.
  void write_only(std::string_view key, bool value) { add_if_set(key, value); }

  [[nodiscard]] std::string finish() && { return std::move(out_).finish(); }

 private:
  json_object_writer out_;
};

/// Notes where each member goes, for read_json_object().
class json_fields_reader {
 public:
  template <typename Object>
  explicit json_fields_reader(Object& self) {
    Object::fields(self, *this);
  }
  json_fields_reader(const json_fields_reader&) = delete;
  json_fields_reader& operator=(const json_fields_reader&) = delete;

  template <typename Value>
  void add(std::string_view key, Value& value) {
    if constexpr (has_fields<Value, json_fields_reader>) {
      inner_.emplace_back(value);
      narrow_.insert(narrow_.end(), inner_.back().narrow_.begin(), inner_.back().narrow_.end());
      objects_.push_back({inner_.back().members_});
      members_.push_back({key, &objects_.back()});
    } else if constexpr (requires { json_member{key, &value}; }) {
      members_.push_back({key, &value});
    } else {
      std::int64_t& read = numbers_.emplace_back(value);
      members_.push_back({key, &read});
      narrow_.emplace_back([&read, &value] {
        if (!std::in_range<Value>(read)) return false;
        value = static_cast<Value>(read);
        return true;
      });
    }
  }
  void add_if_set(std::string_view key, auto& value) { add(key, value); }
  void read_only(std::string_view key, auto& value) { add(key, value); }
  void write_only(std::string_view, bool) {}

  /// returns: as read_json_object().
  [[nodiscard]] bool read(std::string_view json) const {
    if (!read_json_object(json, members_)) return false;
    for (const auto& number : narrow_)
      if (!number()) return false;
    return true;
  }

 private:
  std::vector<json_member> members_;
  std::list<std::int64_t> numbers_;  ///< before they fit into a smaller type
  std::vector<std::function<bool()>> narrow_;
  std::list<json_fields_reader> inner_;
  std::list<json_members> objects_;
};

}  // namespace wirebird::protocol
