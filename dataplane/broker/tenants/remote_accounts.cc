#include "dataplane/broker/tenants/remote_accounts.hh"

#include "protocol/json_writer.hh"
#include "protocol/request_info.hh"

#include <algorithm>

namespace wirebird::broker {

namespace {

std::string account_name_in_json(std::string_view name) {
  std::string text;
  protocol::append_json_string(text, name);
  return text;
}

}  // namespace

void remote_accounts::add(std::string_view local, std::string_view remote) {
  names_.emplace(account_name_in_json(local), remote);
}

void remote_accounts::remove(std::string_view local, std::string_view remote) {
  const auto [first, end] = names_.equal_range(account_name_in_json(local));
  const auto found =
      std::find_if(first, end, [remote](const auto& one) { return one.second == remote; });
  if (found != end) names_.erase(found);
}

std::string_view remote_accounts::of_requester(std::string_view block,
                                               std::string_view otherwise) const {
  const auto found = names_.find(protocol::requester_account(block));
  return found == names_.end() ? otherwise : std::string_view(found->second);
}

}  // namespace wirebird::broker
