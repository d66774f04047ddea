#include "dataplane/auth/rule_index.hh"

#include "dataplane/base/siphash.hh"

#include <bit>
#include <utility>

namespace wirebird::auth {

namespace {

/// More children are listed only if there is no credit for a copy.
constexpr std::uint8_t listed_children_max = 4;
/// Enough for rules that differ widely in three of their tokens.
constexpr std::size_t copies_per_rule = 7;
constexpr protocol::tokens::sentinel end_of_tokens;

}  // namespace

struct rule_index::search : findings {
  rule_relation relation;
  std::string_view queue;
  unsigned enough;
};

void rule_index::add(subject_rule rule) {
  if (nodes_.empty()) nodes_.emplace_back();
  uses_literal_token_ = uses_literal_token_ || has_literal_token(rule.subject);
  const std::size_t bytes = rule.subject.size() + rule.queue.size();
  copy_credit_ += copies_per_rule * bytes;
  std::vector<branch> paths{{0, protocol::tokens(rule.subject).begin()}};
  for (std::size_t i = 0; i < paths.size(); ++i) {
    node_id last = add_path(paths[i], bytes, &paths);
    if (!rule.queue.empty())
      last = add_path({add_child(last, &node::queues), protocol::tokens(rule.queue).begin()}, 0,
                      nullptr);
    nodes_[last].ends_rule = true;
  }
  if (rule.subject.find(escaped_literal_token) != std::string::npos)
    std::erase(rule.subject, escaped_literal_token.back());
  rules_.push_back(std::move(rule));
}

rule_index::node_id rule_index::add_path(branch path, std::size_t copy_cost,
                                         std::vector<branch>* copies) {
  node_id at = path.from;
  while (path.rest != end_of_tokens) {
    const std::string_view token = *path.rest;
    ++path.rest;
    if (token == ">") return add_child(at, &node::any_rest);
    if (token == "*" || token == literal_token) {
      at = add_child(at, token == "*" ? &node::any_token : &node::any_literal);
      continue;
    }
    const node_id parent = at;
    at = add_child(parent, token == escaped_literal_token ? literal_token : token);
    if (nodes_[at].is_listed) continue;
    if (nodes_[parent].listed_count < listed_children_max) {
      ++nodes_[parent].listed_count;
    } else if (copies != nullptr && copy_credit_ >= copy_cost) {
      copy_credit_ -= copy_cost;
      copies->push_back({add_child(parent, &node::merged), path.rest});
      continue;
    }
    nodes_[at].is_listed = true;
    nodes_[at].next_listed = std::exchange(nodes_[parent].first_listed, at);
  }
  return at;
}

rule_index::node_id rule_index::add_child(node_id parent, node_id node::*edge) {
  if (nodes_[parent].*edge == 0) {
    nodes_[parent].*edge = static_cast<node_id>(nodes_.size());
    nodes_.emplace_back();
  }
  return nodes_[parent].*edge;
}

rule_index::node_id rule_index::add_child(node_id parent, std::string_view token) {
  if (const node_id known = find_child(parent, token)) return known;
  if (slots_.size() < 2 * nodes_.size()) {
    std::vector<node_id> larger(std::bit_ceil(2 * nodes_.size()));
    for (const node_id each : std::exchange(slots_, std::move(larger)))
      if (each != 0) slots_[slot_of(nodes_[each].parent, token_of(each))] = each;
  }
  const auto added = static_cast<node_id>(nodes_.size());
  slots_[slot_of(parent, token)] = added;
  nodes_.push_back({parent, static_cast<std::uint32_t>(texts_.size()),
                    static_cast<std::uint32_t>(token.size())});
  texts_.append(token);
  return added;
}

std::string_view rule_index::token_of(node_id id) const noexcept {
  return {texts_.data() + nodes_[id].text_offset, nodes_[id].text_size};
}

std::size_t rule_index::slot_of(node_id parent, std::string_view token) const noexcept {
  // The kernel randomizes this address, so the author of a list cannot make its tokens collide.
  const siphash_key key{reinterpret_cast<std::uintptr_t>(&end_of_tokens), parent};
  const std::size_t mask = slots_.size() - 1;
  std::size_t at = siphash(key, as_bytes(token)) & mask;
  while (slots_[at] != 0 && (nodes_[slots_[at]].parent != parent || token_of(slots_[at]) != token))
    at = (at + 1) & mask;
  return at;
}

rule_index::node_id rule_index::find_child(node_id parent, std::string_view token) const noexcept {
  if (nodes_[parent].listed_count == listed_children_max) return slots_[slot_of(parent, token)];
  node_id child = nodes_[parent].first_listed;
  while (child != 0 && token_of(child) != token) child = nodes_[child].next_listed;
  return child;
}

[[gnu::noinline]] rule_index::findings rule_index::find(rule_relation relation,
                                                        std::string_view subject,
                                                        std::string_view queue,
                                                        unsigned enough) const noexcept {
  search state{{}, relation, queue, enough};
  if (!nodes_.empty() && (relation != rule_relation::matches || protocol::is_well_formed(subject)))
    walk({0, protocol::tokens(subject).begin()}, state);
  return {state.kinds, state.visited_nodes};
}

void rule_index::collect(node_id id, search& state) const noexcept {
  const node& last = nodes_[id];
  if (last.ends_rule) state.kinds |= without_queue;
  if (last.queues == 0) return;
  state.kinds |= with_any_queue;
  if (state.queue.empty()) return;
  search of_queue{{}, rule_relation::matches, {}, without_queue};
  walk({last.queues, protocol::tokens(state.queue).begin()}, of_queue);
  if (of_queue.kinds != 0) state.kinds |= with_this_queue;
  state.visited_nodes += of_queue.visited_nodes;
}

void rule_index::walk(branch path, search& state) const noexcept {
  while ((state.kinds & state.enough) == 0) {
    ++state.visited_nodes;
    if (path.rest == end_of_tokens) return collect(path.from, state);
    const node& at = nodes_[path.from];
    if (at.any_rest != 0) collect(at.any_rest, state);
    const std::string_view token = *path.rest;
    const bool is_rest = token == ">" && state.relation != rule_relation::matches;
    if (is_rest && state.relation != rule_relation::overlaps) return;
    if (!is_rest) ++path.rest;
    // The loop continues with the last child, so only a fork takes space on the stack.
    node_id next = 0;
    const auto visit = [&](node_id child) {
      if (child == 0) return;
      if (is_rest) collect(child, state);
      if (const node_id earlier = std::exchange(next, child)) walk({earlier, path.rest}, state);
    };
    if (!token.empty() || state.relation != rule_relation::matches) visit(at.any_token);
    if (state.relation == rule_relation::overlaps && (is_rest || token == "*")) {
      visit(at.any_literal);
      visit(at.merged);
      for (node_id each = at.first_listed; each != 0; each = nodes_[each].next_listed) visit(each);
    } else {
      if (state.relation == rule_relation::admits ? token != "*" : token == literal_token)
        visit(at.any_literal);
      visit(find_child(path.from, token));
    }
    if (next == 0) return;
    path.from = next;
  }
}

}  // namespace wirebird::auth
