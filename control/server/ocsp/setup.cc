#include "control/server/ocsp/setup.hh"

#include "dataplane/tls/crypto/context.hh"
#include "protocol/hex.hh"

#include <algorithm>
#include <utility>

namespace wirebird::agent::ocsp {

namespace {

class context_source final : public tls::revocation_source {
 public:
  context_source(ocsp_thread& thread, peer_policy policy, std::vector<staple_plan> staples)
      : thread_(thread), policy_(std::move(policy)), staples_(std::move(staples)) {}

  bool awaits_staple() const noexcept override {
    return std::ranges::any_of(staples_,
                               [](const staple_plan& each) { return each.target->is_pending(); });
  }
  std::string staple_of(const x509_st& own) const override {
    for (const staple_plan& each : staples_)
      if (each.asked.subject.handle() == &own)
        if (result<response> latest = each.target->current()) return std::move(latest->der);
    return "";
  }
  bool checks_peers() const noexcept override {
    return policy_.rules.verifies || policy_.needs_status;
  }
  std::shared_ptr<const tls::revocation_verdict> check(tls::peer_evidence peer) const override {
    return thread_.check(policy_, std::move(peer));
  }

 private:
  ocsp_thread& thread_;
  peer_policy policy_;
  std::vector<staple_plan> staples_;
};

/// nats-server's place.
std::string staple_path(const config::options& options, const certificate& own) {
  if (options.ocsp.store_dir.empty()) return "";
  return options.ocsp.store_dir + "/ocsp/" + protocol::to_hex(own.fingerprint());
}

}  // namespace

result<std::unique_ptr<setup>> setup::make(const config::options& options, const setup* previous) {
  auto new_setup = std::make_unique<setup>();
  result<> added;
  const auto visit = [&](const std::optional<config::tls_block>& block, const char* kind, role as) {
    if (added && block && block->loaded)
      added = new_setup->add(options, *block, kind, as, previous);
  };
  visit(options.tls, "Client", role::client);
  visit(options.monitor.tls, "Monitoring", role::client);
  if (options.websocket.port) visit(options.websocket.tls, "Client", role::client);
  visit(options.mqtt.tls, "Client", role::client);
  visit(options.cluster.tls, "Router", role::link);
  visit(options.gateways.tls, "Gateway", role::link);
  for (const auto& each : options.gateways.remotes) visit(each.tls, "Gateway", role::link);
  visit(options.leaf.tls, "Leafnode", role::leaf);
  for (const auto& each : options.leaf.remotes) visit(each.tls, "Leafnode", role::leaf);
  if (!added) return std::unexpected(added.error());
  if (options.ocsp.cache) new_setup->cache_ = *options.ocsp.cache;
  if (std::ranges::none_of(new_setup->uses_, [](const use& each) {
        return each.policy.rules.verifies || each.policy.needs_status;
      }))
    new_setup->cache_.is_on = false;
  return new_setup;
}

result<> setup::add(const config::options& options, const config::tls_block& block,
                    const char* kind, role as, const setup* previous) {
  using config::ocsp_mode;
  const ocsp_mode mode = options.ocsp.mode.value_or(ocsp_mode::automatic);
  use new_use{block.loaded, {kind, block.ocsp_peer.value_or(config::ocsp_peer_options())}};
  for (std::size_t i = 0; as != role::leaf && i < block.certificates.size(); ++i) {
    const tls::identity& identity = block.loaded->identities()[i];
    const certificate own(*identity.certificate);
    const std::string& file = block.certificates[i].cert_file;
    if (mode != ocsp_mode::always && !own.must_staple()) continue;
    if (mode == ocsp_mode::off) {
      lines_.push_back({log_level::warning,
                        "Certificate at '" + file + "' has MustStaple but OCSP is disabled"});
      continue;
    }
    const tls::owned<x509_st> issuer = block.loaded->issuer_of(identity);
    if (!issuer) {
      std::string error = "OCSP stapling: no issuers found for certificate at '" + file +
                          "': append the issuer to that file, or add it to ca_file";
      if (!tolerates_missing_staples(options)) return std::unexpected(std::move(error));
      lines_.push_back({log_level::error, std::move(error)});
      continue;
    }
    const staple_plan* known = find(own);
    const bool is_first = known == nullptr;
    if (is_first && previous != nullptr) known = previous->find(own);
    new_use.staples.push_back(
        {.asked = {own, certificate(*issuer)},
         .cert_file = file,
         .urls = options.ocsp.urls.empty() ? own.responders() : options.ocsp.urls,
         .stored_at = staple_path(options, own),
         .must_be_good = mode != ocsp_mode::automatic,
         .target = known != nullptr ? known->target : std::make_shared<staple>()});
    if (is_first) staples_.push_back(new_use.staples.back());
  }
  if (!new_use.staples.empty()) {
    lines_.push_back(
        {log_level::info, std::string("OCSP Stapling enabled for ") + kind + " connections"});
    if (as == role::link)
      lines_.push_back(
          {log_level::warning,
           std::string(kind) +
               " connections that this server dials carry no OCSP staple, because OpenSSL cannot "
               "staple a client certificate: a nats-server that staples refuses them"});
    new_use.policy.needs_status = as == role::link && options.ocsp.mode.has_value();
    new_use.policy.urls = options.ocsp.urls;
  }
  if (!new_use.staples.empty() || new_use.policy.rules.verifies)
    uses_.push_back(std::move(new_use));
  return {};
}

const staple_plan* setup::find(const certificate& own) const {
  for (const staple_plan& each : staples_)
    if (each.asked.subject.fingerprint() == own.fingerprint()) return &each;
  return nullptr;
}

void setup::apply(ocsp_thread& thread) const {
  thread.use(staples_, cache_);
  for (const use& each : uses_)
    each.context->attach(std::make_unique<context_source>(thread, each.policy, each.staples));
}

}  // namespace wirebird::agent::ocsp
