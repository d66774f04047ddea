#include "control/daemon/monitor/http/router.hh"

#include "control/daemon/monitor/text/subscription_text.hh"
#include "protocol/percent_encoding.hh"

#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>
#include <vector>

namespace wirebird::control {

namespace {

/// When a request counts in http_req_stats.
enum class counting { before_parameters, after_parameters, never };

struct endpoint {
  std::string_view path;
  std::string_view counted_as;
  counting when;
  page_plan (*plan)(const query&);
  bool is_own = false;  ///< nats-server has no such endpoint
};

constexpr endpoint endpoints[] = {
    {"/varz", "/varz", counting::before_parameters, plan_varz},
    {"/connz", "/connz", counting::after_parameters, plan_connz},
    {"/routez", "/routez", counting::after_parameters, plan_routez},
    {"/subsz", "/subsz", counting::before_parameters, plan_subsz},
    {"/subscriptionsz", "/subsz", counting::before_parameters, plan_subsz},
    {"/accountz", "/accountz", counting::before_parameters, plan_accountz},
    {"/accstatz", "/accstatz", counting::before_parameters, plan_accstatz},
    {"/gatewayz", "/gatewayz", counting::before_parameters, plan_gatewayz},
    {"/leafz", "/leafz", counting::before_parameters, plan_leafz},
    {"/jsz", "/jsz", counting::before_parameters, plan_jsz},
    {"/healthz", "/healthz", counting::before_parameters, plan_healthz},
    {"/ipqueuesz", "", counting::never, plan_ipqueuesz},
    {"/metrics", "", counting::never, plan_metrics, true},
    {"/workerz", "", counting::never, plan_workerz, true},
    {"/netz", "", counting::never, plan_netz, true},
    {"/servicez", "", counting::never, plan_servicez, true},
    {"/eventz", "", counting::never, plan_eventz, true},
    {"/trafficz", "", counting::never, plan_trafficz, true},
    {"/historyz", "", counting::never, plan_historyz, true},
    {"/streamz", "", counting::never, plan_streamz, true},
};

page plain_error(unsigned status, std::string text, bool no_sniff = false) {
  return {.status = status,
          .content_type = "text/plain; charset=utf-8",
          .body = std::move(text),
          .no_sniff = no_sniff};
}

/// Removes empty, `.` and `..` parts of a path; a slash at the end stays.
std::string cleaned(std::string_view path) {
  std::vector<std::string_view> parts;
  const bool ends_in_slash = path.ends_with('/');
  while (!path.empty()) {
    const std::size_t end = std::min(path.find('/'), path.size());
    const std::string_view part = path.substr(0, end);
    path.remove_prefix(std::min(end + 1, path.size()));
    if (part == ".." && !parts.empty()) parts.pop_back();
    if (!part.empty() && part != "." && part != "..") parts.push_back(part);
  }
  std::string made;
  for (const std::string_view part : parts) (made += '/') += part;
  if (made.empty() || ends_in_slash) made += '/';
  return made;
}

page moved_to(std::string location) {
  std::string text = "<a href=\"";
  for (const char letter : location) {
    if (letter == '"' || letter == '&' || letter == '<' || letter == '>' || letter == '\'')
      text += "&#" + std::to_string(static_cast<int>(letter)) + ";";
    else
      text += letter;
  }
  text += "\">Moved Permanently</a>.\n\n";
  page moved{.status = 301, .content_type = "text/html; charset=utf-8", .body = std::move(text)};
  moved.location = std::move(location);
  return moved;
}

/// Errors and warnings name streams, accounts and peers.
void omit_health_details(page_plan& plan) {
  plan.render = [inner = std::move(plan.render)](const snapshot& from) {
    page made = inner(from);
    made.body = made.status == 200 ? R"({"status":"ok"})" : R"({"status":"unavailable"})";
    return made;
  };
}

/// Dashboards for nats-server run on sites of their own, and read its endpoints from the browser.
void offer_to_other_sites(page_plan& plan) {
  plan.render = [inner = std::move(plan.render)](const snapshot& from) {
    page made = inner(from);
    made.is_for_other_sites = true;
    return made;
  };
}

}  // namespace

router::router(std::string_view base_path) {
  while (base_path.starts_with('/')) base_path.remove_prefix(1);
  while (base_path.ends_with('/')) base_path.remove_suffix(1);
  base_path_ = base_path;
}

std::variant<page_plan, page, tier_request> router::route(std::string_view target,
                                                          login_state login) {
  if (login == login_state::refused) ++login_refusals_["wrong"];
  if (login == login_state::throttled) ++login_refusals_["throttled"];
  target = without_host(target);
  const std::size_t mark = std::min(target.find('?'), target.size());
  const std::string_view written = target.substr(0, mark);
  const auto path = protocol::percent_decoded(written);
  if (!written.starts_with('/') || !path) return plain_error(400, "400 Bad Request");
  const std::string_view parameters = target.substr(std::min(mark + 1, target.size()));
  if (std::string clean = cleaned(written); clean != written) {
    if (!parameters.empty()) clean.append("?").append(parameters);
    return moved_to(std::move(clean));
  }
  const query asked(parameters);
  const std::string base = base_path_.empty() ? "" : "/" + base_path_;
  const bool lacks_login = login != login_state::not_required && login != login_state::accepted;
  // The health of one account or stream would reveal whether its name exists.
  if (lacks_login && (*path != base + "/healthz" || !asked.text("account").empty())) {
    if (login == login_state::missing) ++login_refusals_["missing"];
    return login != login_state::throttled
               ? plain_error(401, "401 Unauthorized: monitoring needs a valid login\n")
               : plain_error(429,
                             "429 Too Many Requests: too many failed logins from this address\n");
  }
  if (*path == (base.empty() ? "/" : base)) {
    ++requests_["/"];
    return plan_root(asked);
  }
  if (!path->starts_with(base)) return plain_error(404, "404 page not found\n", true);
  if (*path == base + "/tierz") return tier_request{asked};
  if (*path == base + "/findingz") return tier_request{asked, true};
  if (auto file = dashboard_file(std::string_view(*path).substr(base.size()))) return *file;
  const auto* const found =
      std::ranges::find(endpoints, path->substr(base.size()), &endpoint::path);
  if (found == std::end(endpoints)) return plain_error(404, "404 page not found\n", true);

  const auto count = [&] { ++requests_[std::string(found->counted_as)]; };
  try {
    if (found->when == counting::before_parameters) count();
    page_plan plan = found->plan(asked);
    if (found->when == counting::after_parameters) count();
    plan.may_stream = true;
    if (lacks_login) omit_health_details(plan);
    if (!found->is_own) offer_to_other_sites(plan);
    return plan;
  } catch (const bad_query& wrong) {
    return plain_error(400, wrong.what());
  }
}

std::string router::state() const {
  std::string text;
  for (const auto& [path, count] : requests_) text += path + " " + std::to_string(count) + "\n";
  for (const auto& [reason, count] : login_refusals_)
    if (count > 0) text += reason + " " + std::to_string(count) + "\n";
  return text;
}

void router::restore(std::string_view state) {
  while (!state.empty()) {
    const std::size_t end = std::min(state.find('\n'), state.size());
    const std::string_view line = state.substr(0, end);
    state.remove_prefix(std::min(end + 1, state.size()));
    const std::size_t blank = line.find(' ');
    if (blank == line.npos) continue;
    const std::string_view digits = line.substr(blank + 1);
    std::uint64_t count = 0;
    const auto parsed = std::from_chars(digits.data(), digits.data() + digits.size(), count);
    const bool is_ours =
        line.starts_with("/ ") || std::ranges::find(endpoints, line.substr(0, blank),
                                                    &endpoint::counted_as) != std::end(endpoints);
    if (parsed.ec != std::errc{}) continue;
    const std::string name(line.substr(0, blank));
    if (is_ours) requests_[name] = count;
    if (login_refusals_.contains(name)) login_refusals_[name] = count;
  }
}

page render(const page_plan& plan, const snapshot& from) {
  try {
    page made = plan.render(from);
    if (from.streams_list) made.stream = stream_with_lists(std::exchange(made.body, {}), from);
    return made;
  } catch (const list_failure& failure) {
    return plain_error(503, failure.what());
  } catch (const bad_query& wrong) {
    return plain_error(400, wrong.what());
  }
}

}  // namespace wirebird::control
