#pragma once

#include "control/config/options.hh"
#include "dataplane/base/result.hh"

#include <string>

/// Chooses the store of a server whose options name none.
///
/// The *temporary directory* is the one that nats-server uses. The *durable directory* is the first
/// of STATE_DIRECTORY, WIREBIRD_DEFAULT_STORE, which our image sets, and the user's state
/// directory. A store is never moved, so that nats-server finds it again after a rollback.
namespace wirebird::agent {

struct store_choice {
  std::string store_dir;
  std::string warning{};  ///< set if the streams may vanish there
};

/// Reads both directories, and changes neither. Fails if both hold streams. wirebird calls it
/// before it starts the keeper, which does not get these variables.
result<store_choice> choose_store(const config::options&);

}  // namespace wirebird::agent
