#pragma once

#include "dataplane/auth/user_mapping.hh"
#include "dataplane/mqtt/delivery_budget.hh"
#include "dataplane/mqtt/lost_servers.hh"
#include "dataplane/mqtt/mqtt_store.hh"
#include "dataplane/mqtt/server_quota.hh"
#include "dataplane/mqtt/will_keys.hh"

namespace wirebird::mqtt {

/// The MQTT side of one worker: a store for each account that has had an MQTT client here.
class mqtt_service final : public broker::mqtt_module {
 public:
  explicit mqtt_service(worker_services& services) : worker(services) {}

  std::unique_ptr<broker::client_dialect> accept(std::unique_ptr<broker::session_port>) override;
  void on_reload(const auth::user_mapping&) override;
  /// Publishes the wills that cannot wait, and deletes the consumers of clean sessions, because
  /// this server may never return.
  void prepare_shutdown(duration limit) override;
  /// The cluster has taken this server for lost, so the wills of its devices may be published.
  void confirm_sessions();

  /// The store stays until the worker ends.
  [[nodiscard]] mqtt_store& store_of(accounts::account_id);
  [[nodiscard]] bool has_store(accounts::account_id id) const { return stores_.contains(id); }

  worker_services& worker;
  will_keys keys{*this};
  server_quota file_store{worker};
  delivery_budget budget{worker};
  std::shared_ptr<const auth::user_mapping> last_reload;  ///< null before the first one
  bool is_stopping = false;    ///< it is too late for a new client with a will
  std::string subject_buffer;  ///< for reuse by the client that is reading

 private:
  void publish_wills(instant input_deadline, duration limit);
  void delete_clean_consumers(duration limit);

  std::map<accounts::account_id, mqtt_store> stores_;
  lost_servers lost_{*this};
  bool is_confirming_ = false;
};

}  // namespace wirebird::mqtt
