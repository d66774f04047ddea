#include "control/config/accounts/exports.hh"

#include "control/config/accounts/fields.hh"
#include "control/config/duration.hh"

#include <algorithm>
#include <utility>

namespace wirebird::config {

namespace {

void read_response_type(reading& to, const value& from, accounts::export_rule& into) {
  const auto* const name =
      expect_type<std::string>(to, from, "Expected response type to be string");
  if (name == nullptr || is_named("single singleton", *name)) return;
  if (is_named("stream", *name))
    into.responses = accounts::response_type::streamed;
  else if (is_named("chunk chunked", *name))
    into.responses = accounts::response_type::chunked;
  else
    to.error(from.where, "Unknown response type: " + quoted(*name));
}

void read_response_threshold(reading& to, const value& from, accounts::export_rule& into) {
  const std::string expectation = "Expected response threshold to be a parseable time duration";
  const auto* const text = expect_type<std::string>(to, from, expectation);
  if (text == nullptr) return;
  const parsed_duration parsed = parse_duration(*text);
  if (!parsed.error.empty())
    to.error(from.where, expectation + ", got " + quoted(*text));
  else if (parsed.value < duration::zero())
    to.error(from.where, "the response threshold needs to be positive");
  else if (parsed.value != duration::zero())
    into.response_threshold = parsed.value;
}

std::uint8_t read_latency_sampling(reading& to, const value& from) {
  const auto* const text = from.as<std::string>();
  if (text != nullptr && is_named("headers", *text)) return 0;
  const std::optional<std::int64_t> percent = percentage_of(from);
  if (percent && *percent >= 1 && *percent <= 100) return static_cast<std::uint8_t>(*percent);
  if (percent)
    to.error(from.where, "bad sampling percentage, should be 1-100");
  else if (text != nullptr)
    to.error(from.where, "Failed to parse latency sample: strconv.Atoi: parsing " + quoted(*text) +
                             ": invalid syntax");
  else
    to.error(from.where, "Expected latency sample to be a string or map/struct, got " +
                             std::string(type_name(from)));
  return 0;
}

/// nats-server ignores unknown fields here.
std::optional<accounts::latency_tracking> read_latency(reading& to, const value& from) {
  accounts::latency_tracking made;
  const value* subject = &from;
  if (from.as<std::string>() == nullptr) {
    const map* const fields =
        expect_type<map>(to, from, "Expected latency entry to be a map/struct or string");
    if (fields == nullptr) return std::nullopt;
    subject = nullptr;
    for (const entry& field : *fields) {
      if (is_named("sampling", field.key)) made.sampling = read_latency_sampling(to, field.content);
      if (is_named("subject", field.key)) subject = &field.content;
    }
  }
  if (subject == nullptr) {
    to.error(from.where, "Latency subject required, but missing");
    return std::nullopt;
  }
  const auto* const text =
      expect_type<std::string>(to, *subject, "Expected latency subject to be a string");
  if (text == nullptr) return std::nullopt;
  made.subject = *text;
  return made;
}

/// An empty list restricts nothing, as in nats-server.
void read_importers(reading& to, const value& from, accounts::export_rule& into) {
  const auto* const list = from.as<array>();
  if (list == nullptr) return to.wrong_type(from, {array(), {}, false});
  std::vector<std::string> names;
  for (const value& element : *list)
    if (auto name = to.text(element)) names.push_back(std::move(*name));
  if (!names.empty()) into.importers = std::move(names);
}

/// Reads one entry of `exports`.
class export_reader {
 public:
  export_reader(reading& to, const position& where) : to_(to), made_{{}, false, where} {}

  /// returns: nothing if the entry names neither a stream nor a service.
  std::optional<written_export> read(const map& fields) && {
    for (const entry& field : fields)
      if (is_named("stream service", field.key)) read_subject(field);
    for (const entry& field : fields)
      if (!is_named("stream service", field.key)) read_option(field);
    if (!has_subject_) return std::nullopt;
    return std::move(made_);
  }

 private:
  void read_subject(const entry& field) {
    const bool is_service = is_named("service", field.key);
    const std::string kind = is_service ? "service" : "stream";
    const auto* const subject =
        expect_type<std::string>(to_, field.content, "Expected " + kind + " name to be string");
    if (subject == nullptr) return;
    if (has_subject_ && is_service != made_.is_service)
      return to_.error(field.content.where, "Detected " + kind + " " + quoted(*subject) +
                                                " but already saw a " +
                                                (is_service ? "stream" : "service"));
    has_subject_ = true;
    made_.is_service = is_service;
    made_.rule.subject = *subject;
    made_.where = field.content.where;
  }

  void read_option(const entry& field) {
    const value& content = field.content;
    accounts::export_rule& rule = made_.rule;
    if (is_named("accounts", field.key)) {
      read_importers(to_, content, rule);
    } else if (is_named("account_token_position", field.key)) {
      const std::int64_t token = to_.integer(content).value_or(0);
      rule.account_token_position =
          std::in_range<std::uint32_t>(token) ? static_cast<std::uint32_t>(token) : UINT32_MAX;
    } else if (is_named("response_type response", field.key)) {
      if (std::exchange(has_response_type_, true))
        to_.error(content.where, "Duplicate response type definition");
      else if (is_for_service(content, "response"))
        read_response_type(to_, content, rule);
    } else if (is_named("threshold response_threshold response_max_time response_time",
                        field.key)) {
      if (std::exchange(has_threshold_, true))
        to_.error(content.where, "Duplicate response threshold detected");
      else if (is_for_service(content, "response"))
        read_response_threshold(to_, content, rule);
    } else if (is_named("latency", field.key)) {
      if (is_for_service(content, "latency")) rule.latency = read_latency(to_, content);
    } else if (is_named("allow_trace", field.key)) {
      if (is_for_service(content, "allow_trace"))
        rule.allows_trace = to_.boolean(content).value_or(false);
    } else {
      to_.unknown(field);
    }
  }

  /// Reports an option of services in the export of a stream.
  bool is_for_service(const value& option, const std::string& name) {
    if (made_.is_service || !has_subject_) return true;
    to_.error(option.where, "Detected " + name + " directive on non-service");
    return false;
  }

  reading& to_;
  written_export made_;
  bool has_subject_ = false;
  bool has_response_type_ = false;
  bool has_threshold_ = false;
};

}  // namespace

std::vector<written_export> read_exports(reading& to, const value& from) {
  std::vector<written_export> all;
  const auto* const list = expect_type<array>(to, from, "Exports should be an array");
  if (list == nullptr) return all;
  for (const value& element : *list) {
    const map* const fields =
        expect_type<map>(to, element, "Export Items should be a map with type entry");
    if (fields == nullptr) continue;
    if (auto made = export_reader(to, element.where).read(*fields)) all.push_back(std::move(*made));
  }
  return all;
}

}  // namespace wirebird::config
