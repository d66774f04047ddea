#include "dataplane/worker/client_command.hh"

#include "dataplane/worker/worker.hh"

namespace wirebird::worker {

void run_command(client_command next, worker& self, instant now) {
  broker::broker& clients = self.broker;
  switch (next.what) {
    case client_command::action::close: clients.kick(next.client, now); break;
    case client_command::action::ask_to_leave: clients.ask_to_leave(next.client, now); break;
    case client_command::action::close_account_surplus: clients.close_account_surplus(now); break;
    case client_command::action::connect_catalogue:
      self.http->connect_catalogue(next.account, now);
      break;
  }
}

}  // namespace wirebird::worker
