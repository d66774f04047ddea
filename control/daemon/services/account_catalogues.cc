#include "control/daemon/services/account_catalogues.hh"

#include <algorithm>
#include <sstream>
#include <utility>

namespace wirebird::control {

/// The number of omitted accounts, and then each id and name. No name has white space.
std::string watched_accounts::to_text(std::size_t bytes_max) const {
  constexpr std::size_t number_bytes_max = 21;
  std::string list;
  std::size_t listed = 0;
  for (const auto& [id, name] : names) {
    if (listed == accounts_max || list.size() + name.size() + 2 * number_bytes_max > bytes_max)
      break;
    list.append(" ").append(std::to_string(id)).append(" ").append(name);
    ++listed;
  }
  return std::to_string(omitted + names.size() - listed) + list;
}

watched_accounts watched_accounts::parse(std::string_view text) {
  std::istringstream words{std::string(text)};
  watched_accounts made;
  words >> made.omitted;
  std::string name;
  for (std::uint32_t id = 0; words >> id >> name;) made.names[id] = name;
  return made;
}

account_catalogues::watched::watched(const services_settings& settings, std::string account,
                                     catalogue_usage& usage)
    : name(std::move(account)),
      broker(settings.max_control_line, [this](bool, const std::string&) { instances.clear(); }),
      instances(broker, settings.prefix, usage) {}

void account_catalogues::watch(watched_accounts next) {
  wanted_ = std::move(next);
}

void account_catalogues::connect(std::uint32_t account_id, broker_client::socket connected) {
  const auto found = accounts_.find(account_id);
  if (found != accounts_.end() && !found->second.broker.is_connected())
    found->second.broker.connect(std::move(connected));
}

void account_catalogues::tick(bool covers_gateway) {
  constexpr unsigned retry_ticks = 5;
  if (!wanted_) return;
  const auto is_wanted = [&](std::uint32_t id, const std::string& name) {
    return wanted_->names.contains(id) && (covers_gateway || name != settings_.account);
  };
  std::erase_if(accounts_, [&](const auto& one) {
    if (is_wanted(one.first, one.second.name)) return false;
    omitted_earlier_ += one.second.instances.omitted();
    return true;
  });
  bool awaits_gateway_account = false;
  for (const auto& [id, name] : wanted_->names) {
    if (!is_wanted(id, name)) continue;
    watched& one = accounts_.try_emplace(id, settings_, name, usage_).first->second;
    if (!one.broker.is_connected() && one.ticks_to_retry-- == 0) {
      one.ticks_to_retry = retry_ticks;
      ask_for_connection_(id);
    }
    one.instances.tick();
    if (name == settings_.account && !one.instances.is_complete()) awaits_gateway_account = true;
  }
  is_complete_ = covers_gateway && (is_complete_ || !awaits_gateway_account);
}

std::uint64_t account_catalogues::omitted_answers() const noexcept {
  std::uint64_t sum = omitted_earlier_;
  for (const auto& [id, each] : accounts_) sum += each.instances.omitted();
  return sum;
}

void account_catalogues::add_to(services_report& report) const {
  if (wanted_) report.omitted_accounts = wanted_->omitted;
  for (const auto& [id, each] : accounts_)
    for (service_instance& found : each.instances.all()) {
      if (each.name != settings_.account) found.account = each.name;
      report.instances.push_back(std::move(found));
    }
}

}  // namespace wirebird::control
