#pragma once

#include "control/common/json_text.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/text/metrics_text.hh"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The storage engine's part of the monitoring endpoints. The queries throw bad_query.
namespace wirebird::control {

/// The error of /jsz?leader-only on a follower. A request in the system account gets no answer.
inline constexpr std::string_view not_leader_error = "filtered response: not leader";

/// returns: why the engine has not answered.
[[nodiscard]] const char* engine_silence(const snapshot&);

[[nodiscard]] std::shared_ptr<engine_query> engine_jsz_query(const query&);
/// Whether the engine has answered a JSZ request as a single server or as the cluster's leader.
[[nodiscard]] bool is_engine_leader(const engine_query& jsz);
/// returns: status 503 if the engine has not answered.
[[nodiscard]] page render_engine_jsz(const snapshot&, const engine_query&);
[[nodiscard]] page render_engine_account_jsz(const snapshot&, const engine_query& jsz,
                                             const std::string& account);

[[nodiscard]] std::shared_ptr<engine_query> engine_raftz_query(const query&);
[[nodiscard]] std::shared_ptr<engine_query> engine_ipqueuesz_query(const query&);
/// returns: the data of the engine's response, or else an empty object.
[[nodiscard]] page render_engine_data(const engine_query&);

[[nodiscard]] std::shared_ptr<engine_query> engine_varz_query();
/// Adds the engine's object of this name, or else an empty one.
void add_engine_object(json_text&, const char* key, const engine_query&);
/// Adds the member `jetstream` of STATSZ, if the engine has answered.
void add_engine_statistics(json_text&, const engine_query& varz);
/// The resident memory of the server, and of its engine if that has answered.
[[nodiscard]] std::uint64_t memory_with_engine(const snapshot&, const engine_query& varz);
/// Adds the member `engine` if there is one.
void add_engine_state(json_text&, const snapshot&);
/// Adds nothing if there is no engine, and only its state if it has not answered.
void add_engine_metrics(metrics_text&, const snapshot&, const engine_query& varz);

[[nodiscard]] std::shared_ptr<engine_query> engine_account_query(const std::string& account);
/// returns: false also if there is no engine, or if it has not answered.
[[nodiscard]] bool is_jetstream_enabled(const engine_query& account);

struct health_format {
  bool with_code = false;  ///< the body has the status, because it does not travel over HTTP
  bool with_details = false;
  bool is_for_one_account = false;
};

[[nodiscard]] std::shared_ptr<engine_query> engine_healthz_query(const query&);
/// returns: nothing if there is no engine, or if it is healthy.
[[nodiscard]] std::optional<page> engine_failure(const snapshot&, const engine_query&,
                                                 health_format);

}  // namespace wirebird::control
