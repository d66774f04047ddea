#pragma once

#include "control/config/rows/row.hh"
#include "protocol/mapping/subject_mappings.hh"

/// The block `mappings`, at the top level and in an account.
namespace wirebird::config {

/// Mappings with errors are reported and left out.
[[nodiscard]] protocol::subject_mappings read_mappings(reading&, const entry&);
[[nodiscard]] value mappings_value(const protocol::subject_mappings&);
extern const block_of<struct weighted_destination> destination_fields;

}  // namespace wirebird::config
