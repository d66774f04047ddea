#include "dataplane/broker/tenants/system_imports.hh"

#include "dataplane/base/check.hh"

#include <array>
#include <string>

namespace wirebird::broker {

namespace {

using accounts::response_type;

system_import service(std::string_view local, std::string_view subject, response_type responses,
                      bool shares = false) {
  std::string error;
  const auto unchanged = protocol::subject_transform::reversible(local, local, error);
  check(unchanged.has_value(), "a built-in import has an invalid subject");
  system_import service_import;
  service_import.rule.subject = service_import.offer.subject = subject;
  service_import.rule.to_exporter = unchanged.value_or(protocol::subject_transform());
  service_import.rule.shares = shares;
  service_import.offer.responses = responses;
  return service_import;
}

}  // namespace

std::span<const system_import> system_imports() {
  static const std::array all{
      service("$SYS.REQ.ACCOUNT.PING.CONNZ", "$SYS.REQ.ACCOUNT.*.CONNZ", response_type::streamed),
      service("$SYS.REQ.SERVER.PING.CONNZ", "$SYS.REQ.ACCOUNT.*.CONNZ", response_type::streamed),
      service("$SYS.REQ.ACCOUNT.PING.STATZ", "$SYS.REQ.ACCOUNT.*.STATZ", response_type::streamed),
      service("$SYS.REQ.ACCOUNT.PING.TRAFFICZ", "$SYS.REQ.ACCOUNT.*.TRAFFICZ",
              response_type::streamed),
      service(user_info_subject, "$SYS.REQ.USER.*.INFO", response_type::singleton, true),
      service("$JS.API.>", "$JS.API.>", response_type::singleton, true)};
  return all;
}

bool may_be_system_import(std::string_view subject) noexcept {
  if (!subject.starts_with("$JS.API.")) return subject.starts_with("$SYS.REQ.");
  return !subject.starts_with("$JS.API.CONSUMER.MSG.NEXT.") &&
         !subject.starts_with("$JS.API.DIRECT.GET.");
}

}  // namespace wirebird::broker
