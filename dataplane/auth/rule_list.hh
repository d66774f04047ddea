#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::auth {

/// In a client's list of allowed subscriptions, this token matches any token but no wildcard.
inline constexpr std::string_view literal_token = "{literal}";
/// rule_list::push_back() reads this as the plain text of literal_token. No valid subject has it.
inline constexpr std::string_view escaped_literal_token = "{literal}\n";

[[nodiscard]] bool has_literal_token(std::string_view subject) noexcept;

/// One entry of a list of permissions: subjects, and for subscriptions the queue groups they may
/// or may not be used with. Both may have wildcards.
struct subject_rule {
  std::string subject;
  std::string queue;  ///< empty: with any queue group or none
  [[nodiscard]] bool operator==(const subject_rule&) const = default;
};

/// How the subject of a rule has to relate to the subject of a search.
enum class rule_relation : std::uint8_t {
  matches,   ///< protocol::matches()
  includes,  ///< protocol::includes()
  admits,    ///< the same, but literal_token has its meaning
  overlaps,  ///< protocol::overlap()
};

/// The kinds of rules that a search can find, as bits.
enum rule_kinds : std::uint8_t {
  without_queue = 1,
  with_any_queue = 2,
  with_this_queue = 4,  ///< its queue pattern matches the queue group of the search
};

class rule_index;

/// An allow list or a deny list. A few rules are a plain array. More rules, and those with
/// literal_token, are kept in a rule_index that copies of the list share. Any thread may read it.
class rule_list {
 public:
  rule_list() noexcept = default;
  rule_list(std::initializer_list<subject_rule>);
  rule_list(const rule_list&);
  rule_list(rule_list&&) noexcept;
  rule_list& operator=(rule_list) noexcept;
  ~rule_list();

  void push_back(subject_rule);

  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] const subject_rule* begin() const noexcept;
  [[nodiscard]] const subject_rule* end() const noexcept { return begin() + size_; }
  [[nodiscard]] const subject_rule& front() const noexcept { return *begin(); }
  [[nodiscard]] bool operator==(const rule_list&) const noexcept;
  /// Whether the subject of a rule has literal_token.
  [[nodiscard]] bool uses_literal_token() const noexcept;

  /// returns: the rule_kinds of the rules in this relation to the subject. The search ends when it
  /// has found one of the kinds in `enough`.
  template <rule_relation Relation>
  [[nodiscard]] unsigned find(std::string_view subject, std::string_view queue,
                              unsigned enough) const noexcept;
  /// Whether a rule of one of these kinds is in this relation to the subject.
  template <rule_relation Relation>
  [[nodiscard]] bool has(unsigned kinds, std::string_view subject,
                         std::string_view queue = {}) const noexcept {
    return !empty() && (find<Relation>(subject, queue, kinds) & kinds) != 0;
  }

 private:
  // One of the two pointers is null. The indirection keeps a list as small as a vector.
  std::unique_ptr<subject_rule[]> few_;
  std::unique_ptr<std::shared_ptr<rule_index>> indexed_;
  std::size_t size_ = 0;
};

}  // namespace wirebird::auth
