#include "control/config/rows/unix_socket.hh"

#include "control/config/rows/meanings.hh"
#include "control/config/rows/types.hh"
#include "protocol/shm/ring.hh"

#include <algorithm>

namespace wirebird::config {

namespace {

std::optional<std::string> text_or_digits(reading& to, const value& given) {
  if (const auto* const number = given.as<std::int64_t>()) return std::to_string(*number);
  return to.text(given);
}

void read_unix_path(reading& to, const entry& one, std::string& path) {
  read_socket_path(to, one, path);
  if (path.find('\0') != std::string::npos)
    to.error(one.content.where, "unix_socket path has a NUL byte");
}

std::string octal_mode(std::uint32_t bits) {
  std::string text = "0";
  for (const unsigned shift : {6U, 3U, 0U}) text += std::to_string(bits >> shift & 7);
  return text;
}

/// The digits are octal with or without quotes, as for chmod. YAML tools such as Helm convert 0660
/// to the decimal 432. No such number exceeds 511, so its octal reading always restricts the owner.
void read_unix_mode(reading& to, const entry& one) {
  const auto text = text_or_digits(to, one.content);
  if (!text) return;
  std::uint32_t& bits = to.into.unix_socket.mode;
  bits = parse_number<std::uint32_t>(*text, 8).value_or(UINT32_MAX);
  const bool is_octal = bits <= 0777;
  const auto* const number = one.content.as<std::int64_t>();
  if (is_octal && (number == nullptr || (bits & 0600) == 0600)) return;
  std::string reason = "unix_socket mode " + quoted(*text) + " is not an octal mode up to 0777";
  if (is_octal)
    reason =
        "unix_socket mode " + *text + " is read as octal, and denies the owner reading or writing";
  if (number != nullptr && *number >= 0600 && *number <= 0777)
    reason += ": if a YAML tool has converted the mode to decimal, write mode: " +
              quoted(octal_mode(static_cast<std::uint32_t>(*number))) + " with the quotes";
  else if (is_octal)
    reason += ": write the octal digits in quotes, such as mode: \"0660\"";
  to.error(one.content.where, reason);
}

std::optional<value> unix_mode(const options& of) {
  return as_value(octal_mode(of.unix_socket.mode));
}

void read_unix_group(reading& to, const entry& one) {
  to.into.unix_socket.group = text_or_digits(to, one.content).value_or("");
}

void read_shm_ring_size(reading& to, const entry& one) {
  const auto bytes = to.integer(one.content);
  if (!bytes) return;
  if (!protocol::shm::is_ring_size(static_cast<std::size_t>(*bytes)))
    return to.error(one.content.where,
                    "unix_socket ring_size must be a power of two from 64KB to 64MB");
  to.into.unix_socket.ring_size = static_cast<std::uint32_t>(*bytes);
}

constexpr auto unix_socket_rows = rows_for<options, &options::unix_socket>({
    {"path", read_by<read_unix_path, &unix_socket_options::path>("path, 107 bytes at most"),
     "Unix socket for clients on this machine (default: none)", refused_as("unix_socket path"),
     compared_as<canonical_path, &options::unix_socket, &unix_socket_options::path>,
     with_flag("unix_socket", "path")},
    {"mode", custom<read_unix_mode, unix_mode>("octal digits"),
     "Permissions of the socket; a client needs write access", refused_as("unix_socket mode")},
    {"group", read_by<read_unix_group, &unix_socket_options::group>("name or number"),
     "Group of the socket (default: that of the server)", refused_as("unix_socket group")},
    {"user", as_text<&unix_socket_options::user>,
     "NATS user of its clients that send no credentials", applied_as("Reloaded: unix_socket user")},
    {"shared_memory", as_boolean<&unix_socket_options::shared_memory>,
     "Its clients may switch to shared memory", refused_as("unix_socket shared_memory")},
    {"ring_size",
     read_by<read_shm_ring_size, &unix_socket_options::ring_size>("power of two from 64KB to 64MB"),
     "Bytes of shared memory for each client and direction", refused_as("unix_socket ring_size")},
});

}  // namespace

constexpr option_table unix_socket_table{
    "Unix Socket Options", "unix_socket", unix_socket_rows, inherited, "", [](const options& of) {
      return !of.unix_socket.path.empty();
    }};

void read_socket_path(reading& to, const entry& one, std::string& field) {
  constexpr std::size_t path_bytes_max = 107;
  read_text(to, one, field);
  if (field.size() > path_bytes_max)
    to.error(one.content.where, one.key + ": the path of a socket has at most " +
                                    std::to_string(path_bytes_max) + " bytes");
}

void settle_unix_socket(reading& to) {
  options& run = to.into;
  const unix_socket_options& wanted = run.unix_socket;
  if (wanted.path.empty()) return;
  if (wanted.path == run.control.socket || wanted.path == run.control.link)
    to.error("unix_socket needs another path than control_socket and control_link");
  auth::rules& logins = run.authorization;
  logins.local_user = wanted.user;
  logins.local_needs_secret =
      run.tls && run.tls->rules.verifies_clients && !run.tls->rules.allows_plain;
  if (!wanted.user.empty() && std::ranges::count(logins.users, wanted.user, &auth::user::name) == 0)
    to.error("unix_socket user " + quoted(wanted.user) +
             " is not a user of the authorization block or of an account");
}

}  // namespace wirebird::config
