# Builds against the installed package, as your own project would. See docs/integrate/cpp.md.
cmake_minimum_required(VERSION 4.4)
project(breakwater_examples LANGUAGES CXX)

set(COMPONENT server CACHE STRING "The largest library to use: verify, client or server")
find_package(breakwater REQUIRED COMPONENTS ${COMPONENT})

add_executable(verify verify.cpp)
target_link_libraries(verify PRIVATE breakwater::verify)

if(TARGET breakwater::client)
  add_executable(reserve reserve.cpp)
  target_link_libraries(reserve PRIVATE breakwater::client)
endif()

if(TARGET breakwater::server)
  add_executable(counter counter.cpp)
  target_link_libraries(counter PRIVATE breakwater::server)
endif()
