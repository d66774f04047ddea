#include "dataplane/broker/mqtt/peer_channel.hh"

namespace wirebird::broker {

void peer_channel::post(mqtt::envelope to, const internal_message& message) {
  to.reply = message.reply;
  to.subject = message.subject;
  const std::string subject = subject_of(to);
  client_state& state = context().state;
  if (subject.size() > control_line_bytes_max - 64 || unsent_bytes() > state.rules.max_pending)
    return state.counts.deliveries_no_memory.add();
  send({subject, message.payload, message.headers});
}

std::vector<std::string> peer_channel::announced(const std::string& prefix,
                                                 std::string_view subject) const {
  const match_ref plan =
      context().state.interest.match(std::string(prefix).append(subject), account().id);
  // Permissions that deny these subjects still admit a subscription that begins with wildcards.
  const auto has_prefix = [&prefix](const subscription* one) {
    return !one->is_shadow && plain_subject(one->group->subject->text()).starts_with(prefix);
  };
  std::vector<std::string> names;
  for (std::size_t i = 0; i < plan->groups(); ++i)
    if (std::ranges::any_of(plan->group(i).all, has_prefix) ||
        std::ranges::any_of(plan->link_members(i), has_prefix))
      names.emplace_back(plan->group_name(i));
  return names;
}

}  // namespace wirebird::broker
