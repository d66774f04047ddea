#include "control/config/rows/address.hh"
#include "control/config/rows/types.hh"
#include "control/config/rows/unix_socket.hh"

#include <array>

namespace wirebird::config {

namespace {

void read_mode(reading& to, const entry& one) {
  const auto text = to.text(one.content);
  if (!text) return;
  if (*text != "spawn" && *text != "external")
    to.error(one.content.where, "control " + quoted(*text) + " is neither spawn nor external");
  to.into.control.external = *text == "external";
}

void read_control_listen(reading& to, const entry& one) {
  read_endpoint(to, one, "control_listen", to.into.control.listen);
}

void read_monitor_allow(reading& to, const entry& one) {
  to.into.control.allow = read_networks(to, one, "monitor_allow", "read pages");
}

std::optional<value> mode(const options& of) {
  return as_value(std::string(of.control.external ? "external" : "spawn"));
}

/// An empty list is an error in a file, so no list is not printed as one.
std::optional<value> monitor_allow(const options& of) {
  return of.control.allow.empty() ? std::nullopt : as_value(of.control.allow);
}

void read_link(reading& to, const entry& one) {
  read_socket_path(to, one, to.into.control.link);
}
void read_socket(reading& to, const entry& one) {
  read_socket_path(to, one, to.into.control.socket);
}

constexpr std::array control_table{
    option{"control",
           "control",
           "mode",
           {"spawn or external", flag_kind::text, read_mode, mode},
           refused,
           "spawn: we start wirebird-control; external: a service manager does (default: spawn)"},
    option{"control_link",
           "control_link",
           "path",
           {"path, 107 bytes at most", flag_kind::text, read_link,
            current<&options::control, &control_plane::link>},
           refused,
           "Socket on which an external wirebird-control connects"},
    option{"control_socket",
           "control_socket",
           "path",
           {"path, 107 bytes at most", flag_kind::text, read_socket,
            current<&options::control, &control_plane::socket>},
           refused,
           "HTTP of wirebird-control for operators of this machine, with commands"},
    option{"control_listen",
           "control_listen",
           "addr:port",
           {"address:port", flag_kind::text, read_control_listen,
            current<&options::control, &control_plane::listen>},
           refused,
           "HTTP of wirebird-control on the kernel's network"},
    option{"monitor_allow",
           "monitor_allow",
           "networks",
           {"list of ADDRESS/LENGTH", flag_kind::text, read_monitor_allow, monitor_allow},
           applied,
           "Networks that may use monitoring, e.g. 10.0.0.0/8,127.0.0.1 (default: all)"},
    option{"capture_dir", "capture_dir", "dir",
           as_text<&options::control, &control_plane::capture_dir>, applied,
           "Folder for files of captured frames (default: no captures)"},
};

}  // namespace

std::span<const option> control_rows() noexcept {
  return control_table;
}

}  // namespace wirebird::config
