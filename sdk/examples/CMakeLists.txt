# Builds against the installed package, as your own project would. See docs/booking-site.md, "Libraries".
cmake_minimum_required(VERSION 3.25)
project(breakwater_examples LANGUAGES CXX)
find_package(breakwater REQUIRED)

add_executable(reserve reserve.cpp)
target_link_libraries(reserve PRIVATE breakwater::client)

add_executable(counter counter.cpp)
target_link_libraries(counter PRIVATE breakwater::program)
