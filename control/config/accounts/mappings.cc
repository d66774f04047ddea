#include "control/config/accounts/mappings.hh"

#include "control/config/accounts/fields.hh"

#include <utility>

namespace wirebird::config {

struct weighted_destination {
  std::string subject;
  std::optional<std::uint8_t> weight;
  std::string cluster;
};

namespace {

std::optional<std::uint8_t> read_weight(reading& to, const entry& one) {
  const std::optional<std::int64_t> weight = percentage_of(one.content);
  if (weight && *weight >= 0 && *weight <= 100) return static_cast<std::uint8_t>(*weight);
  const auto* const text = one.content.as<std::string>();
  if (!weight && text == nullptr) {
    to.error(one.content.where, "Unknown entry type for weight of " + printed(one.content));
    return std::nullopt;
  }
  const std::string shown = weight ? std::to_string(*weight) : quoted(*text);
  to.error(one.content.where, "Invalid weight " + shown + " for mapping destination");
  return std::nullopt;
}

std::optional<weighted_destination> read_destination(reading& to, const value& from) {
  const map* const fields = from.as<map>();
  if (fields == nullptr) {
    to.error(from.where, "Expected an entry for the mapping destination");
    return std::nullopt;
  }
  weighted_destination destination;
  for (const entry& field : *fields) {
    if (!destination_fields.read_field(to, field, destination)) {
      to.error(field.content.where, "Unknown field " + quoted(field.key) +
                                        " for mapping destination" +
                                        spelling_hint(destination_fields.rows, field.key));
      return std::nullopt;
    }
    if (is_named("weight", field.key) && !destination.weight) return std::nullopt;
  }
  if (destination.weight) return destination;
  to.error(from.where, "Missing weight for mapping destination " + quoted(destination.subject));
  return std::nullopt;
}

/// The value is one subject, one weighted destination, or a list of those.
protocol::subject_mapping read_mapping(reading& to, const entry& one) {
  protocol::subject_mapping mapping(one.key);
  const auto report = [&](const std::string& context, const std::string& reason) {
    if (reason.empty()) return;
    to.error(one.content.where,
             "Error adding mapping for " + quoted(one.key) + context + " : " + reason);
  };
  if (const auto* const subject = one.content.as<std::string>()) {
    report(" to " + quoted(*subject), mapping.add(*subject, 100, ""));
    return mapping;
  }
  for (const value& element : elements_of(one.content))
    if (const auto found = read_destination(to, element); found && found->weight)
      report("", mapping.add(found->subject, *found->weight, found->cluster));
  return mapping;
}

constexpr auto destination_rows = rows_for<weighted_destination>({
    {"destination dest", as_text<&weighted_destination::subject>,
     "Subject to which the key of the mapping leads"},
    {"weight", read_by<read_weight, &weighted_destination::weight>("percentage"),
     "Share of the messages"},
    {"cluster", as_text<&weighted_destination::cluster>,
     "Cluster in which this destination applies (default: all)", omit_default},
});

}  // namespace

constexpr block_of<weighted_destination> destination_fields("Mapping Destination", destination_rows,
                                                            true);

protocol::subject_mappings read_mappings(reading& to, const entry& block) {
  const map* const entries = to.fields(block.content);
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

value mappings_value(const protocol::subject_mappings& mappings) {
  map entries;
  for (const protocol::subject_mapping& mapping : mappings.all()) {
    array list;
    for (const protocol::mapping_destination& each : mapping.destinations())
      list.push_back(
          destination_fields.print({each.transform.destination(), each.weight, each.cluster}));
    entries.push_back({mapping.source(), {std::move(list)}});
  }
  return {std::move(entries)};
}

}  // namespace wirebird::config
