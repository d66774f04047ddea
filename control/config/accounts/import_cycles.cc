#include "control/config/accounts/import_cycles.hh"

#include "protocol/mapping/subject_transform.hh"
#include "protocol/subject.hh"

#include <map>
#include <set>
#include <string>
#include <utility>

namespace wirebird::config {

namespace {

/// nats-server's limit.
constexpr std::size_t import_depth_max = 1024;
/// Steps of the search beyond a few for each import; about a second.
constexpr std::size_t cycle_search_steps_max = 2'000'000;
constexpr std::size_t cycle_search_steps_per_import = 16;

/// The tokens in front of the first wildcard, each with a dot behind it.
std::string literal_front(std::string_view pattern) {
  std::string front;
  for (const std::string_view token : protocol::tokens(pattern)) {
    if (token == "*" || token == ">") break;
    front.append(token).push_back('.');
  }
  return front;
}

/// A depth-first search over pairs of an account and the subjects that can arrive there.
class cycle_search {
 public:
  explicit cycle_search(std::span<const import_edge> edges)
      : edges_(edges),
        is_on_path_(edges.size()),
        steps_left_(cycle_search_steps_max + cycle_search_steps_per_import * edges.size()) {
    for (std::size_t i = 0; i < edges.size(); ++i)
      by_front_.emplace(place(edges[i].importer, literal_front(edges[i].rule->local())), i);
  }

  /// Follows the import `edge` with `subjects`, which are named as in its exporter.
  // NOLINTNEXTLINE(misc-no-recursion): bounded by import_depth_max
  std::optional<import_cycle> follow(std::size_t edge, std::string subjects, std::size_t depth) {
    if (is_on_path_[edge]) return import_cycle{edge, "import forms a cycle"};
    const import_cycle exhausted{edge, "search cycle depth exhausted"};
    if (depth >= import_depth_max) return exhausted;
    place arrival(edges_[edge].rule->account, std::move(subjects));
    if (without_cycle_.contains(arrival)) return std::nullopt;
    is_on_path_[edge] = true;
    for (const std::size_t next : candidates(arrival)) {
      if (steps_left_-- == 0) return exhausted;
      const accounts::import_rule& rule = *edges_[next].rule;
      const std::string local = protocol::intersection(arrival.second, rule.local());
      if (local.empty() || next == edge) continue;
      if (auto found = follow(next, rule.to_exporter.apply(local), depth + 1)) return found;
    }
    is_on_path_[edge] = false;
    without_cycle_.insert(std::move(arrival));
    return std::nullopt;
  }

 private:
  using place = std::pair<std::string_view, std::string>;

  /// The account's imports whose literal front does not contradict that of the subjects. Without
  /// this index, a hub that imports from thousands of accounts would make the search quadratic.
  [[nodiscard]] std::vector<std::size_t> candidates(const place& arrival) const {
    std::vector<std::size_t> found;
    const std::string front = literal_front(arrival.second);
    for (std::size_t size = 0; size < front.size(); size = front.find('.', size) + 1) {
      const auto [first, end] = by_front_.equal_range({arrival.first, front.substr(0, size)});
      for (auto each = first; each != end; ++each) found.push_back(each->second);
    }
    for (auto each = by_front_.lower_bound({arrival.first, front});
         each != by_front_.end() && each->first.first == arrival.first &&
         each->first.second.starts_with(front);
         ++each)
      found.push_back(each->second);
    return found;
  }

  std::span<const import_edge> edges_;
  std::multimap<place, std::size_t> by_front_;
  std::set<place> without_cycle_;
  std::vector<bool> is_on_path_;
  std::size_t steps_left_;
};

}  // namespace

std::optional<import_cycle> find_import_cycle(std::span<const import_edge> edges) {
  cycle_search search(edges);
  for (std::size_t i = 0; i < edges.size(); ++i)
    if (auto found = search.follow(i, edges[i].rule->subject, 0)) return found;
  return std::nullopt;
}

}  // namespace wirebird::config
