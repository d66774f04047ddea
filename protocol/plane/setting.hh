#pragma once

// wirebird passes its settings to wirebird-control as one JSON object in the shared memory. JSON
// lets the two processes be of different versions: a reader ignores keys that it does not know, and
// keeps its default for a key that is absent. No setting holds a secret.

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace wirebird::protocol {
class json_text;
}

namespace wirebird::protocol::plane {

using text_list = std::vector<std::string>;
using std::chrono::nanoseconds;

struct keyed_text {
  std::string key;
  std::string value;

  [[nodiscard]] bool operator==(const keyed_text&) const = default;
};
/// Keys may repeat. In JSON, this is one array in which keys and values alternate.
using keyed_list = std::vector<keyed_text>;

/// The keys and addresses of the settings in one object.
class setting_collector {
 public:
  using address = std::variant<bool*, std::int64_t*, std::uint32_t*, std::uint64_t*, nanoseconds*,
                               std::string*, text_list*, keyed_list*>;

  void add(const char* key, address at, bool has_default);
  /// Reading stops at malformed text.
  void read(std::string_view json) const;
  /// An empty text is left out unless it replaces a default.
  void write(json_text&) const;

 private:
  struct member {
    std::string_view key;
    address at;
    bool has_default;
  };
  std::vector<member> members_;
};

/// The base of each struct of settings, which inherits its constructors. One line gives the type,
/// the key and the default of a member:
///
///     std::string prefix = setting(&prefix, "services_prefix", "$SRV");
class setting_group {
 public:
  setting_group() = default;
  /// The members add themselves to the collector while they are initialised.
  explicit setting_group(setting_collector* members) noexcept : collector_(members) {}
  // The collector is not part of the value.
  setting_group(const setting_group&) noexcept {}
  // NOLINTNEXTLINE(bugprone-unhandled-self-assignment)
  setting_group& operator=(const setting_group&) noexcept { return *this; }
  [[nodiscard]] bool operator==(const setting_group&) const noexcept { return true; }

 protected:
  template <typename Value, typename... Default>
  Value setting(Value* member, const char* key, Default... initial) {
    if (collector_ != nullptr) collector_->add(key, member, sizeof...(Default) > 0);
    return Value{initial...};
  }
  [[nodiscard]] setting_collector* collector() noexcept { return collector_; }

 private:
  setting_collector* collector_ = nullptr;
};

template <typename Settings>
[[nodiscard]] Settings read_settings(std::string_view json) {
  setting_collector members;
  Settings collected(&members);
  members.read(json);
  return Settings(std::move(collected));
}

template <typename Settings>
void write_settings(json_text& out, const Settings& values) {
  setting_collector members;
  Settings collected(&members);
  collected = values;
  members.write(out);
}

}  // namespace wirebird::protocol::plane
