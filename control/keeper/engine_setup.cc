#include "control/keeper/engine_setup.hh"

#include <concepts>
#include <cstddef>
#include <iomanip>
#include <sstream>

namespace wirebird::agent {

namespace {

void visit_fields(expected_limits& of, auto& visit) {
  for (std::int64_t* const each : {&of.memory, &of.storage, &of.streams, &of.consumers})
    visit(*each);
}

void visit_fields(account_setup& of, auto& visit) {
  visit(of.tiers);
  visit(of.token);
  visit(of.extra.present);
  visit(of.extra.with_storage);
  visit(of.extra.is_opening);
}

void visit_fields(engine_setup& of, auto& visit) {
  config::engine_link_options& links = of.links;
  for (std::string* const each : {&of.secret, &of.body, &links.secret, &links.system_account,
                                  &links.system_account_in_engine})
    visit(*each);
  for (unsigned* const each : {&links.version.major, &links.version.minor, &links.version.patch})
    visit(*each);
  visit(links.port);
  visit(of.serial);
  visit(of.link_payload);
  visit(of.known);
  visit(of.accounts);
  visit(of.migrating);
  visit(of.is_leaving);
  visit(of.syncs_always);
}

struct setup_writer {
  void operator()(std::integral auto number) { out << number << ' '; }
  void operator()(const std::string& text) { out << std::quoted(text); }
  void operator()(const std::set<std::string>& names) {
    (*this)(names.size());
    for (const std::string& name : names) (*this)(name);
  }
  template <typename Value>
  void operator()(std::map<std::string, Value>& all) {
    (*this)(all.size());
    for (auto& [name, value] : all) {
      (*this)(name);
      visit_fields(value, *this);
    }
  }

  std::ostringstream out;
};

struct setup_reader {
  void operator()(std::integral auto& number) { in >> number; }
  void operator()(std::string& text) { in >> std::quoted(text); }
  void operator()(std::set<std::string>& names) {
    for (auto left = next<std::size_t>(); left > 0 && in; --left) names.insert(next<std::string>());
  }
  template <typename Value>
  void operator()(std::map<std::string, Value>& all) {
    for (auto left = next<std::size_t>(); left > 0 && in; --left)
      visit_fields(all[next<std::string>()], *this);
  }
  template <typename Value>
  Value next() {
    Value value{};
    (*this)(value);
    return value;
  }

  std::istringstream in;
};

}  // namespace

std::string encode_setup(engine_setup setup) {
  setup_writer writer;
  visit_fields(setup, writer);
  return writer.out.str();
}

engine_setup decode_setup(const std::string& text) {
  setup_reader reader{std::istringstream(text)};
  engine_setup setup;
  visit_fields(setup, reader);
  return setup;
}

}  // namespace wirebird::agent
