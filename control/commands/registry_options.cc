#include "control/commands/registry_options.hh"

#include "control/commands/connect/options.hh"
#include "control/registry/registry.hh"

namespace wirebird::commands {

namespace {

/// `name`: `etcd` or `consul`, with which the options begin.
std::vector<control::http_endpoint> registry_endpoints(const std::string& name,
                                                       const std::vector<std::string>& urls,
                                                       const tls_files& files) {
  if (!files.key_file.empty() && files.cert_file.empty())
    throw failure("--" + name + "_key_file needs --" + name + "_cert_file", exit_usage);
  std::vector<control::http_endpoint> made;
  for (const std::string& url : urls) {
    made.push_back(control::http_endpoint::parse(without_login(url)));
    const std::string each = name + " URL " + std::to_string(made.size());
    if (made.back().port == 0)
      throw failure(each + " is not of the form [http://|https://]HOST:PORT", exit_usage);
    if (!made.back().is_secure && files != tls_files{})
      throw failure("TLS files for " + name + " need https:// in " + each, exit_usage);
  }
  return made;
}

}  // namespace

void registry_options::add_to(command_line& line) {
  line.add("etcd", value_of(etcd_, "URL")->composing(), "a member of the tier's etcd");
  line.add("consul", value_of(consul_, "URL")->composing(), "an agent of the tier's Consul");
  line.add("service", value_of(others_.service, "NAME"),
           "name of the tier's servers in etcd and Consul (default: nats)");
  line.add("etcd_user", value_of(others_.etcd_user, "NAME"), "user of etcd");
  line.add("etcd_password_file", value_of(others_.etcd_password_file, "FILE"),
           "file with the user's password");
  line.add("consul_token_file", value_of(others_.consul_token_file, "FILE"),
           "file with the token for Consul");
  line.add("etcd_ca_file", value_of(others_.etcd_tls.ca_file, "FILE"),
           "authorities that sign etcd's certificate (default: those of the machine)");
  line.add("etcd_cert_file", value_of(others_.etcd_tls.cert_file, "FILE"),
           "client certificate for etcd");
  line.add("etcd_key_file", value_of(others_.etcd_tls.key_file, "FILE"),
           "its key (default: in the certificate's file)");
  line.add("consul_ca_file", value_of(others_.consul_tls.ca_file, "FILE"),
           "authorities that sign Consul's certificate (default: those of the machine)");
  line.add("consul_cert_file", value_of(others_.consul_tls.cert_file, "FILE"),
           "client certificate for Consul");
  line.add("consul_key_file", value_of(others_.consul_tls.key_file, "FILE"),
           "its key (default: in the certificate's file)");
}

control::discovery_settings registry_options::settings() const {
  if (!control::is_service_name(others_.service))
    throw wrong_value("--service takes up to 64 letters, digits, - and _", others_.service);
  control::discovery_settings made = others_;
  made.etcd = registry_endpoints("etcd", etcd_, made.etcd_tls);
  made.consul = registry_endpoints("consul", consul_, made.consul_tls);
  return made;
}

std::vector<control::host_port> addresses_of(const std::vector<std::string>& texts) {
  std::vector<control::host_port> made;
  for (const std::string& url : texts) {
    const std::string each = without_login(url);
    made.push_back(control::host_port::parse(each));
    if (made.back().port == 0 || control::http_endpoint::parse(each).is_secure)
      throw failure("URL " + std::to_string(made.size()) + " is not of the form [http://]HOST:PORT",
                    exit_usage);
  }
  return made;
}

}  // namespace wirebird::commands
