#include "dataplane/broker/subjects/wildcard_trie.hh"

#include "dataplane/base/random.hh"
#include "dataplane/broker/subjects/account.hh"
#include "protocol/short_text.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

wildcard_trie::wildcard_trie(const subject_hash& hash) : hash_(hash), root_(trie_node::make({})) {}

wildcard_trie::~wildcard_trie() {
  check(!root_.is_needed(), "a subscription outlives its table");
  trie_node::end(root_);
}

trie_node* wildcard_trie::child(const trie_node& parent, std::string_view token) const noexcept {
  if (parent.children == 0) return nullptr;
  return edges_.find(hash_(token, parent.id), [&](const trie_node& node) {
    return node.parent == &parent && node.text().size() == token.size() &&
           protocol::equal_texts(node.text().data(), token.data(), token.size());
  });
}

trie_node& wildcard_trie::make_child(trie_node& parent, std::string_view token) {
  trie_node& made = trie_node::make(token);
  made.parent = &parent;
  // Consecutive ids would fill the segments of `edges_` so evenly that all split at the same time.
  made.id = random(++last_id_).next();
  ++nodes_;
  if (token == "*") {
    parent.star = &made;
  } else {
    made.hash = hash_(token, parent.id);
    edges_.insert(made.hash, made);
    ++parent.children;
  }
  return made;
}

subject_entry& wildcard_trie::entry_for(std::string_view subject) {
  trie_node* node = &root_;
  subject_entry** place = nullptr;
  for (const std::string_view token : protocol::tokens(subject)) {
    if (token == ">") {
      place = &node->more;
      break;
    }
    trie_node* const next = token == "*" ? node->star : child(*node, token);
    node = next != nullptr ? next : &make_child(*node, token);
    place = &node->here;
  }
  if (*place == nullptr) {
    *place = &subject_entry::make(subject);
    (*place)->place = node;
  }
  return **place;
}

subject_entry* wildcard_trie::find(std::string_view subject) const noexcept {
  const trie_node* node = &root_;
  for (const std::string_view token : protocol::tokens(subject)) {
    if (token == ">") return node->more;
    node = token == "*" ? node->star : child(*node, token);
    if (node == nullptr) return nullptr;
  }
  return node->here;
}

void wildcard_trie::remove(subject_entry& entry) {
  trie_node* const node = entry.place;
  (node->more == &entry ? node->more : node->here) = nullptr;
  subject_entry::end(entry);
  prune(node);
}

void wildcard_trie::prune(trie_node* from) {
  while (from != &root_ && !from->is_needed()) {
    trie_node* const parent = from->parent;
    if (parent->star == from) {
      parent->star = nullptr;
    } else {
      edges_.erase(from->hash, *from);
      --parent->children;
    }
    --nodes_;
    trie_node::end(*std::exchange(from, parent));
  }
}

std::size_t wildcard_trie::match(std::string_view subject, match_result& result) {
  if (!root_.is_needed()) return subject.size();
  branch next{&root_, subject};
  if (has_account_token(subject)) {
    next = {child(root_, subject.substr(0, subject.find('.'))), plain_subject(subject)};
    if (next.node == nullptr) return next.rest.size();
  }
  std::size_t uncompared = follow(next, result);
  while (!branches_.empty()) {
    next = branches_.back();
    branches_.pop_back();
    uncompared = std::min(uncompared, follow(next, result));
  }
  return uncompared;
}

std::size_t wildcard_trie::follow(branch from, match_result& result) {
  auto [node, rest] = from;
  std::size_t uncompared = rest.size();
  while (!rest.empty()) {
    if (node->more != nullptr) result.add(*node->more);
    const std::string_view token(rest.data(), protocol::first_token_size(rest));
    rest.remove_prefix(std::min(token.size() + 1, rest.size()));
    if (node->children > 0) uncompared = rest.size();
    const trie_node* const literal = child(*node, token);
    if (literal != nullptr && node->star != nullptr) branches_.push_back({literal, rest});
    node = node->star != nullptr ? node->star : literal;
    if (node == nullptr) return uncompared;
  }
  if (node->here != nullptr) result.add(*node->here);
  return uncompared;
}

}  // namespace wirebird::broker
