#include "control/config/rows/address.hh"
#include "control/config/rows/meanings.hh"
#include "control/config/rows/monitor_logins.hh"
#include "control/config/rows/types.hh"
#include "control/config/rows/unix_socket.hh"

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

constexpr auto control_rows = rows_for<options, &options::control>({
    {"control", custom<read_mode, mode>("spawn or external"),
     "spawn: we start wirebird-control; external: a service manager does (default: spawn)", refused,
     with_flag("control", "mode")},
    {"control_link", read_by<read_socket_path, &control_plane::link>("path, 107 bytes at most"),
     "Socket on which an external wirebird-control connects", refused,
     compared_as<canonical_path, &options::control, &control_plane::link>,
     with_flag("control_link", "path")},
    {"control_socket", read_by<read_socket_path, &control_plane::socket>("path, 107 bytes at most"),
     "HTTP of wirebird-control for operators of this machine, with commands", refused,
     compared_as<canonical_path, &options::control, &control_plane::socket>,
     with_flag("control_socket", "path")},
    {"control_listen", read_by<read_control_listen, &control_plane::listen>("address:port"),
     "HTTP of wirebird-control on the kernel's network", refused,
     with_flag("control_listen", "addr:port")},
    {"monitor_allow", read_by<read_monitor_allow, &control_plane::allow>("list of ADDRESS/LENGTH"),
     "Networks that may use monitoring, e.g. 10.0.0.0/8,127.0.0.1 (default: all)", applied,
     omit_default, with_flag("monitor_allow", "networks")},
    {"monitor_cors_origins", as_web_origins<&control_plane::cors_origins>,
     "Origins whose web pages may read monitoring (default: only those on the loopback)", applied,
     omit_default, unless_variable, with_flag("monitor_cors_origins", "origins")},
    {"monitor_authorization",
     custom<read_monitor_logins, monitor_logins_value, &control_plane::logins>("block"),
     "Users and a token, one of which monitoring requires (default: no login)",
     judged_by(compare_monitor_logins, "changes"), monitor_login_fields},
    {"capture_dir", as_text<&control_plane::capture_dir>,
     "Folder for files of captured frames (default: no captures)", applied,
     with_flag("capture_dir", "dir")},
});

}  // namespace

constexpr option_table control_table{"Control Options", "", control_rows};

}  // namespace wirebird::config
