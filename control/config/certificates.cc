#include "control/config/certificates.hh"

#include "control/config/rows/gateway.hh"
#include "control/config/rows/leafnodes.hh"
#include "control/jwt/keys.hh"
#include "dataplane/tls/crypto/context.hh"

#include <optional>
#include <utility>

namespace wirebird::config {

namespace {

result<std::shared_ptr<const tls::context>> load_context(const tls_block& block,
                                                         const sources& from) {
  std::string error;
  const auto content_of = [&](const std::string& path) {
    result<std::string> file = from.open(path);
    if (error.empty() && !file) error = "open " + path + ": " + file.error();
    return std::move(file).value_or("");
  };
  tls::credentials files;
  for (const tls_block::key_pair& each : block.certificates)
    files.own.push_back({content_of(each.cert_file), auth::secret(content_of(each.key_file))});
  if (!error.empty()) return std::unexpected("error parsing X509 certificate/key pair: " + error);
  if (!block.ca_file.empty()) files.authorities = content_of(block.ca_file);
  if (!error.empty()) return std::unexpected(error);
  return tls::context::make(block.rules, files);
}

/// The file is read again for each attempt to connect, so a fault does not stop the server.
void check_credentials(options& run, const std::string& path, const sources& from) {
  const result<std::string> file = from.open(path);
  if (!file)
    run.notes.push_back("cannot read the leafnode credentials " + path + ": " + file.error());
  else if (const auto found = jwt::read_credentials(*file); !found)
    run.notes.push_back("invalid leafnode credentials in " + path + ": " + found.error());
}

}  // namespace

std::vector<std::string> load_certificates(options& run, const sources& from) {
  std::vector<std::string> errors;
  const auto load = [&](std::optional<tls_block>& block) {
    if (!block) return;
    const auto context = load_context(*block, from);
    block->loaded = context.value_or(nullptr);
    if (!context) errors.push_back(block->place + context.error());
  };
  load(run.tls);
  if (errors.empty()) load(run.monitor.tls);  // it has the same files
  load(run.cluster.tls);
  load(run.websocket.tls);
  if (errors.empty()) {
    load(run.mqtt.tls);
    if (!errors.empty() && run.ignore_unsupported) {
      run.notes.push_back(errors.front() + "; mqtt is ignored");
      run.mqtt = {};
      errors.clear();
    }
  }
  if (errors.empty() && run.leaf.is_on()) {
    if (run.leaf.port) load(run.leaf.tls);
    load(run.leaf.usual_remote_tls);
    for (remote_hub& each : run.leaf.remotes) {
      load(each.tls);
      if (each.proxy) load(each.proxy->tls);
      if (!each.credentials.empty()) check_credentials(run, each.credentials, from);
    }
    if (!errors.empty() && drop_faulty_leaf_nodes(run, errors.front())) errors.clear();
  }
  if (!errors.empty() || !run.gateways.is_on()) return errors;
  load(run.gateways.tls);
  for (remote_gateway& each : run.gateways.remotes) load(each.tls);
  if (!errors.empty() && drop_faulty_gateways(run, errors.front())) errors.clear();
  return errors;
}

}  // namespace wirebird::config
