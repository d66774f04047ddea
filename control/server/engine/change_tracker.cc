#include "control/server/engine/change_tracker.hh"

#include <charconv>
#include <utility>

namespace wirebird::agent {

void change_tracker::on_report(const keeper_link::packet& report) {
  const std::string& text = report.text;
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  if (report.type == keeper_report::linking) {
    links_ = number;
    is_linking_ = true;
  } else if (report.type == keeper_report::refused) {
    next_refused_.insert(text);
    if (!refused_.contains(text))
      log_.error(
          "The JetStream limits of account " + text +
          " do not fit into max_file_store or max_memory_store: they apply when there is room");
  } else if (report.type == keeper_report::applied) {
    applied_ = number;
    refused_ = std::exchange(next_refused_, {});
  } else if (number > finished_ && applied_ != number) {
    finished_ = number;
    error_ = text.substr(text.find(' ') + 1);
  }
}

void change_tracker::on_engine_gone() {
  applied_.reset();
  is_linking_ = is_linked_ = false;
}

bool change_tracker::serve(keeper_link& keeper) {
  if (applied_ == wanted_ && std::exchange(shown_to_workers_, wanted_) != wanted_) {
    ++gate_.reloads;
    return true;
  }
  if (gate_.links_up.load() < links_) return false;
  if (std::exchange(is_linking_, false)) keeper.command(keeper_command::linked);
  if (!applied_) return false;
  is_linked_ = true;
  if (*applied_ >= finished_) {
    finished_ = *applied_;
    error_.clear();
  }
  applied_.reset();
  return false;
}

}  // namespace wirebird::agent
