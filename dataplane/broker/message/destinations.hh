#pragma once

#include "dataplane/broker/options.hh"
#include "dataplane/broker/subjects/link_peer.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace wirebird::broker {

/// Whether a copy is a step of a search (search_trail.hh), and what it notes about this server.
enum class search_step : std::uint8_t { none, asked, finished };

/// A receiver of a message other than a client of this worker.
struct destination {
  std::uint64_t peer = 0;    ///< the number of a link_peer of any worker, or clients_of_worker()
  std::string_view group{};  ///< one member of this queue group; empty: all plain subscriptions
  /// How often a server has passed the message on, because its member had gone or refused it. The
  /// peer may then have the message already, so this copy is not for its plain subscriptions.
  std::uint8_t passes = 0;
  bool is_refused = false;  ///< the copy gets one more of the refusal_marks
  search_step step = search_step::none;

  [[nodiscard]] unsigned worker() const noexcept { return worker_of_peer(peer); }
  [[nodiscard]] bool is_link() const noexcept { return peer != clients_of_worker(worker()); }
};

/// returns: the highest `passes` for a group. The line repeats the name for each pass, and a peer
/// would close the link for too long a line.
[[nodiscard]] inline std::uint8_t passes_max_of(std::string_view group) noexcept {
  constexpr std::size_t passes_max = 15;
  return static_cast<std::uint8_t>(
      std::min(passes_max, control_line_bytes_max / 4 / (group.size() + 1)));
}

/// Where one message has yet to go. The lists keep their memory for the next message.
struct destinations {
  std::uint64_t workers = 0;  ///< others whose clients have plain subscriptions, a bit each
  std::size_t width = 0;      ///< of `workers`: see match_result::remote_width()
  std::vector<destination> own_links;
  std::vector<destination> elsewhere;  ///< the links and queue members of other workers
  std::size_t link_names_bytes = 0;    ///< of the groups that were chosen at links

  [[nodiscard]] bool empty() const noexcept {
    return workers == 0 && own_links.empty() && elsewhere.empty();
  }
  void clear() noexcept {
    workers = 0;
    own_links.clear();
    elsewhere.clear();
    link_names_bytes = 0;
  }
};

[[gnu::noinline]] inline void sort_by_peer(std::span<destination> list) {
  const auto key = [](const destination& one) { return std::pair(one.peer, one.group); };
  if (!std::ranges::is_sorted(list, {}, &destination::peer)) std::ranges::sort(list, {}, key);
}

/// Puts the destinations of each worker, and those of each peer, side by side.
inline void group_by_peer(std::span<destination> list) {
  if (list.size() > 2) sort_by_peer(list);
}

}  // namespace wirebird::broker
