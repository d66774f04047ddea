#include "control/config/accounts/exports.hh"

#include "control/config/accounts/fields.hh"
#include "control/config/duration.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

struct export_draft {
  written_export exported{{}, true, {}};  ///< a service, whose defaults the manual shows
  bool has_subject = false;
  bool has_response_type = false;
  bool has_threshold = false;
};

namespace {

using accounts::export_rule;
using accounts::latency_tracking;

/// Reports an option of services in the export of a stream.
bool is_for_service(reading& to, const entry& one, const export_draft& of,
                    const std::string& name) {
  if (of.exported.is_service || !of.has_subject) return true;
  to.error(one.content.where, "Detected " + name + " directive on non-service");
  return false;
}

void read_response_type(reading& to, const entry& one, export_draft& into) {
  if (std::exchange(into.has_response_type, true))
    return to.error(one.content.where, "Duplicate response type definition");
  if (!is_for_service(to, one, into, "response")) return;
  const auto* const name =
      to.expect<std::string>(one.content, "Expected response type to be string");
  if (name == nullptr || is_named("single singleton", *name)) return;
  if (is_named("stream", *name))
    into.exported.rule.responses = accounts::response_type::streamed;
  else if (is_named("chunk chunked", *name))
    into.exported.rule.responses = accounts::response_type::chunked;
  else
    to.error(one.content.where, "Unknown response type: " + quoted(*name));
}

void read_response_threshold(reading& to, const entry& one, export_draft& into) {
  if (std::exchange(into.has_threshold, true))
    return to.error(one.content.where, "Duplicate response threshold detected");
  if (!is_for_service(to, one, into, "response")) return;
  const std::string expectation = "Expected response threshold to be a parseable time duration";
  const auto* const text = to.expect<std::string>(one.content, expectation);
  if (text == nullptr) return;
  const auto parsed = parse_duration(*text);
  if (!parsed)
    to.error(one.content.where, expectation + ", got " + quoted(*text));
  else if (*parsed < duration::zero())
    to.error(one.content.where, "the response threshold needs to be positive");
  else if (*parsed != duration::zero())
    into.exported.rule.response_threshold = *parsed;
}

std::uint8_t read_latency_sampling(reading& to, const entry& one) {
  const auto* const text = one.content.as<std::string>();
  if (text != nullptr && is_named("headers", *text)) return 0;
  const std::optional<std::int64_t> percent = percentage_of(one.content);
  if (percent && *percent >= 1 && *percent <= 100) return static_cast<std::uint8_t>(*percent);
  if (percent)
    to.error(one.content.where, "bad sampling percentage, should be 1-100");
  else if (text != nullptr)
    to.error(one.content.where, "Failed to parse latency sample: strconv.Atoi: parsing " +
                                    quoted(*text) + ": invalid syntax");
  else
    to.error(one.content.where, "Expected latency sample to be a string or map/struct, got " +
                                    std::string(type_name(one.content)));
  return 0;
}

std::optional<value> sampling_value(std::uint8_t percent) {
  return percent == 0 ? as_value(std::string("headers")) : as_value(percent);
}

/// read_latency() reads the subject, which may also stand in place of the block.
constexpr auto latency_rows = rows_for<latency_tracking>({
    {"sampling",
     custom<read_latency_sampling, sampling_value, &latency_tracking::sampling>(
         "percentage or headers"),
     "Requests that are measured"},
    {"subject", read_by<read_nothing, &latency_tracking::subject>("subject"),
     "Where the measurements are published"},
});
constexpr block_of<latency_tracking> latency_fields("Latency", latency_rows);

void read_latency(reading& to, const entry& one, export_draft& into) {
  if (!is_for_service(to, one, into, "latency")) return;
  latency_tracking tracking;
  std::string hint;
  const value* subject = &one.content;
  if (subject->as<std::string>() == nullptr) {
    const map* const fields =
        to.expect<map>(one.content, "Expected latency entry to be a map/struct or string");
    if (fields == nullptr) return;
    hint = latency_fields.read_leniently(to, "latency", *fields, tracking);
    subject = find_field(one.content, "subject");
  }
  if (subject == nullptr)
    return to.error(one.content.where, "Latency subject required, but missing" + hint);
  const auto* const text =
      to.expect<std::string>(*subject, "Expected latency subject to be a string");
  if (text == nullptr) return;
  tracking.subject = *text;
  into.exported.rule.latency = std::move(tracking);
}

/// An empty list restricts nothing, as in nats-server.
void read_importers(reading& to, const entry& one, std::optional<std::vector<std::string>>& into) {
  if (one.content.as<array>() == nullptr) return to.wrong_type(one.content, {array()});
  if (one.content.as<array>()->empty())
    return to.refuse(one.content.where, "An empty list of accounts lets every account import this.",
                     {{"Name the accounts that may import it:", "accounts: [SHOP]"},
                      {"Or delete the list to keep it public, or the export to share nothing."}});
  into = read_texts(to, one);
}

void read_export_subject(reading& to, const entry& field, export_draft& into) {
  const bool is_service = is_named("service", field.key);
  const std::string kind = is_service ? "service" : "stream";
  const auto* const subject =
      to.expect<std::string>(field.content, "Expected " + kind + " name to be string");
  if (subject == nullptr) return;
  if (into.has_subject && is_service != into.exported.is_service)
    return to.error(field.content.where, "Detected " + kind + " " + quoted(*subject) +
                                             " but already saw a " +
                                             (is_service ? "stream" : "service"));
  into.has_subject = true;
  into.exported.is_service = is_service;
  into.exported.rule.subject = *subject;
  into.exported.where = field.content.where;
}

std::uint32_t read_token_position(reading& to, const entry& one) {
  const std::int64_t token = to.integer(one.content).value_or(0);
  return std::in_range<std::uint32_t>(token) ? static_cast<std::uint32_t>(token) : UINT32_MAX;
}

void read_export_trace(reading& to, const entry& one, export_draft& into) {
  if (is_for_service(to, one, into, "allow_trace"))
    read_boolean(to, one, into.exported.rule.allows_trace);
}

/// Prints a member in the exports of one kind only.
template <bool IsService, auto Member, auto Print = true>
std::optional<value> export_member(const export_draft& of) {
  return of.exported.is_service == IsService ? print_with<Print>(of.exported.rule.*Member)
                                             : std::nullopt;
}

value response_type_value(const export_draft& of) {
  constexpr std::array names{"singleton", "stream", "chunked"};
  return {std::string(names[static_cast<std::size_t>(of.exported.rule.responses)])};
}

constexpr auto export_rows =
    rows_for<export_draft, &export_draft::exported, &written_export::rule>({
        {"stream",
         custom<read_export_subject, export_member<false, &export_rule::subject>>("subject"),
         "Messages that other accounts may import"},
        {"service",
         custom<read_export_subject, export_member<true, &export_rule::subject>>("subject"),
         "A service that other accounts may import"},
        {"accounts", read_by<read_importers, &export_rule::importers>("list"),
         "Accounts that may import it (default: all)", omit_default},
        {"account_token_position",
         read_by<read_token_position, &export_rule::account_token_position>("number"),
         "Token of the subject that must be the importer's name", omit_default},
        {"response_type response",
         custom<read_response_type, response_type_value>("singleton, stream or chunked"),
         "Whether a service sends one response or several", omit_default},
        {"response_threshold threshold response_max_time response_time",
         custom<read_response_threshold, export_member<true, &export_rule::response_threshold>>(
             "duration"),
         "Time for the responses of a service"},
        {"latency",
         custom<read_latency, export_member<true, &export_rule::latency, &latency_fields>>(
             "subject or block"),
         "Measure the latency of a service", latency_fields},
        {"allow_trace",
         custom<read_export_trace, export_member<true, &export_rule::allows_trace>>("boolean"),
         "Message traces follow requests into this account", omit_default},
    });

}  // namespace

constexpr block_of<export_draft> export_fields("Export", export_rows);

value export_value(const written_export& of) {
  return export_fields.print({of});
}

std::vector<written_export> read_exports(reading& to, const entry& one) {
  std::vector<written_export> all;
  const auto* const list = to.expect<array>(one.content, "Exports should be an array");
  if (list == nullptr) return all;
  for (const value& element : *list) {
    const map* const fields =
        to.expect<map>(element, "Export Items should be a map with type entry");
    if (fields == nullptr) continue;
    export_draft draft{{{}, false, element.where}};
    // The other fields depend on the kind of the export.
    for (const bool reads_kind : {true, false})
      for (const entry& field : *fields)
        if (is_named("stream service", field.key) == reads_kind)
          export_fields.read(to, {&field, 1}, draft);
    if (draft.has_subject) all.push_back(std::move(draft.exported));
  }
  return all;
}

}  // namespace wirebird::config
