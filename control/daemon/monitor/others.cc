// The pages about JetStream, which are empty without a storage engine, and the health probe.
#include "control/common/go_text.hh"
#include "control/common/json_text.hh"
#include "control/daemon/monitor/engine.hh"
#include "control/daemon/monitor/http/page.hh"
#include "control/daemon/monitor/text/page_head.hh"

#include <algorithm>
#include <string>
#include <utility>

namespace wirebird::control {

namespace {

/// A worker without a heartbeat for this long makes the server unhealthy.
constexpr std::int64_t heartbeat_age_max_ns = 3'000'000'000;

/// `engine`: null if only the service of core clients counts.
page render_healthz(const snapshot& from, const engine_query* engine, health_format format) {
  const bool is_alive = std::ranges::all_of(from.workers, [&](const auto& worker) {
    return from.monotonic_now_ns - static_cast<std::int64_t>(worker.heartbeat_ns) <
           heartbeat_age_max_ns;
  });
  const bool is_healthy = is_alive && !from.server.lame_duck;
  if (auto failure = is_healthy && engine ? engine_failure(from, *engine, format) : std::nullopt)
    return *std::move(failure);
  page made =
      is_healthy ? page{} : page{.status = 503, .content_type = "text/plain; charset=utf-8"};
  json_text out(0);
  out.begin_object();
  out.add("status", is_healthy ? "ok" : "error");
  if (format.with_code) out.add("status_code", made.status);
  if (!is_healthy) out.add("error", "failed to be ready for connections after 1ms: server");
  // Warnings leave the status alone: it drives restarts, which would not help.
  if (!from.cluster.warnings.empty()) {
    out.begin_array("warnings");
    for (const std::string& each : from.cluster.warnings) out.element(each);
    out.end_array();
  }
  out.end_object();
  made.body = std::move(out).take();
  return made;
}

/// The response to a probe of a stream without its account, or of a consumer without its stream.
page incomplete_probe(const std::string& missing, const std::string& probed, bool with_details,
                      bool with_code) {
  constexpr unsigned status = 400;
  const std::string error =
      go_quoted(missing) + " must not be empty when checking " + probed + " health";
  protocol::json_object_writer out;
  out.add("status", "error");
  if (with_code) out.add("status_code", status);
  if (with_details) {
    out.begin_array("errors");
    out.begin_object();
    out.add("type", "BAD_REQUEST");
    out.add("error", error);
    out.end_object();
    out.end_array();
  } else {
    out.add("error", error);
  }
  return {.status = status, .body = std::move(out).finish()};
}

page_plan plan_health(const query& asked, bool with_code) {
  for (const auto& [outer, inner] :
       {std::pair{"account", "stream"}, std::pair{"stream", "consumer"}}) {
    if (!asked.text(outer).empty() || asked.text(inner).empty()) continue;
    page refusal = incomplete_probe(outer, inner, asked.boolean("details"), with_code);
    return {{}, [made = std::move(refusal)](const snapshot&) { return made; }, true};
  }
  const auto engine = asked.boolean("core-only") ? nullptr : engine_healthz_query(asked);
  // Tools give up on a request in the system account before the timeout for a silent engine ends.
  if (engine) engine->is_optional = with_code;
  const health_format format{with_code, engine && asked.boolean("details"),
                             !asked.text("account").empty()};
  const auto render = [engine, format](const snapshot& from) {
    return render_healthz(from, engine.get(), format);
  };
  return {{}, render, true, engine};
}

/// /jsz of a server whose storage engine is absent or does not answer.
page render_disabled_jsz(const snapshot& from, const engine_query& engine) {
  if (engine.is_for_leader) throw bad_query(std::string(not_leader_error));
  json_text out;
  out.begin_object();
  add_page_head(out, from);
  if (from.server.engine.is_on()) {
    out.add("error", engine_silence(from));
    out.add_json("account_details", "[]");  // `nats audit gather` fails without the key
  }
  out.add("disabled", true);
  out.begin_object("config");
  out.add("max_memory", 0);
  out.add("max_storage", 0);
  out.end_object();
  for (const char* none :
       {"memory", "storage", "reserved_memory", "reserved_storage", "accounts", "ha_assets"})
    out.add(none, 0);
  out.begin_object("api");
  out.add("level", 0);
  out.add("total", 0);
  out.add("errors", 0);
  out.end_object();
  for (const char* none : {"streams", "consumers", "messages", "bytes", "total"}) out.add(none, 0);
  out.end_object();
  return {.body = std::move(out).take()};
}

}  // namespace

page_plan plan_jsz(const query& asked) {
  const auto engine = engine_jsz_query(asked);
  const auto render = [engine](const snapshot& from) {
    return from.server.engine.is_on() ? render_engine_jsz(from, *engine)
                                      : render_disabled_jsz(from, *engine);
  };
  return {{}, render, false, engine};
}

page_plan plan_jsz_request(const query& asked) {
  const auto engine = engine_jsz_query(asked);
  engine->is_optional = true;
  const auto render = [engine](const snapshot& from) {
    return engine->response.empty() ? render_disabled_jsz(from, *engine)
                                    : render_engine_jsz(from, *engine);
  };
  return {{}, render, false, engine};
}

page_plan plan_account_jsz(const query& asked) {
  const auto engine = engine_jsz_query(asked);
  engine->is_optional = true;
  engine->is_for_leader = false;
  const auto render = [engine, account = std::string(asked.text("acc"))](const snapshot& from) {
    return render_engine_account_jsz(from, *engine, account);
  };
  return {{}, render, false, engine};
}

page_plan plan_raftz(const query& asked) {
  const auto engine = engine_raftz_query(asked);
  return {{}, [engine](const snapshot&) { return render_engine_data(*engine); }, false, engine};
}

page_plan plan_ipqueuesz(const query& asked) {
  const auto engine = engine_ipqueuesz_query(asked);
  return {{}, [engine](const snapshot&) { return render_engine_data(*engine); }, false, engine};
}

page_plan plan_healthz(const query& asked) {
  return plan_health(asked, false);
}

page_plan plan_healthz_with_code(const query& asked) {
  return plan_health(asked, true);
}

}  // namespace wirebird::control
