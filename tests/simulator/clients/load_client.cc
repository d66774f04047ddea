#include "tests/simulator/clients/load_client.hh"

#include <charconv>
#include <utility>

namespace wirebird::simulator {
namespace {

std::string text_of_publish(const std::string& subject, const std::string& payload) {
  return "PUB " + subject + " " + std::to_string(payload.size()) + "\r\n" + payload + "\r\n";
}

}  // namespace

load_client::load_client(simulation& world, node& server, const client_options& given)
    : client(world, server, given, client_port) {
  send("CONNECT {\"verbose\":false,\"headers\":true}\r\n");
}

void load_client::subscribe(const std::string& subject, const std::string& queue) {
  send("SUB " + subject + " " + queue + " " + std::to_string(++subscriptions_) + "\r\n");
}

void load_client::publish(const std::string& subject, const std::string& payload) {
  send(text_of_publish(subject, payload));
}

void load_client::flood(std::string subject, std::size_t count,
                        std::function<std::string()> payload) {
  flood_subject_ = std::move(subject);
  flood_left_ = count;
  flood_payload_ = std::move(payload);
  on_writable();
}

void load_client::begin_upload(const std::string& subject, const std::string& payload) {
  upload_ = text_of_publish(subject, payload);
  uploaded_bytes_ = 0;
}

bool load_client::send_part(std::size_t bytes) {
  if (backlog() > bytes) return is_open();
  const std::string_view part = std::string_view(upload_).substr(uploaded_bytes_, bytes);
  send(part);
  uploaded_bytes_ += part.size();
  if (uploaded_bytes_ == upload_.size()) upload_.clear();
  return !upload_.empty();
}

void load_client::send_between_messages(std::string_view line) {
  if (upload_.empty())
    send(line);
  else
    upload_ += line;
}

void load_client::flush() {
  ++pings_;
  send_between_messages("PING\r\n");
}

void load_client::drop_callbacks() {
  on_message = nullptr;
  flood_left_ = 0;
}

void load_client::on_writable() {
  for (; flood_left_ > 0 && is_open() && backlog() < send_buffer_bytes; --flood_left_)
    publish(flood_subject_, flood_payload_());
}

std::size_t load_client::parse(std::string_view unparsed) {
  const std::size_t line = unparsed.find('\n') + 1;
  if (line > 0 && unparsed.starts_with("PING")) send_between_messages("PONG\r\n");
  if (line > 0 && unparsed.starts_with("PONG")) --pings_;
  if (line == 0 || (unparsed[0] != 'M' && unparsed[0] != 'H')) return line;
  std::size_t total = 0;
  std::from_chars(&unparsed[unparsed.rfind(' ', line - 1) + 1], &unparsed[line - 1], total);
  if (unparsed.size() < line + total + 2) return 0;
  if (on_message) on_message(unparsed.substr(line, total));
  return line + total + 2;
}

}  // namespace wirebird::simulator
