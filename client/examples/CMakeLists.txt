# Builds the examples against an installed libwirebird:
#
#   cmake -S /usr/share/doc/libwirebird-dev/examples -B examples && cmake --build examples
cmake_minimum_required(VERSION 4.4)
project(wirebird_examples C CXX)

find_package(wirebird 0.5 REQUIRED)

add_executable(request request.cc)
target_link_libraries(request PRIVATE wirebird::wirebird)

add_executable(subscribe subscribe.c)
target_link_libraries(subscribe PRIVATE wirebird::wirebird)
