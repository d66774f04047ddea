// Control's part of the catalogue of services: it starts the process, and names the accounts.
#include "control/daemon/service.hh"
#include "control/daemon/services/account_catalogues.hh"
#include "control/daemon/services_process/process.hh"

#include <algorithm>
#include <chrono>

namespace wirebird::control {

namespace {

/// The clients and links that would get a request to all services.
std::optional<list_request> discovery_subscriptions(const snapshot& from) {
  const list_request made{{.of_clients = true,
                           .of_links = true,
                           .rule = protocol::plane::subject_rule::receives,
                           .subject = stats_subject(from.server.discovery_prefix)}};
  return made.filter.is_valid() ? std::optional(made) : std::nullopt;
}

/// returns: the text of a watched_accounts, or none if the list has failed.
page render_watched_accounts(const snapshot& from) {
  if (!from.list) return {};
  watched_accounts found;
  // A subscriber of all subjects is no sign of a service, and need not see our requests.
  for (const listed_subscription& each : from.list->entries())
    if (each.subject().starts_with(from.server.discovery_prefix) && !from.account_of(each).empty())
      found.names.try_emplace(each.account_id, from.account_of(each));
  return {.body = found.to_text(services_packet::bytes_max - 1)};
}

}  // namespace

void service::start_services() {
  namespace plane = protocol::plane;
  const services_settings options = services_settings::parse(memory_->settings());
  if (!options.is_on) return;
  services_.emplace(
      loop_, options,
      services_link::callbacks{
          .on_wants_client = [this] { link_.send(plane::encode(plane::connect_client{})); },
          .on_wants_account =
              [this](std::uint32_t id) { link_.send(plane::encode(plane::connect_catalogue{id})); },
          .on_wants_listener = [this] { link_.send(plane::encode(plane::pass_gateway{})); },
          .on_end = [this] { end("the services process has ended", 1); }});
  find_service_accounts_in({});
}

void service::find_service_accounts_in(std::chrono::seconds delay) {
  service_accounts_.expires_after(delay);
  service_accounts_.async_wait([this](boost::system::error_code) {
    constexpr std::chrono::seconds interval{1};
    const settings server = settings::parse(memory_->settings());
    const auto is_other = [&server](const account_directory::entry& one) {
      return one.name != server.services_account && one.name != server.system_account;
    };
    // The catalogue's own login sees all there is, which saves the workers a walk.
    if (!server.auth_required && std::ranges::none_of(memory_->directory()->all(), is_other))
      return find_service_accounts_in(interval);
    page_plan plan{.rows = {}, .render = render_watched_accounts, .lists = discovery_subscriptions};
    show("", std::move(plan), [this, interval](const page& found) {
      if (!found.body.empty()) services_->tell_accounts(found.body);
      find_service_accounts_in(interval);
    });
  });
}

}  // namespace wirebird::control
