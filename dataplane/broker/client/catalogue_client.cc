// What the catalogue of services may do in an account in which it has not logged in.
#include "dataplane/broker/client/client_session.hh"
#include "protocol/catalogue_inbox.hh"

namespace wirebird::broker {

namespace {

/// Whether the message is an empty request to `PREFIX.STATS`, or to a subject below that.
bool asks_for_statistics(const protocol::publish_op& op, std::string_view prefix) noexcept {
  constexpr std::string_view verb = ".STATS";
  if (!op.subject.starts_with(prefix) || op.total_size != 0 ||
      !protocol::is_catalogue_inbox(op.reply))
    return false;
  const std::string_view rest = op.subject.substr(prefix.size());
  return rest == verb || (rest.starts_with(verb) && rest[verb.size()] == '.');
}

}  // namespace

void client_session::become_catalogue() noexcept {
  WIREBIRD_ASSERT(terms_.is_control);
  // The second flag makes take_item() leave each message to the parser.
  is_catalogue_ = pedantic_ = true;
}

bool client_session::admits_as_catalogue(protocol::event found, const protocol::parser& parser,
                                         instant now) {
  using enum protocol::event;
  const bool is_permitted =
      found == publish     ? asks_for_statistics(parser.publish(), flow_.rules.service_prefix)
      : found == subscribe ? protocol::is_catalogue_inbox(parser.subscribe().subject)
                           : found != connect && found != info;
  if (is_permitted && account().defined != nullptr) return true;
  close(close_reason::protocol_violation, now);
  return false;
}

}  // namespace wirebird::broker
