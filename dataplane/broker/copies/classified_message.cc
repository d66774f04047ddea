#include "dataplane/broker/copies/classified_message.hh"

#include "dataplane/accounts/imported_subjects.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "protocol/mqtt/records.hh"

namespace wirebird::broker {

[[gnu::noinline]] classified_message::classified_message(const publication& message)
    : message_(message),
      block_(message.item.has_headers() ? headers_of(message, headers_) : ""),
      copy_(protocol::mqtt::read_guarded_copy(message.item.subject, message.item.reply, block_)) {}

bool classified_message::passes_route_imports(const auth::permission& rules) const {
  return accounts::permits_imported(rules, message_.from.account->defined.get(), copy().subject);
}

refusal_answer classified_message::answer_to_refusal() const {
  return {message_.from.account, copy().reply, protocol::mqtt::answer_to_refused(copy())};
}

bool lists_stored_copies(std::string_view block) noexcept {
  return !protocol::mqtt::header_value(block, protocol::mqtt::stored_in_header).empty();
}

}  // namespace wirebird::broker
