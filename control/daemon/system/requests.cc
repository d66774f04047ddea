#include "control/daemon/system/requests.hh"

#include "control/daemon/monitor/engine.hh"
#include "control/daemon/system/client_events.hh"
#include "control/daemon/system/request_options.hh"
#include "control/daemon/system/server_text.hh"
#include "control/daemon/system/subscriber_count.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <span>
#include <string>
#include <utility>

#include <boost/json/serialize.hpp>

namespace wirebird::control {

namespace {

constexpr std::string_view server_prefix = "$SYS.REQ.SERVER.";
constexpr std::string_view account_prefix = "$SYS.REQ.ACCOUNT.";
constexpr std::string_view to_all = "PING";
// Not in an envelope.
constexpr std::string_view statsz = "STATSZ";
constexpr std::string_view idz = "IDZ";
constexpr std::string_view conns = "CONNS";

/// What is asked for, and the page that shows it.
struct answer_kind {
  std::string_view name;
  page_plan (*plan)(const query&);  ///< null: it describes the runtime of a Go program
};

constexpr std::array of_servers{
    answer_kind{"VARZ", plan_varz},
    answer_kind{"SUBSZ", plan_subsz},
    answer_kind{"CONNZ", plan_connz},
    answer_kind{"ROUTEZ", plan_routez},
    answer_kind{"GATEWAYZ", plan_gatewayz},
    answer_kind{"LEAFZ", plan_leafz},
    answer_kind{"ACCOUNTZ", plan_accountz},
    answer_kind{"JSZ", plan_jsz_request},
    answer_kind{"HEALTHZ", plan_healthz_with_code},
    answer_kind{"IPQUEUESZ", plan_ipqueuesz},
    answer_kind{"RAFTZ", plan_raftz},
    answer_kind{"PROFILEZ", nullptr},
    answer_kind{"EXPVARZ", nullptr},
    // Wirebird's own.
    answer_kind{"TRAFFICZ", plan_trafficz},
    answer_kind{"HISTORYZ", plan_historyz},
    answer_kind{"WORKERZ", plan_workerz},
    answer_kind{"NETZ", plan_netz},
    answer_kind{"EVENTZ", plan_eventz},
    answer_kind{"SERVICEZ", plan_servicez},
    answer_kind{"STREAMZ", plan_streamz},
    answer_kind{"NODEZ", plan_nodez},
};

/// The parameter `acc` is the account.
constexpr std::array of_accounts{
    answer_kind{"CONNZ", plan_account_connz}, answer_kind{"SUBSZ", plan_account_subsz},
    answer_kind{"LEAFZ", plan_leafz},         answer_kind{"JSZ", plan_account_jsz},
    answer_kind{"INFO", plan_account_info},   answer_kind{"STATZ", plan_account_statz},
    answer_kind{"TRAFFICZ", plan_trafficz},
};

/// Pages have blanks for people to read them.
std::string without_blanks(std::string_view json) {
  std::string made;
  made.reserve(json.size());
  bool is_text = false;
  for (std::size_t i = 0; i < json.size(); ++i) {
    const char letter = json[i];
    if (letter == '"') is_text = !is_text;
    if (is_text || (letter != ' ' && letter != '\n')) made += letter;
    if (letter == '\\' && i + 1 < json.size()) made += json[++i];
  }
  return made;
}

page_plan plan_malformed(std::string description, message_context& context) {
  return {{}, [error = request_error{400, std::move(description)}, &context](const snapshot& from) {
            return page{.body = envelope(from, ++context.number, "", error)};
          }};
}

page render_refusal(const snapshot& from, const request_error& error, message_context& context) {
  // `nats server request profile` prints only the error in the data.
  protocol::json_object_writer data;
  data.add("error", error.description);
  return {.body = envelope(from, ++context.number, std::move(data).finish(), error)};
}

request_error unimplemented(std::string_view name) {
  return {501, std::string(name) + " is not implemented by Wirebird"};
}

page_plan plan_unimplemented(std::string_view name, request_options options,
                             message_context& context) {
  return {
      {},
      [error = unimplemented(name), options = std::move(options), &context](const snapshot& from) {
        return options.names(from) ? render_refusal(from, error, context) : page{};
      }};
}

/// PROFILEZ and EXPVARZ describe the runtime of a Go program, so only the storage engine has data.
page_plan plan_engine_runtime(std::string_view name, request_options options,
                              message_context& context) {
  using namespace std::chrono_literals;
  const query& asked = options.as_query();
  protocol::json_object_writer passed;
  passed.add_if_set("name", asked.text("name"));
  for (const char* const key : {"debug", "duration"})
    passed.add_unless_zero(key, asked.integer(key));
  // The engine answers when the profile is complete, and refuses a duration above 15 s.
  const auto profile_time =
      std::chrono::ceil<std::chrono::seconds>(std::clamp<std::chrono::nanoseconds>(
          std::chrono::nanoseconds(asked.integer("duration")), 0s, 15s));
  const auto engine = std::make_shared<engine_query>(
      engine_query{std::string(name), std::move(passed).finish(), 10s + profile_time});
  engine->is_optional = true;
  return {{},
          [engine, options = std::move(options), &context](const snapshot& from) -> page {
            if (!options.names(from)) return {};
            if (!from.server.engine.is_on() || from.server.engine.version.starts_with("2.9."))
              return render_refusal(from, unimplemented(engine->name), context);
            const boost::json::value response = json_or_null(engine->response);
            const boost::json::value& data = json_at(response, "/data");
            if (!data.is_object())
              return render_refusal(from, {500, engine_silence(from)}, context);
            return {.body = envelope(from, ++context.number, boost::json::serialize(data))};
          },
          false,
          engine};
}

/// Puts a page into the envelope.
page_plan in_envelope(page_plan shown, request_options options, message_context& context) {
  if (shown.lists)
    shown.lists = [choose = std::move(shown.lists), options](const snapshot& from) {
      return options.names(from) ? choose(from) : std::nullopt;
    };
  return {shown.rows,
          [render = std::move(shown.render), options = std::move(options),
           &context](const snapshot& from) -> page {
            if (!options.names(from)) return {};
            try {
              const std::string data = without_blanks(render(from).body);
              if (data.empty()) return {};
              return {.body = envelope(from, ++context.number, data)};
            } catch (const bad_query& wrong) {
              if (wrong.what() == not_leader_error) return {};
              const request_error error{500, wrong.what()};
              return {.body = envelope(from, ++context.number, "null", error)};
            }
          },
          shown.is_short, shown.engine, std::move(shown.lists)};
}

page_plan plan_idz(request_options options) {
  return {{},
          [options = std::move(options)](const snapshot& from) -> page {
            if (!options.names(from)) return {};
            protocol::json_object_writer out;
            out.add("name", from.server.server_name);
            out.add("host", from.server.host);
            out.add("id", from.server.server_id);
            return {.body = std::move(out).finish()};
          },
          true};
}

// Both are rendered on the loop, so that the numbers of events grow.
page_plan plan_statsz(request_options options, message_context& context, audience to) {
  const bool has_own_source = to == audience::servers && context.engine.has_reported();
  const auto engine = engine_varz_query();
  return {{.accounts = true},
          [options = std::move(options), &context, to, engine](const snapshot& from) -> page {
            if (!options.names(from)) return {};
            if (to == audience::servers && !from.server.engine.peer_name.empty())
              return {.body = node_event(from, ++context.number, context.active_servers,
                                         context.engine)};
            return {.body = statsz_message(from, ++context.number, context.active_servers, to,
                                           *engine)};
          },
          true,
          has_own_source ? nullptr : engine};
}

page_plan plan_connections(std::string account, message_context& context) {
  return {{.accounts = true},
          [account = std::move(account), &context](const snapshot& from) -> page {
            if (from.statistics_of(account).clients == 0) return {};
            return {.body = connections_event(account, from, context)};
          },
          true};
}

void add_subjects(std::vector<std::string>& to, const std::string& front,
                  std::span<const answer_kind> services) {
  for (const answer_kind& each : services) to.push_back(front + std::string(each.name));
}

}  // namespace

std::vector<std::string> subjects_of_requests(std::string_view server_id) {
  std::vector<std::string> subjects{std::string(server_prefix) + std::string(to_all)};
  for (const std::string_view server : {to_all, server_id}) {
    const std::string front = std::string(server_prefix) + std::string(server) + ".";
    subjects.push_back(front + std::string(statsz));
    subjects.push_back(front + std::string(idz));
    add_subjects(subjects, front, of_servers);
  }
  const std::string front = std::string(account_prefix) + "*.";
  subjects.emplace_back(subscriber_count_subject);
  subjects.push_back(front + std::string(conns));
  add_subjects(subjects, front, of_accounts);
  return subjects;
}

std::string_view account_of_request(std::string_view subject) noexcept {
  if (!subject.starts_with(account_prefix)) return {};
  subject.remove_prefix(account_prefix.size());
  return subject.substr(0, subject.find('.'));
}

std::optional<page_plan> plan_answer(std::string_view subject, std::string_view body,
                                     message_context& context, bool is_own_account, audience to) {
  if (subject == subscriber_count_subject) return plan_subscriber_count(body);
  const bool is_of_account = subject.starts_with(account_prefix);
  if (!is_of_account && !subject.starts_with(server_prefix)) return std::nullopt;
  const std::string_view rest =
      subject.substr(is_of_account ? account_prefix.size() : server_prefix.size());
  const std::size_t dot = std::min(rest.rfind('.'), rest.size());
  const std::string target(rest.substr(0, dot));  // an account, the server's id, or PING
  const std::string_view name = dot == rest.size() ? statsz : rest.substr(dot + 1);

  request_options options(is_of_account ? target : "");
  if (const std::string fault = options.read(name, body); !fault.empty())
    return plan_malformed(fault, context);
  if (name == statsz && !is_of_account) return plan_statsz(std::move(options), context, to);
  if (name == idz && !is_of_account) return plan_idz(std::move(options));
  if (name == conns && is_of_account) return plan_connections(target, context);
  const std::span<const answer_kind> services =
      is_of_account ? std::span<const answer_kind>(of_accounts) : of_servers;
  const auto found = std::ranges::find(services, name, &answer_kind::name);
  if (found == services.end() && is_of_account) return std::nullopt;
  if (found == services.end()) return plan_unimplemented(name, std::move(options), context);
  if (found->plan == nullptr) return plan_engine_runtime(name, std::move(options), context);
  page_plan shown;
  try {
    const bool is_of_all = found->plan == plan_account_statz && target == to_all && !is_own_account;
    shown = is_of_all ? plan_accounts_statz(options.as_query(), options.accounts())
                      : found->plan(options.as_query());
  } catch (const bad_query& wrong) {
    // Only the servers that the request selects report its error.
    shown.render = [wrong](const snapshot&) -> page { throw bad_query(wrong); };
  }
  return in_envelope(std::move(shown), std::move(options), context);
}

}  // namespace wirebird::control
