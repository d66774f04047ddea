#include "control/commands/connect/options.hh"

#include "client/channel/tls_channel.hh"
#include "control/commands/connect/context.hh"
#include "control/registry/instance.hh"
#include "protocol/base64.hh"
#include "protocol/percent_encoding.hh"

#include <utility>

namespace wirebird::commands {

namespace {

tls_files tls_of_environment() {
  return {environment_text("NATS_CA"), environment_text("NATS_CERT"), environment_text("NATS_KEY")};
}

void check_tls_files(const tls_files& files) {
  if (!files.key_file.empty() && files.cert_file.empty())
    throw failure("a TLS key needs its certificate: use --tlscert", exit_usage);
}

std::string login_in_url(const std::string& url) {
  const std::size_t size = url.size() - without_login(url).size();
  return size == 0 ? ""
                   : protocol::percent_unescaped(url.substr(url.rfind('@') + 1 - size, size - 1));
}

std::string login_of_flags(const login_settings& given) {
  if (!given.password.empty()) return given.user + ':' + given.password;
  return given.token.empty() ? given.user : ':' + given.token;
}

}  // namespace

void connect_options::add_to(command_line& line) {
  line.add("server,s", value_of(urls_, "URL")->composing(),
           "[tls://][USER:PASSWORD@]HOST[:PORT], unix:///PATH or shm:///PATH; several, repeated or "
           "separated by commas, are "
           "tried in turn (default: $NATS_URL, the context, or 127.0.0.1:4222)");
  line.begin_group("Connection options");
  login_settings& login = given_.login;
  line.add("user", value_of(login.user, "NAME"),
           "user, or a token if there is no password ($NATS_USER)");
  line.add("password", value_of(login.password, "TEXT"), "the user's password ($NATS_PASSWORD)");
  line.add("token", value_of(login.token, "TEXT"), "authentication token ($NATS_TOKEN)");
  line.add("creds", value_of(login.creds_file, "FILE"), "user JWT and seed ($NATS_CREDS)");
  line.add("nkey", value_of(login.nkey_file, "FILE"), "seed of a user's nkey ($NATS_NKEY)");
  line.add("tlsfirst", given_.tls_first, "begin with the TLS handshake, before the server's INFO");
  line.add("shuffle", given_.shuffles_servers, "try the servers in random order");
  line.add("skip-announced", given_.skips_announced_servers,
           "never reconnect to servers that the cluster announces");
  line.add("overlap", given_.overlaps_subscriptions,
           "when leaving a server in lame duck mode, accept duplicates instead of a gap");
  add_shared(line);
  line.add("no-context", ignores_context_, "use no context");
  line.add("inbox-prefix", value_of(given_.inbox_prefix, "SUBJECT"),
           "prefix of reply subjects (default: _INBOX)");
  line.add("connection-name", value_of(given_.name, "NAME"),
           "name in the server's monitoring (default: wirebird-client)");
}

void connect_options::add_monitoring_to(command_line& line) {
  line.begin_group("HTTPS monitoring options");
  add_shared(line);
  add_monitor_login_to(line);
}

void connect_options::add_monitor_login_to(command_line& line) {
  // Not --user, with which `lb` names the account of the load balancer.
  line.add("login", value_of(monitor_login_, "LOGIN"),
           "USER:PASSWORD or the token of monitor_authorization, also with HTTP "
           "($WIREBIRD_MONITOR_LOGIN)");
}

void connect_options::add_shared(command_line& line) {
  line.add("tlsca", value_of(given_.tls.ca_file, "FILE"),
           "trusted certificate authorities ($NATS_CA; default: those of the machine)");
  line.add("tlscert", value_of(given_.tls.cert_file, "FILE"), "client certificate ($NATS_CERT)");
  line.add("tlskey", value_of(given_.tls.key_file, "FILE"),
           "its key ($NATS_KEY; default: in the certificate's file)");
  line.add("context", value_of(context_, "NAME"), "context of the nats CLI ($NATS_CONTEXT)");
}

std::string connect_options::named_context() const {
  if (ignores_context_) return "";
  return context_.empty() ? environment_text("NATS_CONTEXT") : context_;
}

bool connect_options::is_given() const {
  return !urls_.empty() || !context_.empty() || given_.login.names_identity();
}

bool connect_options::names_server() const {
  return !urls_.empty() || !environment_text("NATS_URL").empty() || !named_context().empty();
}

connect_settings connect_options::settings() const {
  connect_settings connection = given_;
  for (const std::string& each : urls_)
    connection.servers = server_url::parse_list(each, std::move(connection.servers));
  if (connection.servers.empty() && !urls_.empty()) throw failure("--server is empty", exit_usage);
  if (connection.servers.empty())
    connection.servers = server_url::parse_list(environment_text("NATS_URL"));
  connection.complete_from(
      {.login = {environment_text("NATS_USER"), environment_text("NATS_PASSWORD"),
                 environment_text("NATS_TOKEN"), environment_text("NATS_CREDS"),
                 environment_text("NATS_NKEY")},
       .tls = tls_of_environment()});
  // The login of a context that is merely selected must not reach a server that it does not name.
  const std::string context =
      ignores_context_ || names_server() ? named_context() : selected_context();
  if (!context.empty()) connection.complete_from(read_context(context, connection.servers.empty()));
  connection.complete_from({.servers = {server_url{.host = "127.0.0.1", .port = "4222"}},
                            .inbox_prefix = "_INBOX",
                            .name = "wirebird-client"});
  check_tls_files(connection.tls);
  if (!connection.login.creds_file.empty() && !connection.login.nkey_file.empty())
    throw failure("use either --creds or --nkey", exit_usage);
  if (!control::is_service_prefix(connection.inbox_prefix))
    throw wrong_value("--inbox-prefix takes a subject without wildcards", connection.inbox_prefix);
  return connection;
}

control::http_endpoint connect_options::monitor_endpoint(const std::string& url,
                                                         const std::string& fallback_login) const {
  const std::string text = without_login(url);
  control::http_endpoint monitor = control::http_endpoint::parse(text);
  if (monitor.port == 0)
    throw failure("the monitoring URL is not of the form [http://|https://]HOST:PORT", exit_usage);
  // $NATS_USER and contexts hold logins for another port, which may be the only one with TLS.
  for (const std::string& each : {login_in_url(url), monitor_login_, login_of_flags(given_.login),
                                  environment_text("WIREBIRD_MONITOR_LOGIN"), fallback_login})
    if (monitor.authorization.empty() && !each.empty())
      monitor.authorization =
          "Basic " + protocol::to_base64(each.find(':') == each.npos ? ':' + each : each);
  if (given_.tls == tls_files{} || monitor.is_secure) return monitor;
  if (text.find("://") != text.npos)
    throw failure("TLS options need https:// in the monitoring URL", exit_usage);
  monitor.is_secure = true;
  return monitor;
}

tls_files connect_options::monitor_tls() const {
  connect_settings connection{.tls = given_.tls};
  connection.complete_from({.tls = tls_of_environment()});
  if (const std::string context = named_context(); !context.empty())
    connection.complete_from(read_context(context, false));
  check_tls_files(connection.tls);
  connection.tls.prepare_https = client::prepare_https;
  return connection.tls;
}

std::string without_login(std::string url) {
  const std::size_t at = url.rfind('@');
  if (at == url.npos) return url;
  const std::size_t colon = url.find(':');
  const std::size_t login = colon < at && url.compare(colon, 3, "://") == 0 ? colon + 3 : 0;
  return url.erase(login, at + 1 - login);
}

std::string monitor_status(unsigned status) {
  std::string text = "status " + std::to_string(status);
  if (status == 401)
    text += " (set WIREBIRD_MONITOR_LOGIN or --login to a valid USER:PASSWORD or token)";
  if (status == 429) text += " (too many failed logins from this address)";
  return text;
}

double usual_timeout(double otherwise) {
  const std::string text = environment_text("NATS_TIMEOUT");
  return text.empty() ? otherwise : seconds_in(text, "NATS_TIMEOUT");
}

}  // namespace wirebird::commands
