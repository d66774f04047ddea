#pragma once

#include "control/config/rows/row.hh"

/// The block `proxies`.
namespace wirebird::config {

void read_trusted_proxies(reading&, const entry&);
extern const block_of<auth::rules> proxies_fields;

}  // namespace wirebird::config
