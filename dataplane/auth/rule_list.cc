#include "dataplane/auth/rule_list.hh"

#include "dataplane/auth/rule_index.hh"
#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <span>
#include <utility>

namespace wirebird::auth {

namespace {

/// An index would save little time for so few rules, and take more memory than they do.
constexpr std::size_t unindexed_rules_max = 8;

}  // namespace

bool has_literal_token(std::string_view subject) noexcept {
  for (const std::string_view token : protocol::tokens(subject))
    if (token == literal_token) return true;
  return false;
}

bool matches_queue(std::string_view pattern, std::string_view queue) noexcept {
  if (queue.empty()) return false;
  const protocol::tokens given(queue);
  auto have = given.begin();
  for (const std::string_view want : protocol::tokens(pattern)) {
    if (have == given.end()) return false;
    if (want == ">") return true;
    if (want == "*" ? (*have).empty() : want != *have) return false;
    ++have;
  }
  return have == given.end();
}

rule_list::rule_list(std::initializer_list<subject_rule> rules) {
  for (const subject_rule& each : rules) push_back(each);
}

rule_list::rule_list(const rule_list& other) : size_(other.size_) {
  if (other.indexed_ != nullptr) {
    indexed_ = std::make_unique<std::shared_ptr<rule_index>>(*other.indexed_);
  } else if (size_ > 0) {
    few_ = std::make_unique<subject_rule[]>(size_);
    std::ranges::copy(other, few_.get());
  }
}

rule_list::rule_list(rule_list&& other) noexcept
    : few_(std::move(other.few_)),
      indexed_(std::move(other.indexed_)),
      size_(std::exchange(other.size_, 0)) {}

rule_list& rule_list::operator=(rule_list other) noexcept {
  std::swap(few_, other.few_);
  std::swap(indexed_, other.indexed_);
  std::swap(size_, other.size_);
  return *this;
}

rule_list::~rule_list() = default;

void rule_list::push_back(subject_rule rule) {
  if (indexed_ == nullptr && size_ < unindexed_rules_max &&
      rule.subject.find(literal_token) == std::string::npos) {
    auto longer = std::make_unique<subject_rule[]>(size_ + 1);
    std::move(few_.get(), few_.get() + size_, longer.get());
    longer[size_++] = std::move(rule);
    few_ = std::move(longer);
    return;
  }
  if (indexed_ == nullptr) {
    indexed_ = std::make_unique<std::shared_ptr<rule_index>>(std::make_shared<rule_index>());
    for (subject_rule& each : std::span(few_.get(), size_)) (*indexed_)->add(std::move(each));
    few_.reset();
  } else if (indexed_->use_count() > 1) {
    *indexed_ = std::make_shared<rule_index>(**indexed_);
  }
  (*indexed_)->add(std::move(rule));
  ++size_;
}

const subject_rule* rule_list::begin() const noexcept {
  return indexed_ == nullptr ? few_.get() : (*indexed_)->rules().data();
}

bool rule_list::operator==(const rule_list& other) const noexcept {
  if (indexed_ == nullptr || other.indexed_ == nullptr) return std::ranges::equal(*this, other);
  return *indexed_ == *other.indexed_ || **indexed_ == **other.indexed_;
}

bool rule_list::uses_literal_token() const noexcept {
  return indexed_ != nullptr && (*indexed_)->uses_literal_token();
}

template <rule_relation Relation>
unsigned rule_list::find(std::string_view subject, std::string_view queue,
                         unsigned enough) const noexcept {
  if (indexed_ != nullptr) return (*indexed_)->find(Relation, subject, queue, enough).kinds;
  constexpr auto is_related = Relation == rule_relation::matches    ? protocol::matches
                              : Relation == rule_relation::overlaps ? protocol::overlap
                                                                    : protocol::includes;
  unsigned found = 0;
  for (const subject_rule& each : std::span(few_.get(), size_)) {
    if (!is_related(each.subject, subject)) continue;
    found |= each.queue.empty() ? without_queue : with_any_queue;
    if (!each.queue.empty() && matches_queue(each.queue, queue)) found |= with_this_queue;
    if ((found & enough) != 0) break;
  }
  return found;
}

template unsigned rule_list::find<rule_relation::matches>(std::string_view, std::string_view,
                                                          unsigned) const noexcept;
template unsigned rule_list::find<rule_relation::includes>(std::string_view, std::string_view,
                                                           unsigned) const noexcept;
template unsigned rule_list::find<rule_relation::admits>(std::string_view, std::string_view,
                                                         unsigned) const noexcept;
template unsigned rule_list::find<rule_relation::overlaps>(std::string_view, std::string_view,
                                                           unsigned) const noexcept;

}  // namespace wirebird::auth
