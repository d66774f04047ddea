#pragma once

#include "protocol/json_writer.hh"

namespace wirebird::control {

using protocol::json_text;

}  // namespace wirebird::control
