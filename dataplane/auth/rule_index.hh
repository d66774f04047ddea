#pragma once

#include "dataplane/auth/rule_list.hh"
#include "protocol/subject.hh"

#include <span>
#include <vector>

namespace wirebird::auth {

/// Whether the queue pattern of a rule matches this name. Unlike a subject, a name may have empty
/// tokens: as in nats-server, `>` matches those and `*` does not. An empty name matches no pattern.
[[nodiscard]] bool matches_queue(std::string_view pattern, std::string_view queue) noexcept;

/// The rules of a long rule_list, and a trie of their tokens. The tokens of a queue pattern
/// continue the path of their subject. A search takes a few steps for each token, and allocates
/// nothing.
///
/// A wildcard in a search for overlaps would have to visit all children of a node. So a node lists
/// only its first few children. The paths below the others are also copied into one merged child,
/// which the wildcard visits in their place.
class rule_index {
 public:
  struct findings {
    unsigned kinds = 0;  ///< rule_kinds
    unsigned visited_nodes = 0;
  };

  void add(subject_rule);
  /// See rule_list::find().
  [[nodiscard]] findings find(rule_relation, std::string_view subject, std::string_view queue,
                              unsigned enough) const noexcept;

  [[nodiscard]] std::span<const subject_rule> rules() const noexcept { return rules_; }
  [[nodiscard]] bool uses_literal_token() const noexcept { return uses_literal_token_; }
  [[nodiscard]] bool operator==(const rule_index&) const = default;

 private:
  /// A position in `nodes_`. The root is no node's child, so its 0 also stands for none.
  using node_id = std::uint32_t;
  using token_cursor = protocol::tokens::iterator;
  struct node {
    // Of a node for an ordinary token.
    node_id parent = 0;
    std::uint32_t text_offset = 0;
    std::uint32_t text_size = 0;
    node_id next_listed = 0;
    // The children.
    node_id first_listed = 0;
    node_id merged = 0;
    node_id any_token = 0;    ///< `*`
    node_id any_literal = 0;  ///< literal_token
    node_id any_rest = 0;     ///< `>`
    node_id queues = 0;       ///< the root of the queue patterns for the subject that ends here
    std::uint8_t listed_count = 0;  ///< stops at the usual limit
    bool is_listed = false;
    bool ends_rule = false;
    [[nodiscard]] bool operator==(const node&) const = default;
  };
  struct branch {
    node_id from;
    token_cursor rest;
  };
  struct search;

  /// returns: the last node. `copies` gets the paths for merged children; null: none are needed.
  node_id add_path(branch, std::size_t copy_cost, std::vector<branch>* copies);
  node_id add_child(node_id parent, node_id node::*edge);
  node_id add_child(node_id parent, std::string_view token);
  [[nodiscard]] node_id find_child(node_id parent, std::string_view token) const noexcept;
  /// returns: the slot that has this child, or the free one for it.
  [[nodiscard]] std::size_t slot_of(node_id parent, std::string_view token) const noexcept;
  [[nodiscard]] std::string_view token_of(node_id) const noexcept;
  void walk(branch, search&) const noexcept;
  /// Notes the rules whose subject ends at this node.
  void collect(node_id, search&) const noexcept;

  std::vector<subject_rule> rules_;
  std::vector<node> nodes_;
  std::vector<node_id> slots_;  ///< a hash table by parent and token, at most half full
  std::string texts_;
  std::size_t copy_credit_ = 0;  ///< keeps the copies in proportion to the bytes of the rules
  bool uses_literal_token_ = false;
};

}  // namespace wirebird::auth
