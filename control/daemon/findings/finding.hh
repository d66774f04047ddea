#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/findings/kinds.hh"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/fwd.hpp>

namespace wirebird::control::findings {

/// A single event, such as a drop, is an active finding for this long.
inline constexpr std::int64_t recent_ns = 60'000'000'000;

/// A piece of a finding's sentence.
struct part {
  std::string text;
  std::string of{};  ///< what it names, so that the dashboard can link to that; may be empty
};

/// `of` in a part that stands for the finding's node, whatever that is called when it is shown.
inline constexpr const char* node_part = "node";
/// `of` in a part with figures of other nodes. A viewer needs access to all nodes for it.
inline constexpr const char* tier_part = "tier";

struct node_name {
  std::string id{};
  std::string label{};
};

struct finding {
  std::string id{};  ///< equal for the same fault at any time and on any node
  std::string kind{};
  bool is_critical = false;
  bool is_active = true;
  std::int64_t since_ns = 0;  ///< since 1970, like the next; 0 in a rule that does not know it
  std::int64_t last_seen_ns = 0;
  std::vector<part> parts{};
  std::string advice{};
  node_name node{};
  std::map<std::string, std::string> texts{};  ///< the other members of `subject`, like the next
  std::map<std::string, std::uint64_t> numbers{};

  /// Adds a member to `subject`, unless the text is empty.
  finding& about(const std::string& key, std::string_view text);
  finding& about(const std::string& key, std::uint64_t number);
  finding& since(std::int64_t wall_ns);
  finding& operator<<(std::string_view text);
  finding& operator<<(part);
};

/// The place of the finding's node in its sentence.
[[nodiscard]] inline part its_node() {
  return {"", node_part};
}

/// The numbers of active findings that are not listed, by kind and node id.
using omissions = std::map<std::pair<std::string, std::string>, std::uint64_t>;

/// What the rules see at one moment, with the most important of each kind first.
struct observations {
  /// `key`: tells the findings of one kind on one node apart.
  finding& add(known_kind, const node_name&, std::string_view key = {});
  /// For something that several nodes report, such as a stream.
  finding& add_shared(known_kind, const node_name& reporter, std::string_view key);

  std::deque<finding> list;
  omissions omitted;
};

/// Adds an element of the array `findings` in /findingz.
void add_finding(json_text& out, const finding&, std::int64_t now_ns);
/// The reverse, for a peer's text. returns: nothing if it has no id, kind or times.
[[nodiscard]] std::optional<finding> read_finding(const boost::json::value&);

// For the rules.
/// returns: the nanoseconds since 1970 of a time as go_time() writes it; 0 for another text.
[[nodiscard]] std::int64_t read_time(std::string_view);
/// returns: a number that may have a fraction; 0 if it is missing or negative.
[[nodiscard]] double real_at(const boost::json::value& root, std::string_view path);
/// returns: the number with commas between its thousands.
[[nodiscard]] std::string grouped(std::uint64_t number);
/// returns: `1 frame`, `2 frames`.
[[nodiscard]] std::string plural(std::uint64_t number, std::string_view noun);
/// returns: `45 s`, `3 min`, `2 h`.
[[nodiscard]] std::string span_text(std::uint64_t seconds);
/// returns: `12 %`.
[[nodiscard]] std::string percent_text(double percent);
/// Adds the client in `row` to the finding's subject. returns: its name, or else its id.
[[nodiscard]] part name_client(finding&, const boost::json::value& row,
                               std::string_view name_path = "/name");

}  // namespace wirebird::control::findings
