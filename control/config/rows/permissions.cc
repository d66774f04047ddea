#include "control/config/rows/permissions.hh"

#include "control/config/rows/types.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

namespace {

using auth::permission;
using auth::subject_rule;

/// The position of a complaint about a subject: nats-server gives none for subjects outside of
/// `allow` and `deny`.
using place = const position*;

void complain(reading& to, place where, const std::string& reason) {
  if (where != nullptr)
    to.error(*where, reason);
  else
    to.error(reason);
}

enum class direction : std::uint8_t { publish, subscribe };

/// `subject` or, for subscriptions, `subject queue`.
void add_rule(reading& to, place where, const std::string& text, direction of,
              auth::rule_list& into) {
  std::vector<std::string> words;
  for (std::size_t at = 0; at < text.size();) {
    const auto end = std::min(text.find_first_of(" \t", at), text.size());
    if (end > at) words.push_back(text.substr(at, end - at));
    at = end + 1;
  }
  const bool good = !words.empty() && words.size() <= 2 &&
                    protocol::is_valid_subscription(words[0]) &&
                    (words.size() == 1 || protocol::is_valid_subscription(words[1]));
  if (!good)
    complain(to, where, "subject " + quoted(text) + " is not a valid subject");
  else if (of == direction::publish && words.size() == 2)
    complain(to, where,
             "subject " + quoted(text) + " names a queue group, which only subscriptions have");
  else
    into.push_back({words[0], words.size() == 2 ? words[1] : ""});
}

void read_subjects(reading& to, place where, const value& from, direction of,
                   auth::rule_list& into) {
  if (const auto* text = from.as<std::string>()) {
    add_rule(to, where, *text, of, into);
  } else if (const auto* list = from.as<array>()) {
    for (const value& element : *list) {
      if (const auto* subject = element.as<std::string>())
        add_rule(to, where, *subject, of, into);
      else
        to.error(element.where, "Subject in permissions array cannot be cast to string");
    }
  } else {
    complain(to, where,
             "Expected subject permissions to be a subject, or array of subjects, got " +
                 std::string(type_name(from)));
  }
}

struct subjects_draft {
  permission made;
  direction of{};
};

template <auto List>
void read_rules(reading& to, const entry& one, subjects_draft& into) {
  read_subjects(to, &one.content.where, one.content, into.of, into.made.*List);
  if (List != &permission::deny) return;
  for (const subject_rule& each : into.made.deny)
    refuse_literal_token(to, one.content.where, each.subject);
}

template <auto List>
value rules_value(const subjects_draft& of) {
  array texts;
  for (const subject_rule& one : of.made.*List)
    texts.push_back({one.queue.empty() ? one.subject : one.subject + " " + one.queue});
  return {std::move(texts)};
}

template <auto List>
constexpr custom<read_rules<List>, rules_value<List>> as_subjects("subject or list");

constexpr auto subject_rows = rows_for<subjects_draft>({
    {"allow", as_subjects<&permission::allow>,
     "Allowed subjects (default: all; an empty list: none); \"SUBJECT QUEUE\" names a queue group",
     omit_default},
    {"deny", as_subjects<&permission::deny>, "Denied subjects, even if allow covers them",
     omit_default},
});
constexpr block_of<subjects_draft> subject_fields("Subjects", subject_rows);

/// An empty allow list permits nothing. The rules cannot tell it from an absent one, so it becomes
/// a deny rule for everything.
void apply_empty_allow_list(reading& to, const entry& block, permission& rules) {
  const bool is_block = block.content.as<map>() != nullptr;
  const value* const allowed = is_block ? find_field(block.content, "allow") : &block.content;
  if (allowed == nullptr || allowed->as<array>() == nullptr || !allowed->as<array>()->empty())
    return;
  const std::string nothing = block.key + R"(: { deny: ">" })";
  if (is_block && find_field(block.content, "deny") != nullptr)
    return to.refuse(allowed->where,
                     "An empty allow list beside a deny list is ambiguous: it permits nothing, but "
                     "may be meant to permit all other subjects.",
                     {{"To permit all subjects that are not denied, write:", R"(allow: ">")"},
                      {"To permit nothing, write:", nothing}});
  rules.deny.push_back({">", ""});
  if (!std::exchange(to.has_noted_empty_list, true))
    to.note(placed(allowed->where,
                   "an empty allow list permits nothing, whereas nats-server reads it as "
                   "everything unless allow_responses is set: for both servers, write " +
                       nothing));
}

template <direction Of>
permission read_direction(reading& to, const entry& block) {
  subjects_draft draft{{}, Of};
  if (const map* const fields = block.content.as<map>()) {
    for (const entry& one : *fields)
      if (!subject_fields.read_field(to, one, draft) && !one.content.is_variable)
        to.error(one.content.where,
                 "Unknown field name " + quoted(one.key) +
                     " parsing subject permissions, only 'allow' or 'deny' are permitted");
  } else {
    read_subjects(to, nullptr, block.content, Of, draft.made.allow);
  }
  apply_empty_allow_list(to, block, draft.made);
  return std::move(draft.made);
}

void unknown_permission(reading& to, const entry& one, std::span<const option> rows) {
  if (!one.content.is_variable)
    to.error(one.content.where, "Unknown field " + quoted(one.key) + " parsing permissions" +
                                    spelling_hint(rows, one.key));
}

void read_response_count(reading& to, const entry& one, std::int64_t& count) {
  if (const auto number = to.integer(one.content); number && *number != 0) count = *number;
}

void read_response_time(reading& to, const entry& one, duration& length) {
  if (one.content.as<std::string>() == nullptr)
    return to.error(one.content.where, "error parsing expires, not a duration string");
  const auto given = to.length({"expires", one.content});
  if (given && *given != duration::zero()) length = *given;
}

constexpr auto response_rows = rows_for<auth::response_permission>({
    {"max max_msgs max_messages max_responses",
     read_by<read_response_count, &auth::response_permission::max>("number; negative: no limit"),
     "Replies to one request"},
    {"expires expiration ttl",
     read_by<read_response_time, &auth::response_permission::expires>(
         "duration; negative: no limit"),
     "Time for these replies"},
});
constexpr block_of<auth::response_permission> response_fields("Responses", response_rows);

std::optional<auth::response_permission> read_responses(reading& to, const entry& one) {
  if (const auto* truth = one.content.as<bool>())
    return *truth ? std::optional(auth::response_permission{}) : std::nullopt;
  const map* const fields = one.content.as<map>();
  if (fields == nullptr) {
    to.error(one.content.where, "error parsing response permissions, expected a boolean or a map");
    return std::nullopt;
  }
  auth::response_permission read;
  for (const entry& field : *fields)
    if (!response_fields.read_field(to, field, read))
      unknown_permission(to, field, response_fields.rows);
  return read;
}

constexpr auto permission_rows = rows_for<auth::permissions>({
    {"publish pub import",
     custom<read_direction<direction::publish>, permission_value, &auth::permissions::publish>(
         "subject, list, or block"),
     "Subjects to publish to; of a cluster: subjects that it imports (default: all)",
     subject_fields},
    {"subscribe sub export",
     custom<read_direction<direction::subscribe>, permission_value, &auth::permissions::subscribe>(
         "subject, list, or block"),
     "Subjects to subscribe to; of a cluster: subjects that it exports (default: all)",
     subject_fields},
    {"allow_responses publish_allow_responses",
     custom<read_responses, &response_fields, &auth::permissions::responses>("boolean, or block"),
     "Allow replies to received requests; without an allow list for publish, nothing else. Not for "
     "a cluster"},
});

}  // namespace

constexpr block_of<auth::permissions> permission_fields("Permissions", permission_rows);

value permission_value(const permission& of) {
  return subject_fields.print({of});
}

void refuse_literal_token(reading& to, const position& where, const std::string& denied) {
  if (!auth::has_literal_token(denied)) return;
  std::string meant = denied;
  for (std::size_t at = 0; (at = meant.find(auth::literal_token, at)) != std::string::npos;)
    meant.replace(at, auth::literal_token.size(), "*");
  to.refuse(where,
            "The rule " + quoted(denied) +
                " lets the subjects through that it seems to deny, "
                "because {literal} is plain text in a deny rule.",
            {{"Write this subject instead:", quoted(meant)}});
}

std::string upper(std::string text) {
  for (char& one : text)
    if (one >= 'a' && one <= 'z') one = static_cast<char>(one - 'a' + 'A');
  return text;
}

auth::permissions read_permissions(reading& to, const entry& one) {
  auth::permissions read;
  const map* const fields = one.content.as<map>();
  if (fields == nullptr) {
    to.error(one.content.where,
             "Expected permissions to be a map/struct, got " + printed(one.content));
    return read;
  }
  for (const entry& field : *fields)
    if (!permission_fields.read_field(to, field, read))
      unknown_permission(to, field, permission_fields.rows);
  return read;
}

}  // namespace wirebird::config
