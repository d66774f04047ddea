#include "tests/support/process_faults.hh"

#include "tests/support/deadline.hh"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <sstream>
#include <string_view>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

namespace wirebird::support {
namespace {

std::string proc_path(pid_t pid, const std::string& name) {
  return "/proc/" + std::to_string(pid) + "/" + name;
}

std::string rest_of(std::ifstream& file) {
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

std::string text_in(const std::string& path) {
  std::ifstream file(path);
  return rest_of(file);
}

/// The kernel cuts the name to 15 characters. It still has the name of a zombie.
std::string process_name(pid_t pid) {
  const std::string name = text_in(proc_path(pid, "comm"));
  return name.substr(0, name.find('\n'));
}

/// Sanitizers also write harmless notes.
bool has_sanitizer_report(std::string_view text) {
  if (text.contains(": runtime error: ")) return true;
  return text.contains("Sanitizer") &&
         (text.contains("ERROR: ") || text.contains("WARNING: ThreadSanitizer") ||
          text.contains("fatal error") || text.contains("CHECK failed"));
}

bool is_fault_line(std::string_view line) {
  // A session remains, with its timer and its output, if its peer takes no last bytes.
  if (const std::size_t at = line.find("Leftovers:"); at != line.npos)
    return line.find_first_of("123456789", at) != line.npos && line.contains("sessions=0");
  const bool is_failed_check =
      line.starts_with("wirebird: ") && (line.contains(".cc:") || line.contains(".hh:"));
  return is_failed_check || has_sanitizer_report(line) ||
         (line.contains("system call ") && line.contains(" is not allowed"));
}

/// returns: the child whose end a server reports in this line, or an empty string. A silent
/// wirebird-control is not counted, because a pause of the machine can cause that.
std::string ended_child(std::string_view line) {
  if (line.contains("the next one is waited for")) return "";  // with `control: external`
  if (line.contains("wirebird-control has ended") ||
      line.contains("wirebird-control cannot be greeted") ||
      (line.contains("wirebird-control is silent (") && !line.contains("(Killed")))
    return "wirebird-control";
  if (line.contains("wirebird-keeper has ended")) return "wirebird-keeper";
  if (line.contains("The storage engine has ended") ||
      line.contains("The storage engine does not end"))
    return "wirebird-engine";
  return "";
}

/// After these reloads, wirebird-control exits so that its successor can start other helpers.
bool announces_planned_end(std::string_view line) {
  return line.contains("services have other options") ||
         line.contains("discovery has other options") ||
         line.contains("leafnodes has its first remote");
}

bool is_open_for_appending(pid_t pid, const std::string& descriptor) {
  const std::string info = text_in(proc_path(pid, "fdinfo/" + descriptor));
  const std::size_t at = info.find("flags:");
  return at != info.npos && (std::stoi(info.substr(at + 6), nullptr, 8) & O_APPEND) != 0;
}

}  // namespace

std::function<void(const std::string&)> on_process_fault = [](const std::string& fault) {
  ADD_FAILURE() << fault;
};

process_faults::process_faults() {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1UL);
  ::chmod(reports_.path().c_str(), 01777);  // our processes give up their privileges
}

std::vector<std::string> process_faults::sanitizer_options(
    const std::vector<std::string>& environment) const {
  const std::array<std::pair<std::string, std::string>, 3> defaults{
      {{"ASAN_OPTIONS=", "handle_abort=1:handle_sigill=1:"},
       {"TSAN_OPTIONS=", "halt_on_error=1:"},
       {"UBSAN_OPTIONS=", "halt_on_error=1:print_stacktrace=1:"}}};
  std::vector<std::string> entries;
  for (const auto& sanitizer : defaults) {
    const std::string& name = sanitizer.first;
    const auto given = std::ranges::find_if(
        environment, [&name](const std::string& each) { return each.starts_with(name); });
    std::string& entry = entries.emplace_back(name + sanitizer.second);
    if (given != environment.end()) entry.append(given->substr(name.size())).append(":");
    entry.append("abort_on_error=1:log_path=\"").append(reports_.path()).append("/report\"");
  }
  return entries;
}

void process_faults::observe(pid_t pid) {
  for (const pid_t each : descendants_of(pid)) descendants_[each] = process_name(each);
  if (program_of(pid) != "wirebird") return;
  std::error_code has_ended;
  for (std::filesystem::directory_iterator entry(proc_path(pid, "fd"), has_ended), end;
       !has_ended && entry != end; entry.increment(has_ended)) {
    struct stat file {};
    if (::stat(entry->path().c_str(), &file) == 0 && S_ISREG(file.st_mode) &&
        is_open_for_appending(pid, entry->path().filename()))
      logs_.try_emplace({file.st_dev, file.st_ino}, entry->path());
  }
}

void process_faults::expect_end_of(pid_t pid) {
  const std::string name = process_name(pid);
  killed_.insert(pid);
  if (name == "wirebird-contro" || name == "wirebird-srv")  // control ends with its helpers
    ++expected_ends_["wirebird-control"];
  else
    ++expected_ends_[name == "wirebird-keeper" ? name : "wirebird-engine"];
}

std::vector<std::string> process_faults::collect(const std::string& output, int patience_ms) {
  std::vector<std::string> faults;
  check_descendants(faults, patience_ms);
  check_reports(faults);
  check_log(faults, output);
  for (auto& [key, file] : logs_) check_log(faults, rest_of(file));
  return faults;
}

void process_faults::check_descendants(std::vector<std::string>& faults, int patience_ms) {
  std::erase_if(descendants_,
                [](const auto& each) { return !each.second.starts_with("wirebird"); });
  const auto has_ended = [&](const std::pair<const pid_t, std::string>& each) {
    int status = 0;
    if (process_name(each.first) != each.second) return true;  // its parent has reaped it
    if (::waitpid(each.first, &status, WNOHANG) != each.first) return false;
    if (WIFSIGNALED(status) && is_crash_signal(WTERMSIG(status)) && !killed_.contains(each.first))
      faults.push_back(each.second + " has crashed: " + ::strsignal(WTERMSIG(status)));
    return true;
  };
  const auto have_all_ended = [&] {
    std::erase_if(descendants_, has_ended);
    return descendants_.empty();
  };
  if (eventually(have_all_ended, milliseconds(patience_ms))) return;
  for (const auto& [pid, name] : descendants_) {
    faults.push_back("process " + std::to_string(pid) + " (" + name + ") is left over");
    ::kill(pid, SIGKILL);
  }
  static_cast<void>(eventually(have_all_ended));
}

void process_faults::check_reports(std::vector<std::string>& faults) const {
  constexpr std::size_t shown_bytes_max = 8000;
  for (const auto& entry : std::filesystem::directory_iterator(reports_.path())) {
    const std::string text = text_in(entry.path());
    const pid_t pid = std::stoi(entry.path().extension().string().substr(1));
    if (has_sanitizer_report(text) && !killed_.contains(pid))
      faults.push_back("a sanitizer report:\n" + text.substr(0, shown_bytes_max));
  }
}

void process_faults::check_log(std::vector<std::string>& faults, const std::string& text) {
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (announces_planned_end(line)) ++expected_ends_["wirebird-control"];
    if (is_fault_line(line)) faults.push_back("the log has: " + line);
    if (const std::string child = ended_child(line); !child.empty() && --expected_ends_[child] < 0)
      faults.push_back("the test has not declared: " + line);
  }
}

bool is_crash_signal(int number) {
  return std::ranges::count(std::array{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP},
                            number) != 0;
}

std::string program_of(pid_t pid) {
  std::error_code has_ended;
  const std::string name =
      std::filesystem::read_symlink(proc_path(pid, "exe"), has_ended).filename();
  return name.substr(0, name.find(" (deleted)"));
}

std::vector<pid_t> descendants_of(pid_t pid) {
  std::vector<pid_t> found{pid};
  for (std::size_t i = 0; i < found.size(); ++i) {
    std::ifstream children(proc_path(found[i], "task/" + std::to_string(found[i]) + "/children"));
    for (pid_t child = 0; children >> child;) found.push_back(child);
  }
  found.erase(found.begin());
  return found;
}

}  // namespace wirebird::support
