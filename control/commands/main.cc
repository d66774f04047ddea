// wirebird-client: what `wirebird COMMAND` runs.
#include "client/failure.hh"
#include "control/commands/command_line.hh"
#include "control/commands/commands.hh"
#include "control/config/flags/client_commands.hh"
#include "control/os/hidden_arguments.hh"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <exception>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace wirebird::commands;
namespace config = wirebird::config;

struct command {
  std::string_view name;
  int (*run)(const std::vector<std::string>&);
};

constexpr std::array all{
    command{"pub", publish},   command{"sub", subscribe},     command{"req", request},
    command{"reply", reply},   command{"services", services}, command{"register", register_service},
    command{"reload", reload}, command{"status", status},     command{"check", check_tier},
    command{"top", top},       command{"trace", trace},       command{"bundle", bundle},
    command{"lb", balance},    command{"bench", bench},       command{"host", manage_host},
};
static_assert(std::ranges::equal(all, config::client_commands, {}, &command::name,
                                 &config::client_command::name));

int run(std::span<const char* const> given) {
  const std::size_t at = config::count_connection_options(given);
  const auto* const found = at < given.size() ? config::find_client_command(given[at]) : nullptr;
  if (found == nullptr)
    throw failure("Usage: wirebird COMMAND [--help]\n\n" + config::client_command_list(),
                  exit_usage);
  const auto options = given.first(at), rest = given.subspan(at + 1);
  std::vector<std::string> arguments(rest.begin(), rest.end());
  // A first word such as the mode of bench stays first.
  const bool has_word = !arguments.empty() && !arguments.front().starts_with('-');
  arguments.insert(arguments.begin() + (has_word ? 1 : 0), options.begin(), options.end());
  return all.at(static_cast<std::size_t>(found - config::client_commands.data())).run(arguments);
}

}  // namespace

int main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);
  try {
    // --user is a token if there is no password.
    const wirebird::agent::hidden_arguments arguments({argv, argv + argc},
                                                      {"password", "token", "login", "user"});
    return run(arguments.given().subspan(1));
  } catch (const help& wanted) {
    std::fputs(wanted.text.c_str(), stdout);
    return exit_done;
  } catch (const failure& why) {
    std::fprintf(stderr, "wirebird: %s\n", why.what());
    return why.code;
  } catch (const wirebird::client::failure& why) {
    std::fprintf(stderr, "wirebird: %s\n", why.what());
    return why.kind == wirebird::client::cause::invalid ? exit_usage : exit_failure;
  } catch (const std::exception& why) {
    std::fprintf(stderr, "wirebird: %s\n", why.what());
    return exit_failure;
  }
}
