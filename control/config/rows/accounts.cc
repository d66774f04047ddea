// The block `accounts` and the top-level `mappings`. The parts of an account are read in accounts/.
#include "control/config/rows/accounts.hh"

#include "control/config/accounts/linking.hh"
#include "control/config/accounts/mappings.hh"
#include "control/config/rows/flow_rules.hh"
#include "control/config/rows/types.hh"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace wirebird::config {

namespace {

const accounts::account* find_account(const options& in, std::string_view name) {
  const auto found =
      std::ranges::find_if(in.accounts, [name](const auto& one) { return one->name == name; });
  return found == in.accounts.end() ? nullptr : found->get();
}

bool is_global(const std::shared_ptr<const accounts::account>& one) {
  return one->name == accounts::global_name;
}

/// returns: what the top-level options have said about `$G` so far.
accounts::account global_account_of(const options& in) {
  const accounts::account* const found = find_account(in, accounts::global_name);
  return found != nullptr ? *found : accounts::account{.name = std::string(accounts::global_name)};
}

void set_global_account(options& in, accounts::account global) {
  std::erase_if(in.accounts, is_global);
  in.accounts.insert(in.accounts.begin(),
                     std::make_shared<const accounts::account>(std::move(global)));
}

/// The list form, `accounts: [A, B]`.
std::vector<written_account> read_account_names(reading& to, const array& names) {
  std::vector<written_account> all;
  std::set<std::string> known{std::string(accounts::global_name), ""};
  for (const value& element : names)
    if (const auto name = to.text(element); name && known.insert(*name).second)
      all.push_back({{.name = *name}});
  return all;
}

std::vector<written_account> read_account_blocks(reading& to, const map& blocks) {
  std::vector<written_account> all;
  for (const entry& one : blocks) {
    if (one.content.is_variable) continue;
    const map* const fields = one.content.as<map>();
    const position& where = one.content.where;
    if (one.key == accounts::global_name)
      to.error(where, quoted(one.key) + " is a Reserved Account");
    else if (fields == nullptr)
      to.error(where, "Expected map entries for accounts");
    else if (one.key.empty())
      to.error(where, "an account needs a name");
    else
      all.push_back(read_account_block(to, one.key, *fields));
  }
  return all;
}

/// Adds the users of all accounts to the rules, where each name may stand once.
void add_account_users(reading& to) {
  std::vector<auth::user>& all = to.into.authorization.users;
  std::set<std::pair<bool, std::string>> known;
  for (const auth::user& other : all) known.emplace(other.key.has_value(), other.name);
  for (user_list& list : to.account_users)
    for (auth::user& each : list.users) {
      if (!known.emplace(each.key.has_value(), each.name).second)
        to.error(list.where, std::string("Duplicate ") + (each.key ? "nkey " : "user ") +
                                 quoted(each.name) + " detected");
      all.push_back(std::move(each));
    }
  all.shrink_to_fit();
}

}  // namespace

void read_accounts(reading& to, const entry& one) {
  to.has_accounts = true;
  std::vector<written_account> written;
  if (const auto* names = one.content.as<array>()) written = read_account_names(to, *names);
  if (const auto* blocks = one.content.as<map>()) written = read_account_blocks(to, *blocks);
  // The key can occur again in another letter case.
  std::set<std::string_view> earlier;
  for (const auto& each : to.into.accounts) earlier.insert(each->name);
  for (auto& each : link_accounts(to, std::move(written))) {
    if (earlier.contains(each->name))
      to.error(one.content.where, "Duplicate Account Entry: " + each->name);
    to.into.accounts.push_back(std::move(each));
  }
}

void read_global_mappings(reading& to, const entry& one) {
  if (is_nothing(one.content)) return;
  accounts::account global = global_account_of(to.into);
  const std::size_t first_error = to.errors.size();
  global.mappings = read_mappings(to, one);
  if (to.ignore_errors_from(first_error, "ignoring all top-level mappings")) return;
  set_global_account(to.into, std::move(global));
}

void read_global_flow_option(reading& to, const entry& one) {
  accounts::account global = global_account_of(to.into);
  if (to.option_name == "rate_limit")
    global.flow.rate = read_rate_limit(to, one);
  else
    global.flow.slow_consumer = read_slow_consumer(to, one);
  set_global_account(to.into, std::move(global));
}

bool has_account(const options& run, const std::string& name) {
  return name == accounts::global_name || name == run.system_account ||
         find_account(run, name) != nullptr;
}

void place_accounts(reading& to) {
  options& run = to.into;
  auth::rules& rules = run.authorization;
  if (to.account_users.empty()) return;
  if (rules.single_user || !rules.token.empty()) {
    const std::string other = rules.single_user ? "single user/pass" : "token";
    return to.error(to.authorization_at, "Can not have a " + other + " and a users array");
  }
  add_account_users(to);
  const bool has_only_system = std::ranges::all_of(run.accounts, [&run](const auto& one) {
    return is_global(one) || one->name == run.system_account;
  });
  rules.admits_anonymous = has_only_system && !rules.mentioned && rules.no_auth_user.empty();
}

result<> check_system_account(const reading& read) {
  if (read.into.operators.is_on()) return {};  // see operators.hh
  const std::string& name = read.into.system_account;
  const accounts::account* const found = find_account(read.into, name);
  const bool is_defined = found != nullptr && name != accounts::global_name;
  if (!is_defined && name != accounts::default_system_name)
    return std::unexpected("error resolving system account: account missing");
  const bool lacks_one = !is_defined && read.no_system_account;
  if (!lacks_one || read.into.ignore_unsupported || read.error_without_system_account.empty())
    return {};
  return std::unexpected(read.error_without_system_account);
}

result<> check_account_name(const options& run) {
  if (run.is_standalone()) return {};
  for (const auto& one : run.accounts)
    if (one->name.find_first_of(" \t\n\f\r") != std::string::npos)
      return std::unexpected("account " + quoted(one->name) +
                             " has white space in its name, which routes cannot carry");
  return {};
}

void drop_unwanted_system_account(reading& to) {
  std::string& name = to.into.system_account;
  if (to.into.operators.is_on() && name != accounts::default_system_name) return;
  if (to.no_system_account && find_account(to.into, name) == nullptr) name.clear();
}

std::optional<value> accounts_value(const options& of) {
  std::map<std::string_view, numbered_users> users;
  std::size_t number = 0;
  for (const auth::user& one : of.authorization.users) {
    ++number;
    if (!one.account.empty()) users[one.account].emplace_back(&one, number);
  }
  std::map<std::string_view, const jetstream_limits*> storage;
  for (const engine_account& one : of.jetstream.accounts) storage[one.name] = &one.limits;
  map blocks;
  for (const auto& one : of.accounts) {
    if (is_global(one)) continue;
    blocks.push_back(
        {one->name, account_value(*one, std::move(users[one->name]), storage[one->name])});
  }
  if (blocks.empty()) return std::nullopt;
  return value{std::move(blocks)};
}

std::optional<value> global_mappings_value(const options& of) {
  const accounts::account* const global = find_account(of, accounts::global_name);
  if (global == nullptr || global->mappings.empty()) return std::nullopt;
  return mappings_value(global->mappings);
}

std::optional<value> global_rate_limit_value(const options& of) {
  return rate_limit_fields.print(global_account_of(of).flow.rate);
}

std::optional<value> global_slow_consumer_value(const options& of) {
  return print_with<&slow_consumer_fields>(global_account_of(of).flow.slow_consumer);
}

}  // namespace wirebird::config
