// An HTTP request as a NATS request, and its answer as the response.
#include "control/daemon/gateway/call.hh"
#include "control/daemon/gateway/client.hh"
#include "control/daemon/gateway/cors.hh"
#include "control/daemon/gateway/nats_headers.hh"
#include "control/daemon/services/requester.hh"
#include "protocol/headers.hh"

#include <charconv>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::control::gateway {

namespace {

/// returns: the number if it is a status from `lowest` on, else 500.
unsigned status_in(std::string_view text, unsigned lowest) {
  unsigned status = 0;
  const char* const end = text.data() + text.size();
  const bool is_number = std::from_chars(text.data(), end, status).ptr == end;
  return is_number && status >= lowest && status <= 599 ? status : 500;
}

void respond_with(client& to, const requester::answer& answer) {
  unsigned status = 200;
  std::optional<std::string_view> error, code;  // NATS ADR-32
  bool has_type = false;
  std::string fields;
  for (const auto& [name, value] : protocol::headers(answer.headers)) {
    if (is_same_name(name, "Nats-Service-Error")) error = value;
    if (is_same_name(name, "Nats-Service-Error-Code")) code = value;
    if (is_same_name(name, "Http-Status")) {
      status = status_in(value, 200);
    } else if (may_become_field(name, value)) {
      append_field(fields, name, value);
      has_type = has_type || is_same_name(name, "Content-Type");
    }
  }
  if (error || code) status = status_in(code.value_or(""), 400);
  if (!has_type)  // a browser shall not take an echo for a page
    fields += "Content-Type: text/plain; charset=utf-8\r\nX-Content-Type-Options: nosniff\r\n";
  to.respond(status, fields, answer.body.empty() ? error.value_or("") : answer.body);
}

class subject_call final : public call {
 public:
  subject_call(client& from, requester& broker) : client_(from), broker_(broker) {}
  ~subject_call() override { broker_.forget(ticket_); }

  [[nodiscard]] bool send(std::string_view subject, std::string_view headers) {
    ticket_ = broker_.ask(subject, headers, client_.request().body,
                          [this](const requester::answer& one) { on_answer(one); });
    return ticket_ != 0;
  }

 private:
  void on_answer(const requester::answer& one) {
    broker_.forget(ticket_);
    switch (one.kind) {
      case requester::outcome::answered: return respond_with(client_, one);
      case requester::outcome::no_responders: return client_.respond(result::no_responders);
      case requester::outcome::forbidden: return client_.respond(result::forbidden);
      case requester::outcome::lost: return client_.respond(result::unavailable);
    }
  }

  client& client_;
  requester& broker_;
  requester::ticket ticket_ = 0;
};

}  // namespace

std::unique_ptr<call> call_subject(client& from, const service_path& path, requester& broker,
                                   std::string_view subject) {
  message& asked = from.request();
  std::string fields;
  from.append_passed_fields(fields);
  append_field(fields, "Http-Method", asked.method);
  if (!path.query.empty()) append_field(fields, "Http-Query", path.query.substr(1));
  const std::optional<std::string> headers = nats_headers_of(fields, from.settings());
  auto made = std::make_unique<subject_call>(from, broker);
  if (asked.method == "OPTIONS") {  // few services look at the method, so they would act on it
    from.respond(result::options);
  } else if (!is_from_admitted_page(asked, from.settings().cors_origins)) {
    from.respond(result::foreign_page);
  } else if (asked.method != "GET" && asked.method != "POST" && asked.method != "HEAD") {
    from.respond(result::bad_method);
  } else if (!headers) {
    from.respond(result::malformed);
  } else if (!broker.fits(subject, headers->size() + asked.body.size())) {
    from.respond(result::long_body);
  } else if (!made->send(subject, *headers)) {
    from.respond(result::busy);
  } else {
    recycle(asked.body);
    return made;
  }
  return nullptr;
}

}  // namespace wirebird::control::gateway
