#include "control/commands/connect/context.hh"

#include "control/commands/command_line.hh"
#include "protocol/credentials/secret_file.hh"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <string_view>

#include <boost/json/parse.hpp>

namespace wirebird::commands {

namespace {

std::string nats_directory() {
  const std::string chosen = environment_text("XDG_CONFIG_HOME");
  return (chosen.empty() ? environment_text("HOME") + "/.config" : chosen) + "/nats";
}

/// Replaces a leading `~`, `$NAME` and `${NAME}`.
std::string expanded_path(std::string_view rest) {
  std::string path;
  if (rest.starts_with("~/")) {
    path = environment_text("HOME");
    rest.remove_prefix(1);
  }
  for (std::size_t sign = 0; (sign = rest.find('$')) != rest.npos;) {
    path += rest.substr(0, sign);
    rest.remove_prefix(sign + 1);
    const bool has_braces = rest.starts_with('{');
    if (has_braces) rest.remove_prefix(1);
    const std::string name(rest.begin(), std::ranges::find_if(rest, [](unsigned char one) {
                             return std::isalnum(one) == 0 && one != '_';
                           }));
    rest.remove_prefix(std::min(name.size() + (has_braces ? 1 : 0), rest.size()));
    path += name.empty() ? "$" : environment_text(name.c_str());
  }
  return path.append(rest);
}

connect_settings context_in(const boost::json::object& fields, const std::string& path,
                            bool needs_servers) {
  const auto field = [&](const char* key, boost::json::kind kind) -> const boost::json::value* {
    const boost::json::value* const found = fields.if_contains(key);
    if (found == nullptr || found->is_null()) return nullptr;
    if (found->kind() == kind) return found;
    throw failure(path + ": \"" + key + "\" must be a " + std::string(to_string(kind)));
  };
  const auto text = [&field](const char* key) {
    const boost::json::value* const found = field(key, boost::json::kind::string);
    return found == nullptr ? std::string() : std::string(found->get_string());
  };
  for (const char* key : {"nsc", "socks_proxy"})
    if (!text(key).empty())
      throw failure(path + ": \"" + key + "\" is not supported; --no-context ignores the context");
  const boost::json::value* const tls_first = field("tls_first", boost::json::kind::bool_);
  return {
      .servers = server_url::parse_list(needs_servers ? text("url") : ""),
      .login = {text("user"), text("password"), text("token"), expanded_path(text("creds")),
                expanded_path(text("nkey")), text("user_jwt")},
      .tls = {expanded_path(text("ca")), expanded_path(text("cert")), expanded_path(text("key"))},
      .tls_first = tls_first != nullptr && tls_first->get_bool(),
      .inbox_prefix = text("inbox_prefix")};
}

}  // namespace

std::string selected_context() {
  const std::string path = nats_directory() + "/context.txt";
  std::error_code error;
  if (std::filesystem::file_size(path, error) == 0 || error) return "";
  std::string name = read_secret(path);
  return name.erase(name.find_last_not_of(" \t") + 1).erase(0, name.find_first_not_of(" \t"));
}

connect_settings read_context(const std::string& name, bool needs_servers) {
  const bool is_path = name.find('/') != name.npos;
  const std::string path = is_path ? name : nats_directory() + "/context/" + name + ".json";
  std::error_code missing;
  if (!std::filesystem::exists(path, missing))
    throw failure("unknown context: there is no file " + terminal_text(path));
  boost::system::error_code error;
  const boost::json::value fields = boost::json::parse(read_text(path), error);
  if (error) throw failure(path + " is not valid JSON: " + error.message());
  if (!fields.is_object()) throw failure(path + " does not hold a JSON object");
  return context_in(fields.get_object(), path, needs_servers);
}

}  // namespace wirebird::commands
