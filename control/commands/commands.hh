#pragma once

#include <string>
#include <vector>

/// The sub-commands. Each takes the words behind its name and returns an exit code; what ends it
/// early is thrown (command_line.hh).
namespace wirebird::commands {

int publish(const std::vector<std::string>& arguments);
int subscribe(const std::vector<std::string>& arguments);
int request(const std::vector<std::string>& arguments);
int reply(const std::vector<std::string>& arguments);
int register_service(const std::vector<std::string>& arguments);
int services(const std::vector<std::string>& arguments);
int reload(const std::vector<std::string>& arguments);
int status(const std::vector<std::string>& arguments);
int check_tier(const std::vector<std::string>& arguments);
int top(const std::vector<std::string>& arguments);
int trace(const std::vector<std::string>& arguments);
int bundle(const std::vector<std::string>& arguments);
int balance(const std::vector<std::string>& arguments);
int manage_host(const std::vector<std::string>& arguments);
int bench(const std::vector<std::string>& arguments);

}  // namespace wirebird::commands
