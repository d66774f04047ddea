#include "control/commands/registry_options.hh"

#include "control/discovery/registry.hh"

namespace wirebird::commands {

void registry_options::add_to(command_line& line) {
  others_.service = "nats";
  line.add("etcd", value_of(etcd_, "URL")->composing(), "a member of the tier's etcd");
  line.add("consul", value_of(consul_, "URL")->composing(), "an agent of the tier's Consul");
  line.add("service", value_of(others_.service, "NAME"),
           "name of the tier's servers in etcd and Consul (default: nats)");
  line.add("etcd_user", value_of(others_.etcd_user, "NAME"), "user of etcd");
  line.add("etcd_password_file", value_of(others_.etcd_password_file, "FILE"),
           "file with the user's password");
  line.add("consul_token_file", value_of(others_.consul_token_file, "FILE"),
           "file with the token for Consul");
}

control::discovery_settings registry_options::settings() const {
  if (!control::is_service_name(others_.service))
    throw failure("--service takes up to 64 letters, digits, - and _", exit_usage);
  control::discovery_settings made = others_;
  made.etcd = addresses_of(etcd_);
  made.consul = addresses_of(consul_);
  return made;
}

std::vector<control::host_port> addresses_of(const std::vector<std::string>& texts) {
  std::vector<control::host_port> made;
  for (const std::string& each : texts) {
    made.push_back(control::host_port::parse(each));
    if (made.back().port == 0 || each.starts_with("https:"))
      throw failure(each + " is not of the form [http://]HOST:PORT", exit_usage);
  }
  return made;
}

}  // namespace wirebird::commands
