// Sends one request and prints the reply.
//
//   c++ request.cc -o request $(pkg-config --cflags --libs wirebird)
//   ./request shm:///run/wirebird/nats.sock echo hello
#include <chrono>
#include <iostream>

#include <wirebird.hh>

int main(int argc, char** argv) {
  if (argc != 4) {
    std::cerr << "usage: request URL SUBJECT TEXT\n";
    return 2;
  }
  try {
    wirebird::connection nats(argv[1]);
    wirebird::message reply;
    nats.check(nats.request({argv[2], argv[3]}, reply, std::chrono::seconds(10)));
    std::cout << reply.payload() << '\n';
  } catch (const wirebird::error& why) {
    std::cerr << why.what() << '\n';
    return 1;
  }
}
