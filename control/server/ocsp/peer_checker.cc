#include "control/server/ocsp/peer_checker.hh"

#include <utility>

namespace wirebird::agent::ocsp {

namespace {

constexpr std::size_t waiting_checks_max = 4096;

question question_of(const peer_check& one) {
  return {certificate(*one.peer.chain[one.link]), certificate(*one.peer.chain[one.link + 1])};
}

}  // namespace

void peer_checker::advance(const std::shared_ptr<peer_check>& one) {
  const std::size_t length = one->peer.chain.size();
  if (length < (one->policy.needs_status ? 2U : 1U) &&
      !on_failure(*one, "The certificate has no verified issuer"))
    return;
  for (; one->link + 1 < length; ++one->link)
    if (!check_link(one)) return;
  one->outcome->is_admitted = true;
  one->outcome->is_known = true;
}

bool peer_checker::check_link(const std::shared_ptr<peer_check>& one) {
  const peer_policy& policy = one->policy;
  const question asked = question_of(*one);
  std::vector<std::string> urls = asked.subject.responders();
  if (policy.needs_status && one->link == 0) {
    const result<response> stapled = asked.verify(one->peer.staple);
    if (stapled && stapled->is_current(policy.rules.default_lifetime, policy.rules.clock_skew))
      return on_status(*one, stapled->says);
    urls.insert(urls.begin(), policy.urls.begin(), policy.urls.end());
  } else if (!policy.rules.verifies || urls.empty()) {
    return true;
  }
  const response_cache::finding found = cache_.find(asked, policy.rules);
  if (found.current) return on_status(*one, *found.current);
  if (waiting_ >= waiting_checks_max)
    return on_outcome(*one, {std::unexpected("too many handshakes wait for responders"), false},
                      found.was_revoked);
  ++waiting_;
  client_.ask(asked, std::move(urls), policy.rules.timeout,
              [this, one, was_revoked = found.was_revoked](const responder_client::outcome& got) {
                --waiting_;
                if (!on_outcome(*one, got, was_revoked)) return;
                ++one->link;
                advance(one);
              });
  return false;
}

bool peer_checker::on_outcome(peer_check& one, const responder_client::outcome& got,
                              bool was_revoked) {
  const config::ocsp_peer_options& rules = one.policy.rules;
  if (!got.was_reached)
    return on_failure(
        one, "Failed OCSP response fetch",
        got.verified.error() + (was_revoked ? "; its last status was revoked" : ""),
        rules.allows_unreachable && !was_revoked ? "allow_when_ca_unreachable" : nullptr);
  if (!got.verified) return on_failure(one, "Failed OCSP response parse", got.verified.error());
  if (!got.verified->is_current(rules.default_lifetime, rules.clock_skew))
    return on_failure(one, "OCSP response not in effectivity window");
  cache_.store(question_of(one), *got.verified);
  return on_status(one, got.verified->says);
}

bool peer_checker::on_status(peer_check& one, status says) {
  return says == status::good || (says == status::unknown && one.policy.rules.unknown_is_good) ||
         on_failure(one, "Invalid OCSP response status: " + status_name(says));
}

bool peer_checker::on_failure(peer_check& one, const std::string& reason, const std::string& detail,
                              const char* excuse) {
  rejection rejected{one.policy.kind, one.peer.is_server, {}, one.link, reason};
  for (const auto& each : one.peer.chain) rejected.chain.emplace_back(*each);
  std::string text = reason;
  if (!rejected.chain.empty()) text += " for [" + rejected.chain[one.link].subject() + "]";
  if (!detail.empty()) text += ": " + detail;
  if (one.policy.rules.only_warns) excuse = "warn_only";
  if (excuse != nullptr) {
    if (!out_.is_full()) out_.peer_warnings.push_back(text + "; allowed by " + excuse);
    return true;
  }
  one.outcome->reason = rejected.summary() + ": " + text;
  one.outcome->is_known = true;
  if (!rejected.chain.empty() && !out_.is_full()) out_.rejections.push_back(std::move(rejected));
  return false;
}

}  // namespace wirebird::agent::ocsp
