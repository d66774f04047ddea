// Lets the Python tests call libwirebird. Each line of input is a call, and each line of output is
// its status and results. Words are percent-encoded and end with a space.
#include "client/include/wirebird.hh"
#include "tests/client/allocations.hh"

#include <array>
#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

using word_list = std::vector<std::string>;
using std::chrono::microseconds;
using std::chrono::milliseconds;
constexpr int long_wait = 30'000;

word_list decode(const std::string& line) {
  word_list words(1);
  for (std::size_t at = 0; at < line.size(); ++at) {
    if (line[at] == ' ') {
      words.emplace_back();
    } else if (line[at] != '%') {
      words.back() += line[at];
    } else {
      words.back() += static_cast<char>(std::stoi(line.substr(at + 1, 2), nullptr, 16));
      at += 2;
    }
  }
  words.resize(8);
  return words;
}

class driver {
 public:
  driver() {
    std::string period;
    for (int i = 0; i < 251; ++i) period += static_cast<char>(i);
    while (pattern_.size() < 1'100'000) pattern_ += period;
  }

  void answer(const word_list& words) {
    wirebird_status status = WIREBIRD_OK;
    results_.str("");
    try {
      status = call(words[0], words);
    } catch (const wirebird::error& why) {
      status = why.status();
    }
    if (status != WIREBIRD_OK) add(nats_.last_error());
    std::cout << status << ' ' << results_.str() << std::endl;
  }

 private:
  wirebird_status call(const std::string& verb, const word_list& words) {
    const auto number = [&](std::size_t at) { return std::stoul(words[at]); };
    const auto text = [&](std::size_t at) { return words[at].c_str(); };
    if (verb == "publish")
      return nats_.publish({words[1], words[2], words[3], words[4]},
                           words[5].empty() ? 0 : WIREBIRD_MORE);
    if (verb == "respond") return nats_.publish({held_.reply(), held_.payload()});
    if (verb == "next") return show(nats_.next(held_, milliseconds(number(1))));
    if (verb == "wait") return show(next(words[1]));
    if (verb == "request")
      return show(nats_.request({words[1], words[2]}, held_, milliseconds(number(3))));
    if (verb == "flush") return nats_.flush(milliseconds(number(1)));
    if (verb == "drain") return nats_.drain();
    if (verb == "fill") return fill();
    if (verb == "add_header") return add_header(words);
    if (verb == "set")
      nats_.set(text(1), text(2));
    else if (verb == "connect")
      nats_.connect(text(1));
    else if (verb == "subscribe")
      results_ << nats_.subscribe(text(1), text(2)) << ' ';
    else if (verb == "unsubscribe")
      nats_.unsubscribe(number(1));
    else if (verb == "header")
      add(held_.header(text(1)));
    else if (verb == "is_readable")
      results_ << is_readable(0) << ' ';
    else if (verb == "stream")
      stream(words[1], number(2), number(3), number(4));
    else if (verb == "skip")
      for (std::size_t left = number(1); left > 0; --left) nats_.check(next("descriptor"));
    else if (verb == "requests")
      requests(number(1));
    else if (verb == "work")
      work(words[1], words[2], milliseconds(number(3)));
    else if (verb == "allocations")
      results_ << allocation_count() << ' ';
#ifdef WIREBIRD_HAVE_PORT
    else if (verb == "use_nic")
      nats_.use_nic(text(1), text(2), text(3));
#endif
    else
      return call_without_blocking(verb, words);
    return WIREBIRD_OK;
  }

  /// A verb that starts a call has its tag and its timeout as the first two arguments.
  wirebird_status call_without_blocking(const std::string& verb, const word_list& words) {
    const auto number = [&](std::size_t at) {
      return words[at].empty() ? 0 : std::stoul(words[at]);
    };
    const auto how = [&] { return wirebird::call(number(1), microseconds(number(2))); };
    if (verb == "start_request") return nats_.start_request({words[3], words[4]}, how());
    if (verb == "store")
      return nats_.stream_publish(
          {words[3], words[4], {}, wirebird::header_block{{"Own", "header"}}},
          {words[5], static_cast<wirebird_expectation>(number(6)), number(7)}, how());
    if (verb == "get") return nats_.bucket_get(words[3], words[4], how());
    if (verb == "put") return nats_.bucket_put(words[3], words[4], words[5], how());
    if (verb == "create") return nats_.bucket_create(words[3], words[4], words[5], how());
    if (verb == "update")
      return nats_.bucket_update(words[3], words[4], words[5], number(6), how());
    if (verb == "delete") return nats_.bucket_delete(words[3], words[4], number(5), how());
    if (verb == "ack") return nats_.ack(held_, words[1].empty() ? 0 : WIREBIRD_MORE);
    if (verb == "nak") return nats_.nak(held_, microseconds(number(1)));
    if (verb == "term") return nats_.term(held_);
    if (verb == "consume")
      results_ << nats_.consume(words[1], words[2], static_cast<unsigned>(number(3))) << ' ';
    else if (verb == "watch")
      results_ << nats_.bucket_watch(words[1], words[2]) << ' ';
    else if (verb == "burst")
      burst(words[1], number(2));
    else if (verb == "fork")
      fork_as(words[1]);
    else if (verb == "free")
      nats_ = {};
    else
      describe(verb);
    return WIREBIRD_OK;
  }

  void describe(const std::string& what) {
    if (what == "status") {
      results_ << held_.status() << ' ';
      add(held_.status_text());
      for (const auto& [name, value] : held_.header_list()) add(std::string(name) + '=' += value);
    } else if (what == "delivery") {
      const wirebird::delivery found = held_.delivery().value();
      results_ << found.sequence << ' ' << found.attempts << ' ' << found.pending << ' '
               << found.is_deleted << ' ';
      add(found.key);
    } else if (what == "info") {
      const wirebird_info& info = nats_.info();
      for (const char* each :
           {wirebird_status_name(info.status), info.transport_name, info.address, info.server_name})
        add(each);
      results_ << info.max_payload << ' ' << info.backlog << ' ' << info.open_calls << ' '
               << info.is_tls << ' ' << info.is_lame_duck << ' ';
    } else {
      throw std::logic_error("unknown call " + what);
    }
  }

  /// Has `count` calls open at once, and takes as many messages: its own requests, which it
  /// answers, or the stored ones of a consumer. Shows the allocations.
  void burst(const std::string& subject, std::size_t count) {
    std::vector<bool> has_ended(count);
    const std::size_t before = allocation_count();
    const bool stores = subject != "echo";
    for (std::size_t tag = 0; tag < count; ++tag) {
      const wirebird::call how(tag, milliseconds(long_wait + tag * 7919 % 1000), WIREBIRD_MORE);
      const wirebird::message sent(subject, payload(tag, 50));
      nats_.check(stores ? nats_.stream_publish(sent, how) : nats_.start_request(sent, how));
    }
    for (std::size_t events = 0; events < 2 * count; ++events) {
      const wirebird_status status = next("descriptor");
      if (status == WIREBIRD_OK) {
        nats_.check(stores ? nats_.ack(held_, WIREBIRD_MORE)
                           : nats_.publish({held_.reply(), held_.payload()}));
        continue;
      }
      const wirebird_outcome& ended = nats_.outcome();
      nats_.check(status == WIREBIRD_OUTCOME ? ended.status : status);
      if (has_ended.at(ended.tag) || (!stores && held_.payload() != payload(ended.tag, 50)))
        throw std::logic_error("call " + std::to_string(ended.tag) + " has a wrong outcome");
      has_ended[ended.tag] = true;
    }
    results_ << allocation_count() - before << ' ';
  }

  /// The child of `helper` frees the client and ends, and that of `sleeper` lives as long as its
  /// parent. That of `daemon` takes the further calls, and so does that of `heir`, whose parent
  /// first frees the client, and that of `orphan`, whose parent ends.
  void fork_as(std::string_view role) {
    std::array<int, 2> ends{};
    const pid_t child = pipe(ends.data()) == 0 ? fork() : -1;
    if (child < 0) throw std::logic_error("cannot fork");
    const bool continues_in_child = role == "daemon" || role == "heir" || role == "orphan";
    if (child == 0) {
      close(ends[1]);
      if (char none = 0; role != "helper" && read(ends[0], &none, 1) != 0) _exit(1);
      if (continues_in_child) return;
      nats_ = {};
      _exit(0);
    }
    if (role == "sleeper") return;
    if (role == "orphan") _exit(0);
    if (role == "heir") nats_ = {};
    close(ends[1]);
    int status = 0;
    waitpid(child, &status, 0);
    if (continues_in_child || status != 0) _exit(status == 0 ? 0 : 1);
  }

  void add(std::string_view word) {
    for (const char each : word)
      if (each == ' ' || each == '%' || each == '\n')
        results_ << (each == ' ' ? "%20" : each == '%' ? "%25" : "%0A");
      else
        results_ << each;
    results_ << ' ';
  }
  wirebird_status show(wirebird_status status) {
    if (status >= WIREBIRD_OUTCOME) {
      const wirebird_outcome& ended = nats_.outcome();
      results_ << ended.tag << ' ' << wirebird::name_of(ended.status) << ' ' << ended.error_code
               << ' ' << ended.sequence << ' ' << ended.is_duplicate << ' ' << held_.subscription()
               << ' ';
      add(held_.payload());
    }
    if (status != WIREBIRD_OK) return status;
    for (const auto part : {held_.subject(), held_.payload(), held_.reply(), held_.headers()})
      add(part);
    results_ << held_.subscription() << ' ';
    return status;
  }
  wirebird_status add_header(const word_list& words) {
    std::array<char, 40> block{};
    std::size_t size = words[1].copy(block.data(), block.size());
    const wirebird_status status =
        wirebird_add_header(block.data(), block.size(), &size, words[2].c_str(), words[3].c_str());
    add({block.data(), size});
    return status;
  }

  bool is_readable(int timeout) {
    pollfd event{nats_.prepare_wait(), POLLIN, 0};
    return poll(&event, 1, timeout) > 0;
  }
  /// `how`: block, spin or descriptor. The test ends the process if a wake-up is lost.
  wirebird_status next(std::string_view how) {
    if (how == "block") return nats_.next(held_, wirebird::connection::forever);
    wirebird_status status = WIREBIRD_TIMEOUT;
    while (status == WIREBIRD_TIMEOUT && (how == "spin" || is_readable(long_wait)))
      status = nats_.next(held_, {});
    return status;
  }

  /// Publishes until that fails, and shows how often it has succeeded.
  wirebird_status fill() {
    wirebird_status status = WIREBIRD_OK;
    int count = 0;
    while (count < 1000 && (status = nats_.publish({"fill", payload(0, 60'000)})) == WIREBIRD_OK)
      ++count;
    results_ << count << ' ';
    return status;
  }
  [[nodiscard]] std::string_view payload(std::size_t number, std::size_t most) const {
    return std::string_view(pattern_).substr(number % 251, most - number * 104'729 % (most + 1));
  }
  /// Sends messages of many sizes to itself and compares them. Shows the allocations.
  void stream(std::string_view how, std::size_t count, std::size_t most, std::size_t window) {
    const std::size_t before = allocation_count();
    for (std::size_t sent = 0, received = 0; received < count; ++received) {
      nats_.check(sent == received ? WIREBIRD_OK : next(how));
      const bool is_first = sent == received;
      // The message must stay intact while others are published.
      for (; sent < count && sent < received + window; ++sent)
        nats_.check(nats_.publish(
            {"stream", payload(sent, most), "", sent % 3 == 0 ? "NATS/1.0\r\nA: b\r\n\r\n" : ""},
            sent % 2 == 0 ? WIREBIRD_MORE : 0));
      if (is_first) nats_.check(next(how));
      if (held_.payload() != payload(received, most) ||
          held_.header("A") != (received % 3 == 0 ? "b" : ""))
        throw std::logic_error("message " + std::to_string(received) + " is damaged");
    }
    results_ << allocation_count() - before << ' ';
  }
  void requests(std::size_t count) {
    const std::size_t before = allocation_count();
    for (; count > 0; --count)
      if (nats_.request({"absent", ""}, held_, milliseconds(long_wait)) != WIREBIRD_NO_RESPONDERS)
        throw std::logic_error("the request has another result");
    results_ << allocation_count() - before << ' ';
  }

  /// Until the next line of input: answers requests, and publishes or requests rising numbers on
  /// `subject` if `role` says so. Confirms its start. Shows each message as SUBJECT=PAYLOAD, each
  /// unusual status as CALL:STATUS, and how many numbers it has sent.
  void work(std::string_view role, const std::string& subject, milliseconds timeout) {
    const auto succeeds = [this](const char* name, wirebird_status status) {
      if (status != WIREBIRD_OK) results_ << name << ':' << status << ' ';
      return status == WIREBIRD_OK;
    };
    std::cout << WIREBIRD_OK << ' ' << std::endl;
    std::size_t sent = 0;
    std::array<pollfd, 2> events{{{0, POLLIN, 0}, {-1, POLLIN, 0}}};
    while (events[0].revents == 0) {
      for (int i = 0; i < 3 && role == "publish"; ++i, ++sent)
        for (const char* prefix : {"news.", "jobs."})
          succeeds("publish", nats_.publish({prefix + subject, std::to_string(sent)}));
      if (const std::string body = std::to_string(sent); role == "request") {
        ++sent;
        if (succeeds("request", nats_.request({subject, body}, held_, timeout)) &&
            held_.payload() != body)
          throw std::logic_error("request " + body + " has the reply to another");
      }
      for (wirebird_status status{}; (status = nats_.next(held_, {})) != WIREBIRD_TIMEOUT;) {
        if (!succeeds("next", status)) break;
        results_ << held_.subject() << '=' << held_.payload() << ' ';
        if (!held_.reply().empty())
          succeeds("respond", nats_.publish({held_.reply(), held_.payload()}));
      }
      events[1].fd = nats_.prepare_wait();
      poll(events.data(), events.size(), role == "listen" ? -1 : 2);
    }
    std::cin.ignore(2, '\n');
    results_ << sent << ' ';
  }

  wirebird::connection nats_;
  wirebird::message held_;
  std::string pattern_;
  std::ostringstream results_;
};

}  // namespace

int main() {
  driver one;
  for (std::string line; std::getline(std::cin, line);) one.answer(decode(line));
}
