#pragma once

// wirebird passes its settings to wirebird-control as one JSON object in the shared memory. JSON
// lets the two processes be of different versions: a reader ignores keys that it does not know, and
// keeps its default for a key that is absent. No setting holds a secret.

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

namespace wirebird::protocol {
class json_text;
}

namespace wirebird::protocol::plane {

using text_list = std::vector<std::string>;
using std::chrono::nanoseconds;

/// Collects the keys and addresses of the settings that this thread constructs during its lifetime.
class setting_collector {
 public:
  using address = std::variant<bool*, std::int64_t*, std::uint32_t*, std::uint64_t*, nanoseconds*,
                               std::string*, text_list*>;

  /// requires: the thread has no other collector.
  setting_collector() noexcept;
  ~setting_collector();
  setting_collector(const setting_collector&) = delete;
  setting_collector& operator=(const setting_collector&) = delete;

  /// Does nothing if the thread has no collector.
  static void add(const char* key, address at, bool has_default);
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

/// The initialiser of a member that is a setting, so that one line has its type, key and default:
///
///     bool no_tls = setting(&no_tls, "websocket_no_tls");
template <typename Value, typename... Default>
Value setting(Value* member, const char* key, Default... initial) {
  setting_collector::add(key, member, sizeof...(Default) > 0);
  return Value{initial...};
}

template <typename Settings>
[[nodiscard]] Settings read_settings(std::string_view json) {
  setting_collector members;
  Settings made;
  members.read(json);
  return made;
}

template <typename Settings>
void write_settings(json_text& out, const Settings& values) {
  setting_collector members;
  Settings collected;
  collected = values;
  members.write(out);
}

}  // namespace wirebird::protocol::plane
