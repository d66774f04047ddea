// The functions of wirebird.h that describe a status and a connection.
#include "client/api/handle.hh"
#include "client/dispatcher.hh"

#include <array>
#include <cstring>

namespace wirebird::client {

namespace {

constexpr std::array status_names{
    "ok",     "timeout", "full",    "no_responders", "server_error", "disconnected", "reconnected",
    "closed", "invalid", "failed",  "login_refused", "outcome",      "caught_up",    "stopped",
    "denied", "unknown", "refused", "not_found",     "conflict"};
static_assert(status_names.size() == WIREBIRD_CONFLICT + 1);

constexpr std::array transport_names{"none", "shm", "unix", "tcp", "nic"};
static_assert(transport_names.size() == WIREBIRD_OWN_STACK + 1);

wirebird_transport transport_of(const session& open, const connection& link) noexcept {
  switch (link.server().over) {
    case transport::shared_memory: return WIREBIRD_SHARED_MEMORY;
    case transport::unix_socket: return WIREBIRD_UNIX_SOCKET;
    case transport::tcp: break;
  }
  return open.uses_own_stack() ? WIREBIRD_OWN_STACK : WIREBIRD_TCP;
}

void fill_info(wirebird_client& client) {
  const session* const open = client.usable_session();
  const connection* const link = open != nullptr ? open->link() : nullptr;
  wirebird_info& info = client.info = {};
  info.status = client.status_without_session;
  info.address = info.server_name = info.server_id = "";
  info.open_calls = client.lost_tags.size();
  if (open != nullptr) {
    info.status = open->is_login_refused() ? WIREBIRD_LOGIN_REFUSED : open->link_status();
    if (const dispatcher* const calls = open->started_calls())
      info.open_calls = calls->open_calls();
  }
  if (link != nullptr) {
    info.transport = transport_of(*open, *link);
    info.address = client.address.assign(link->address()).c_str();
    info.server_name = client.server_name.assign(link->info().server_name).c_str();
    info.server_id = client.server_id.assign(link->info().server_id).c_str();
    info.max_payload = link->max_payload();
    info.backlog = open->buffered_bytes();
    info.is_tls = link->is_secure() ? 1 : 0;
    info.is_lame_duck = link->is_lame_duck() ? 1 : 0;
  }
  info.transport_name = transport_names.at(info.transport);
}

}  // namespace

}  // namespace wirebird::client

const char* wirebird_status_name(wirebird_status status) {
  using wirebird::client::status_names;
  // A C program may pass any number.
  unsigned index = 0;
  static_assert(sizeof index == sizeof status);
  std::memcpy(&index, &status, sizeof index);
  return index < status_names.size() ? status_names.at(index) : "no_such_status";
}

wirebird_bytes wirebird_bytes_of(const char* text) {
  return {text, text != nullptr ? std::strlen(text) : 0};
}

const wirebird_info* wirebird_get_info(wirebird_client* client) {
  const wirebird_status status = wirebird::client::guarded(client, [client] {
    wirebird::client::fill_info(*client);
    return WIREBIRD_OK;
  });
  return status == WIREBIRD_OK ? &client->info : nullptr;
}
