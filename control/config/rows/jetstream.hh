#pragma once

#include "control/config/rows/row.hh"

#include <string_view>

/// The options that the storage engine serves: `jetstream`, `mqtt`, and `jetstream` in an account.
namespace wirebird::config {

/// Once file and flags are read: interprets these options. They are checked only if JetStream is
/// on, and with `ignore_unsupported` an error turns it off, because earlier releases ignored them.
void settle_jetstream(reading&);

/// Whether the engine replicates with others. It then dials one route to Wirebird for all accounts;
/// otherwise it dials one leaf connection for each, since a route would make it drop its streams.
[[nodiscard]] bool has_clustered_engine(const options&) noexcept;

/// Whether `jetstream { limits }` means the same in both.
[[nodiscard]] bool has_same_limits_block(const options&, const options&);

/// The value of `jetstream` in the block of an account.
[[nodiscard]] value limits_value(const jetstream_limits&);
extern const block_of<jetstream_limits> account_storage_fields;

}  // namespace wirebird::config
