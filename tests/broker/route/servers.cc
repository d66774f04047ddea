#include "tests/broker/route/servers.hh"

#include <algorithm>
#include <utility>

namespace wirebird::broker {

namespace {

/// What one end has flushed arrives at the other.
void join(wire& from, wire& to) {
  from.on_flush = [&from, &to] { to.send(std::exchange(from.received, {})); };
  from.on_close = [&from, &to] {
    to.send(std::exchange(from.received, {}));
    to.send_end();
  };
}

wire& new_wire(world& at) {
  at.wires.push_back(std::make_unique<wire>(at.memory, at.input_memory));
  return *at.wires.back();
}

}  // namespace

server::server(const std::string& id, unsigned workers, std::uint64_t seed, const options& rules)
    : lanes_(workers) {
  for (unsigned worker = 0; worker < workers; ++worker) {
    world_options given;
    given.rules = rules;
    given.seed = seed * 100 + worker;
    given.arena_bytes = std::size_t{16} * 1024 * 1024;
    given.place = lanes_.peers_of(worker);
    given.ids = &ids_;
    workers_.push_back(std::make_unique<world>(given));
    controls_.push_back(std::make_unique<registrar>(*workers_.back()));
    workers_.back()->broker_->set_link_info(protocol::link_kind::route,
                                            "{\"server_id\":\"" + id + "\"}", workers_.back()->now);
  }
}

void server::settle() {
  bool busy = true;
  for (int i = 0; i < 50 && busy; ++i) {
    busy = false;
    for (std::size_t each = 0; each < workers_.size(); ++each) {
      workers_[each]->settle();
      busy = controls_[each]->register_all() || busy;
    }
    for (const auto& each : workers_)
      busy = busy || each->broker_->has_news() || each->broker_->has_work();
  }
}

void server::shutdown() {
  for (const auto& each : workers_) {
    for (const auto& connection : each->wires) connection->stalled = false;  // so that it can end
    each->broker_->shutdown(each->now);
  }
}

servers::servers(std::size_t count, unsigned workers, std::uint64_t seed) : choices_(seed) {
  for (std::size_t i = 0; i < count; ++i)
    all_.push_back(
        std::make_unique<server>(std::string(1, static_cast<char>('A' + i)), workers, seed + i));
  for (std::size_t one = 0; one < count; ++one)
    for (std::size_t other = one + 1; other < count; ++other) link(one, other);
  settle();
}

servers::~servers() {
  for (const auto& each : all_) each->shutdown();
  settle();
  for (pipe& each : pipes_)
    for (wire* const end : each.ends) end->on_flush = end->on_close = nullptr;
}

void servers::link(std::size_t one, std::size_t other) {
  world& dials = all_[one]->worker(choices_.below(all_[one]->workers()));
  world& accepts = all_[other]->worker(choices_.below(all_[other]->workers()));
  pipe made{one, other, {&new_wire(dials), &new_wire(accepts)}};
  join(*made.ends[0], *made.ends[1]);
  join(*made.ends[1], *made.ends[0]);
  stream::dial_user& dialling =
      dials.broker_->expect_dial(protocol::link_kind::route, ++dials_, "{}", "");
  stream::handler* const here = dialling.on_dialled(dials_, *made.ends[0], dials.now);
  stream::handler* const there = accepts.broker_->link_acceptor(protocol::link_kind::route)
                                     .on_accepted(*made.ends[1], accepts.now);
  made.ends[0]->set_handler(*here);
  made.ends[1]->set_handler(*there);
  pipes_.push_back(made);
}

void servers::cut(std::size_t one, std::size_t other) {
  for (pipe& each : pipes_) {
    if (each.one != one || each.other != other) continue;
    for (wire* const end : each.ends) {
      end->on_flush = end->on_close = nullptr;
      end->reset();
    }
  }
  std::erase_if(pipes_, [&](const pipe& each) { return each.one == one && each.other == other; });
}

void servers::settle() {
  const auto is_due = [](const auto& each) { return each->is_due(); };
  for (int quiet = 0; quiet < 2;) {
    for (const auto& each : all_) each->settle();
    bool busy = false;
    for (const auto& each : all_)
      for (std::size_t worker = 0; worker < each->workers(); ++worker)
        busy = busy || std::ranges::any_of(each->worker(worker).wires, is_due);
    quiet = busy ? 0 : quiet + 1;
  }
}

}  // namespace wirebird::broker
