#include "dataplane/broker/message/copy_rules.hh"

#include "dataplane/accounts/imported_subjects.hh"
#include "dataplane/auth/permission.hh"
#include "dataplane/broker/connection/subscriber.hh"
#include "dataplane/broker/message/mapped_subject.hh"
#include "dataplane/broker/message/message_builder.hh"
#include "protocol/mqtt/records.hh"
#include "protocol/subject.hh"

#include <algorithm>

namespace wirebird::broker {
namespace {

/// Only a write enters another account, and only beside its live message. `carries(import, from,
/// to)` says whether an import gives the live message that subject there.
bool accompanies_live_message(const publication& message, std::string_view renamed,
                              const auto& imports, const auto& carries) {
  constexpr std::string_view prefix = protocol::mqtt::message_stream.prefix;
  std::string buffer;
  const std::optional<guarded_copy> copy = guarded_copy_of(message, buffer);
  if (!copy) return true;
  return copy->kind == guarded_copy::form::write && !copy->is_confined &&
         renamed.starts_with(prefix) && std::ranges::any_of(imports, [&](const auto& each) {
           return carries(each, copy->subject, renamed.substr(prefix.size()));
         });
}

}  // namespace

[[gnu::noinline]] std::optional<guarded_copy> guarded_copy_of(const publication& message,
                                                              std::string& buffer) {
  const protocol::batch_item& item = message.item;
  return protocol::mqtt::read_guarded_copy(item.subject, item.reply,
                                           item.has_headers() ? headers_of(message, buffer) : "");
}

bool permits_reading(const auth::permission& rules, std::string_view subject,
                     std::string_view queue) noexcept {
  // A topic may have the levels `*` and `>`, which only may_deliver() takes literally.
  return auth::may_subscribe(rules, subject, queue) != auth::subscribe_verdict::refused &&
         auth::may_deliver(rules, subject, queue);
}

bool permits_everything(const auth::permission& rules, std::string_view queue) noexcept {
  return auth::may_subscribe(rules, ">", queue) == auth::subscribe_verdict::allowed;
}

bool routes_admit(const auth::permission& rules, const publication& message,
                  const guarded_copy& copy) {
  return accounts::permits_imported(rules, message.from.account->defined.get(), copy.subject);
}

[[gnu::noinline]] bool client_may_get_copy(const subscription& by, const publication& message) {
  const delivery_terms& conditions = by.owner->terms();
  // The server's own MQTT sessions acknowledge what their devices may not get.
  if (conditions.is_control && by.group == nullptr) return true;
  std::string buffer;
  const std::optional<guarded_copy> copy = guarded_copy_of(message, buffer);
  if (!copy) return true;
  if (copy->is_imported && !routes_admit(by.owner->flow().rules.route.imports, message, *copy))
    return false;
  if (copy->is_confined || conditions.may == nullptr) return !copy->is_confined;
  const auth::permission& rules = conditions.may->subscribe;
  const std::string_view queue = by.group == nullptr ? "" : by.group->text();
  // These may have crossed a link that denies their subject, and no client has a use for them.
  if (copy->kind == guarded_copy::form::job || copy->kind == guarded_copy::form::loaded)
    return permits_everything(rules, queue);
  return permits_reading(rules, copy->subject, queue);
}

[[gnu::noinline]] bool stream_import_takes_copy(const publication& message,
                                                const account_state& importer,
                                                std::string_view renamed) {
  const auto carries = [&](const stream_source& each, std::string_view from, std::string_view to) {
    return each.exporter == message.from.account->id &&
           protocol::matches(each.rule->subject, from) && each.rule->to_importer.apply(from) == to;
  };
  return accompanies_live_message(message, renamed, importer.streams, carries);
}

[[gnu::noinline]] bool service_import_takes_copy(const publication& message,
                                                 const account_state& exporter,
                                                 std::string_view renamed) {
  const auto carries = [&](const service_target& each, std::string_view from, std::string_view to) {
    return each.exporter == exporter.id && protocol::matches(each.rule->local(), from) &&
           each.rule->to_exporter.apply(from) == to && mapping_for(exporter, to) == nullptr;
  };
  return accompanies_live_message(message, renamed, message.from.account->services, carries);
}

}  // namespace wirebird::broker
