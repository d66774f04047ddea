#pragma once

#include "client/settings.hh"

namespace wirebird::commands {

using client::connect_settings;
using client::login_settings;
using client::new_id;
using client::server_url;

}  // namespace wirebird::commands
