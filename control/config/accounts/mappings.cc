#include "control/config/accounts/mappings.hh"

#include "control/config/accounts/fields.hh"

#include <span>
#include <utility>

namespace wirebird::config {

namespace {

struct weighted_destination {
  std::string subject;
  std::optional<std::uint8_t> weight;
  std::string cluster;
};

std::optional<std::uint8_t> read_weight(reading& to, const value& from) {
  const std::optional<std::int64_t> weight = percentage_of(from);
  if (weight && *weight >= 0 && *weight <= 100) return static_cast<std::uint8_t>(*weight);
  const auto* const text = from.as<std::string>();
  if (!weight && text == nullptr) {
    to.error(from.where, "Unknown entry type for weight of " + printed(from));
    return std::nullopt;
  }
  const std::string shown = weight ? std::to_string(*weight) : quoted(*text);
  to.error(from.where, "Invalid weight " + shown + " for mapping destination");
  return std::nullopt;
}

std::optional<weighted_destination> read_destination(reading& to, const value& from) {
  const map* const fields = from.as<map>();
  if (fields == nullptr) {
    to.error(from.where, "Expected an entry for the mapping destination");
    return std::nullopt;
  }
  weighted_destination made;
  for (const entry& field : *fields) {
    if (is_named("destination dest", field.key)) {
      made.subject = to.text(field.content).value_or("");
    } else if (is_named("cluster", field.key)) {
      made.cluster = to.text(field.content).value_or("");
    } else if (is_named("weight", field.key)) {
      made.weight = read_weight(to, field.content);
      if (!made.weight) return std::nullopt;
    } else {
      to.error(field.content.where,
               "Unknown field " + quoted(field.key) + " for mapping destination");
      return std::nullopt;
    }
  }
  if (made.weight) return made;
  to.error(from.where, "Missing weight for mapping destination " + quoted(made.subject));
  return std::nullopt;
}

/// The value is one subject, one weighted destination, or a list of those.
protocol::subject_mapping read_mapping(reading& to, const entry& one) {
  protocol::subject_mapping made(one.key);
  const auto report = [&](const std::string& context, const std::string& reason) {
    if (reason.empty()) return;
    to.error(one.content.where,
             "Error adding mapping for " + quoted(one.key) + context + " : " + reason);
  };
  if (const auto* const subject = one.content.as<std::string>()) {
    report(" to " + quoted(*subject), made.add(*subject, 100, ""));
    return made;
  }
  const auto* const list = one.content.as<array>();
  for (const value& element : list != nullptr ? std::span(*list) : std::span(&one.content, 1))
    if (const auto found = read_destination(to, element); found && found->weight)
      report("", made.add(found->subject, *found->weight, found->cluster));
  return made;
}

}  // namespace

protocol::subject_mappings read_mappings(reading& to, const value& from) {
  const map* const entries = to.fields(from);
  if (entries == nullptr) return {};
  std::vector<protocol::subject_mapping> all;
  all.reserve(entries->size());
  for (const entry& one : *entries) {
    if (protocol::is_valid_pattern(one.key))
      all.push_back(read_mapping(to, one));
    else
      to.error(one.content.where, "Subject " + quoted(one.key) + " is not a valid subject");
  }
  return protocol::subject_mappings(std::move(all));
}

}  // namespace wirebird::config
