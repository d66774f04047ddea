#pragma once

#include "control/config/rows/reading.hh"
#include "protocol/mapping/subject_mappings.hh"

/// The block `mappings`, at the top level and in an account.
namespace wirebird::config {

/// Mappings with errors are reported and left out.
[[nodiscard]] protocol::subject_mappings read_mappings(reading&, const value&);

}  // namespace wirebird::config
