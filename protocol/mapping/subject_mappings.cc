#include "protocol/mapping/subject_mappings.hh"

#include "protocol/subject.hh"

#include <algorithm>
#include <map>
#include <utility>

namespace wirebird::protocol {

std::string subject_mapping::add(std::string_view destination, std::uint8_t weight,
                                 std::string_view cluster) {
  unsigned total = weight;
  for (const mapping_destination& other : destinations_) {
    if (other.transform.destination() == destination)
      return "duplicate entry for \"" + std::string(destination) + "\"";
    if (other.cluster == cluster) total += other.weight;
  }
  if (total > 100) return "total weight needs to be <= 100";
  if (!is_valid_subscription(destination)) return "invalid mapping destination: invalid transform";
  std::string error;
  std::optional<subject_transform> transform =
      subject_transform::compile(source_, destination, error);
  if (!transform) return error;
  drops_remainder_ = drops_remainder_ || destination == source_;
  is_random_ = is_random_ || transform->is_random() || (weight != 100 && weight != 0);
  has_clusters_ = has_clusters_ || !cluster.empty();
  destinations_.push_back({std::move(*transform), weight, std::string(cluster)});
  return {};
}

const subject_transform* subject_mapping::choose(std::string_view cluster,
                                                 std::uint64_t random_number) const noexcept {
  if (!has_clusters_ || std::ranges::find(destinations_, cluster, &mapping_destination::cluster) ==
                            destinations_.end())
    cluster = {};
  std::uint64_t percentile = random_number % 100;
  for (const mapping_destination& each : destinations_) {
    if (each.cluster != cluster) continue;
    if (percentile < each.weight) return &each.transform;
    percentile -= each.weight;
  }
  return drops_remainder_ ? nullptr : &unchanged_;
}

/// A trie of the sources, with one level per token.
struct subject_mappings::index {
  struct node {
    std::map<std::string_view, node*> literals;
    node* any_token = nullptr;
    const subject_mapping* ends_here = nullptr;
    const subject_mapping* any_rest = nullptr;
  };

  std::vector<subject_mapping> mappings;
  std::vector<std::unique_ptr<node>> nodes;
  node root;

  void insert(const subject_mapping& mapping) {
    node* at = &root;
    for (const std::string_view token : tokens(mapping.source())) {
      if (token == ">") {
        at->any_rest = &mapping;
        return;
      }
      node*& child = token == "*" ? at->any_token : at->literals[token];
      if (child == nullptr) child = nodes.emplace_back(std::make_unique<node>()).get();
      at = child;
    }
    at->ends_here = &mapping;
  }

  /// `rest` holds the tokens that follow those which led to `at`.
  // NOLINTNEXTLINE(misc-no-recursion): no deeper than the longest source has tokens
  static const subject_mapping* search(const node& at, std::string_view rest) noexcept {
    const std::string_view token = rest.substr(0, rest.find('.'));
    if (token.empty()) return nullptr;
    const auto literal = at.literals.find(token);
    for (const node* const child :
         {literal == at.literals.end() ? nullptr : literal->second, at.any_token}) {
      if (child == nullptr) continue;
      const subject_mapping* const found = token.size() == rest.size()
                                               ? child->ends_here
                                               : search(*child, rest.substr(token.size() + 1));
      if (found != nullptr) return found;
    }
    return at.any_rest != nullptr && is_well_formed(rest) ? at.any_rest : nullptr;
  }
};

subject_mappings::subject_mappings(std::vector<subject_mapping> mappings) {
  if (mappings.empty()) return;
  auto new_index = std::make_shared<index>();
  new_index->mappings = std::move(mappings);
  for (const subject_mapping& each : new_index->mappings) new_index->insert(each);
  index_ = std::move(new_index);
}

std::span<const subject_mapping> subject_mappings::all() const noexcept {
  if (empty()) return {};
  return index_->mappings;
}

const subject_mapping* subject_mappings::find(std::string_view subject) const noexcept {
  return empty() ? nullptr : index::search(index_->root, subject);
}

bool subject_mappings::operator==(const subject_mappings& other) const noexcept {
  return std::ranges::equal(all(), other.all());
}

}  // namespace wirebird::protocol
