#include "dataplane/mqtt/imported_copies.hh"

#include "dataplane/accounts/imported_subjects.hh"
#include "dataplane/mqtt/shared_group.hh"
#include "protocol/mqtt/guarded_copy.hh"

namespace wirebird::mqtt {

static_assert(shared_group::queue == members_queue);

bool rules_allow_storing(worker_services& worker, std::string_view published,
                         const broker::import_target& target) {
  using accounts::permits_imported;
  const auto& routes = worker.rules.route;
  broker::account_port& importer = worker.account(target.account);
  const std::string stored = message_stream.subject(target.subject);
  // A stream import renames the live message only after it has crossed the route.
  return permits_imported(routes.exports, nullptr, target.subject) &&
         (target.services > 0 || permits_imported(routes.exports, nullptr, published)) &&
         permits_imported(routes.imports, importer.definition(), target.subject) &&
         importer.mapped(stored) == stored;
}

std::string imported_headers(const mqtt_store& importer, const mqtt::message& content,
                             std::string_view id) {
  const broker::server_description server = importer.worker.server();
  const std::string_view site = server.cluster.empty() ? server.name : server.cluster;
  std::string line(imported_header);
  line.append(":-");
  // With a longer domain, the headers could exceed the room that message_copies leaves for them.
  constexpr std::size_t domain_bytes_max = 40;
  if (!importer.is_local())
    line.append(origin_tag(site, importer.account.name()))
        .append(importer.domain(), 0, domain_bytes_max);
  return stored_headers(content, id).insert(publish_headers(1).size() - 2, line.append("\r\n"));
}

}  // namespace wirebird::mqtt
