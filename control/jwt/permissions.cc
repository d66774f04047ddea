#include "control/jwt/permissions.hh"

#include "control/jwt/decoding.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <utility>

namespace wirebird::jwt {

namespace {

using entry_list = std::vector<std::string>;

constexpr const char* too_many_expansions = "the templates expand to more than 4096 subjects";

/// Escapes each literal_token in an expanded entry that its `outline` does not have in that place.
std::string escape_substituted_tokens(std::string_view entry, std::string_view outline) {
  const std::string_view subject = entry.substr(0, entry.find(' '));
  auto written = protocol::tokens(outline.substr(0, outline.find(' '))).begin();
  std::string escaped;
  for (const std::string_view token : protocol::tokens(subject)) {
    const bool is_substituted = token == auth::literal_token && *written != token;
    escaped.append(is_substituted ? auth::escaped_literal_token : token).push_back('.');
    ++written;
  }
  escaped.pop_back();
  return escaped.append(entry.substr(subject.size()));
}

/// returns: a text with as many tokens as the value, none of them empty or special.
std::string outline_of(std::string_view value) {
  std::string outline = "x";
  for (std::size_t left = protocol::count_tokens(value); left > 1; --left) outline += ".x";
  return outline;
}

std::optional<auth::subject_rule> rule_of(std::string_view entry, bool may_name_queue) {
  const auto is_pattern = [](std::string_view one) {
    for (const std::string_view token : protocol::tokens(one))
      if (token != auth::escaped_literal_token && !has_subject_form(token)) return false;
    return protocol::is_valid_subscription(one);
  };
  const std::size_t blank = entry.find(' ');
  if (!is_pattern(entry.substr(0, blank))) return std::nullopt;
  if (blank == std::string_view::npos) return auth::subject_rule{std::string(entry), {}};
  if (!may_name_queue || !is_pattern(entry.substr(blank + 1))) return std::nullopt;
  return auth::subject_rule{std::string(entry.substr(0, blank)),
                            std::string(entry.substr(blank + 1))};
}

auth::permission permission_of(const entry_list& allow, const entry_list& deny,
                               bool may_name_queue) {
  auth::permission rules;
  for (const std::string& entry : allow)
    if (auto rule = rule_of(entry, may_name_queue)) rules.allow.push_back(std::move(*rule));
  for (const std::string& entry : deny)
    if (auto rule = rule_of(entry, may_name_queue)) rules.deny.push_back(std::move(*rule));
  if (!allow.empty() && rules.allow.empty()) rules.deny.push_back({">", {}});
  return rules;
}

/// Expands the lists of one scope for one user.
class expander {
 public:
  expander(const user_claims& user, const auth::account_logins& account) noexcept
      : user_(user), account_(account) {}

  void expand(entry_list& allow, entry_list& deny, bool may_name_queue) const {
    const bool restricts = !allow.empty();
    allow = expand_list(allow, false, may_name_queue);
    deny = expand_list(deny, true, may_name_queue);
    if (restricts && allow.empty()) deny.emplace_back(">");
  }

 private:
  /// returns: the values of all tags `KEY:VALUE` if the operation is `FUNCTION(KEY)`.
  static std::optional<entry_list> tag_values(std::string_view operation, std::string_view function,
                                              const entry_list& tags) {
    if (!equals_ignoring_case(operation.substr(0, function.size()), function) ||
        !operation.ends_with(')'))
      return std::nullopt;
    std::string prefix(operation.substr(function.size()));
    prefix.back() = ':';
    for (char& letter : prefix)
      if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
    entry_list values;
    for (const std::string& tag : tags)
      if (tag.starts_with(prefix)) values.push_back(tag.substr(prefix.size()));
    return values;
  }

  [[nodiscard]] entry_list values_of(std::string_view operation) const {
    while (operation.starts_with(' ')) operation.remove_prefix(1);
    while (operation.ends_with(' ')) operation.remove_suffix(1);
    if (equals_ignoring_case(operation, "name()")) return {user_.name};
    if (equals_ignoring_case(operation, "subject()")) return {user_.subject};
    if (equals_ignoring_case(operation, "account-name()")) return {account_.name};
    if (equals_ignoring_case(operation, "account-subject()")) return {account_.key};
    if (auto values = tag_values(operation, "tag(", user_.tags)) return std::move(*values);
    if (auto values = tag_values(operation, "account-tag(", account_.tags))
      return std::move(*values);
    throw invalid_token("unknown template operation " + excerpt(operation));
  }

  /// Appends each value to each text. `budget`: bytes that may still be written.
  static void multiply(entry_list& texts, const entry_list& values, std::size_t& budget) {
    require(texts.size() * values.size() <= expansions_max, too_many_expansions);
    entry_list longer;
    for (const std::string& text : texts)
      for (const std::string& value : values) {
        require(text.size() + value.size() <= budget, "the templates expand to too much text");
        budget -= text.size() + value.size();
        longer.push_back(text + value);
      }
    texts = std::move(longer);
  }

  [[nodiscard]] entry_list expand_entry(std::string_view entry, std::size_t& budget,
                                        bool as_outline = false) const {
    entry_list texts{""};
    for (;;) {
      const std::size_t open = entry.find("{{");
      const std::size_t close = open == std::string_view::npos ? open : entry.find("}}", open);
      multiply(texts,
               {std::string(close == std::string_view::npos ? entry : entry.substr(0, open))},
               budget);
      if (close == std::string_view::npos) return texts;
      entry_list values = values_of(entry.substr(open + 2, close - open - 2));
      for (std::string& value : values) {
        require(!protocol::has_wildcard(value), "a template value has a wildcard:", value);
        // A blank must make the entry invalid, not turn its rest into the name of a queue group.
        std::ranges::replace(value, ' ', '\t');
        std::ranges::replace(value, auth::escaped_literal_token.back(), '\t');
        if (as_outline) value = outline_of(value);
      }
      multiply(texts, values, budget);
      entry.remove_prefix(close + 2);
    }
  }

  [[nodiscard]] entry_list expand_list(const entry_list& list, bool denies,
                                       bool may_name_queue) const {
    entry_list expanded;
    std::size_t budget = expanded_bytes_max;
    for (const std::string& entry : list) {
      entry_list texts = expand_entry(entry, budget);
      require(!denies || !texts.empty(), "a tag is missing for the deny entry", entry);
      if (std::ranges::any_of(texts, [](const std::string& one) {
            return one.find(auth::literal_token) != std::string::npos;
          }))
        std::ranges::transform(texts, expand_entry(entry, budget, true), texts.begin(),
                               escape_substituted_tokens);
      for (std::string& text : texts) {
        const bool is_valid = rule_of(text, may_name_queue).has_value();
        require(is_valid || !denies, "invalid subject from the deny entry", entry);
        if (is_valid) expanded.push_back(std::move(text));
      }
      require(expanded.size() <= std::max(expansions_max, list.size()), too_many_expansions);
    }
    return expanded;
  }

  const user_claims& user_;
  const auth::account_logins& account_;
};

}  // namespace

std::optional<auth::permissions> permissions_of(const auth::permission_lists& lists) {
  if (lists == auth::permission_lists{}) return std::nullopt;
  return auth::permissions{permission_of(lists.publish_allow, lists.publish_deny, false),
                           permission_of(lists.subscribe_allow, lists.subscribe_deny, true),
                           lists.responses};
}

result<auth::permission_lists> expand_templates(const auth::permission_lists& templates,
                                                const user_claims& user,
                                                const auth::account_logins& account) {
  return decode_with<auth::permission_lists>([&](auth::permission_lists& lists) {
    lists = templates;
    const expander with(user, account);
    with.expand(lists.publish_allow, lists.publish_deny, false);
    with.expand(lists.subscribe_allow, lists.subscribe_deny, true);
  });
}

}  // namespace wirebird::jwt
