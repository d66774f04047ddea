#include "protocol/route/parser.hh"

#include <memory>

namespace wirebird::protocol {

route_parser::route_parser(const limits& limits) noexcept : line_parser(route_verbs, limits) {}

route_event route_parser::next(std::string_view& input) noexcept {
  switch (line_parser::next(input)) {
    case line_event::need_more: return route_event::need_more;
    case line_event::need_line_buffer: return route_event::need_line_buffer;
    case line_event::line: return on_line(name(), arguments());
    case line_event::payload: return route_event::payload;
    case line_event::error: break;
  }
  return route_event::error;
}

route_event route_parser::on_line(verb name, std::string_view arguments) noexcept {
  if (is_leaf_ && (name == verb::rmsg || name == verb::rsub || name == verb::runsub))
    return refuse_arguments();
  switch (name) {
    case verb::rmsg:
    case verb::hmsg:
    case verb::lmsg: return on_message(name, arguments);
    case verb::rsub:
    case verb::lsub: return on_subscribe(name, arguments);
    case verb::runsub:
    case verb::lunsub:
      return read_arguments(arguments, front_of(name == verb::lunsub && has_unsubscribe_origins_),
                            *std::construct_at(&operation_.unsubscribe))
                 ? route_event::unsubscribe
                 : refuse_arguments();
    case verb::ping: return route_event::ping;
    case verb::pong: return route_event::pong;
    case verb::ok: return route_event::ok;
    case verb::account: return route_event::account;
    case verb::flow:
      if (has_flow_ && read_arguments(arguments, *std::construct_at(&operation_.flow)))
        return route_event::flow;
      line_parser::fail(has_flow_ ? protocol_error::malformed_arguments
                                  : protocol_error::unknown_operation);
      return route_event::error;
    case verb::connect: return route_event::connect;
    case verb::info: return route_event::info;
    case verb::err:
      read_arguments(arguments, *std::construct_at(&operation_.err));
      return route_event::err;
    default: return refuse_arguments();  // a client's: not among route_verbs
  }
}

route_event route_parser::on_subscribe(verb name, std::string_view arguments) noexcept {
  route_subscribe_op& op = *std::construct_at(&operation_.subscribe);
  if (!read_arguments(arguments, front_of(name == verb::lsub), op)) return refuse_arguments();
  return route_event::subscribe;
}

route_event route_parser::on_message(verb name, std::string_view arguments) noexcept {
  route_message_op& op = *std::construct_at(&operation_.message);
  const bool has_header_size = name == verb::hmsg || (name == verb::lmsg && !is_leaf_);
  if (!read_arguments(arguments, front_of(name == verb::lmsg), has_header_size, op))
    return refuse_arguments();
  return expect_payload(op.total_size) ? route_event::message : route_event::error;
}

line_front route_parser::front_of(bool has_origin) const noexcept {
  if (is_leaf_) return line_front::nothing;
  return has_origin ? line_front::origin_and_account : line_front::account;
}

route_event route_parser::refuse_arguments() noexcept {
  line_parser::fail(protocol_error::malformed_arguments);
  return route_event::error;
}

}  // namespace wirebird::protocol
