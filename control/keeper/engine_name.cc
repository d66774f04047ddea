#include "control/keeper/engine_name.hh"

#include "control/keeper/keeper.hh"

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace wirebird::agent {

engine_alias::engine_alias(const std::string& program) {
  if (std::ifstream(program).get() == '#') return;
  std::error_code ignored;
  const std::filesystem::path target = std::filesystem::absolute(program, ignored);
  // A container with a read-only root has only the first.
  for (std::string scratch : {default_store_dir("/dev/shm"), default_store_dir()}) {
    scratch += "-XXXXXX";
    if (mkdtemp(scratch.data()) == nullptr) continue;
    directory_ = scratch;
    scratch += "/storage-engine";
    if (symlink(target.c_str(), scratch.c_str()) == 0) path_ = scratch;
    return;
  }
}

engine_alias::~engine_alias() {
  if (!path_.empty()) unlink(path_.c_str());
  if (!directory_.empty()) rmdir(directory_.c_str());
}

bool has_nats_server_name(pid_t process) {
  std::string name;
  std::getline(std::ifstream("/proc/" + std::to_string(process) + "/comm"), name);
  return name.find("nats-server") != std::string::npos;
}

signal_guard::signal_guard() {
  const pid_t parent = getpid();
  pid_ = fork();
  if (pid_ != 0) return;
  prctl(PR_SET_NAME, "not-nats-server");
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  closefrom(0);  // it must not hold the store's lock or the keeper's sockets
  while (getppid() == parent) pause();
  _exit(0);
}

signal_guard::~signal_guard() {
  if (pid_ <= 0) return;
  kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
}

}  // namespace wirebird::agent
