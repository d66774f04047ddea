#pragma once

#include "control/commands/bundle/redactor.hh"

#include <string>

namespace wirebird::commands {

/// What a bundle takes from a server's configuration file.
struct bundled_configuration {
  std::string error{};      ///< why the server would refuse the file; it may quote secrets
  std::string effective{};  ///< all options, with variables in place of secrets
  std::string log_file{};
  std::string monitor_url{};  ///< empty without a fixed monitoring port
  std::string monitor_base_path{};
  std::string monitor_ca_file{};
  std::string monitor_login{};  ///< `USER:PASSWORD` or `:TOKEN`; empty if the file has only hashes
};

/// Reads the file as the server does, and tells `secrets` of those in it and in the files it names.
[[nodiscard]] bundled_configuration read_for_bundle(const std::string& path, redactor& secrets);

}  // namespace wirebird::commands
