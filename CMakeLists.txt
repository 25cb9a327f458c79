cmake_minimum_required(VERSION 3.25)
project(breakwater VERSION 0.1.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_VERIFY_INTERFACE_HEADER_SETS ON)  # the target all_verify_interface_header_sets compiles each header alone
find_program(CCACHE ccache)
if(CCACHE)  # With relative paths, a second checkout and the build of the mutants find their objects in the cache.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 ${CCACHE})
endif()
add_compile_options(-fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)  # or assertions would name the checkout, and miss the cache
# Line numbers are enough for a backtrace, and save a quarter of the time. The preset `debug` has the variables, too.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1 -DNDEBUG")
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wno-sign-conversion -Wnon-virtual-dtor
                    -Woverloaded-virtual)
# The presets `release` and `mutants` compile the files of a folder in groups (a unity build), so that headers are read
# once for each group. Two files of one folder must therefore not define the same name, even in unnamed namespaces.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 16)
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-subobject-linkage)  # it mistakes the grouped files for headers
endif()
option(BREAKWATER_WERROR "Warnings are errors" ON)
if(BREAKWATER_WERROR)
  add_compile_options(-Werror)
endif()

option(BREAKWATER_FUZZERS "Build the libFuzzer programs: clang only, preset fuzz" OFF)

find_package(PkgConfig REQUIRED)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(LMDB REQUIRED IMPORTED_TARGET lmdb)
pkg_check_modules(ZMQ REQUIRED IMPORTED_TARGET libzmq)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(PQ REQUIRED IMPORTED_TARGET libpq)
find_package(FlatBuffers REQUIRED)
find_package(CLI11 REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(spdlog REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(Threads REQUIRED)
find_package(benchmark REQUIRED)
find_package(Boost 1.74 REQUIRED COMPONENTS unit_test_framework)
find_program(FLATC flatc REQUIRED)

# One library per folder. What it links is what it may include (docs/architecture.md); tests/structure checks the includes.
function(breakwater_library folder)
  string(REPLACE "/" "_" name ${folder})
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cpp)
  add_library(bw_${name} STATIC ${sources})
  file(GLOB headers CONFIGURE_DEPENDS ${folder}/*.hpp)
  target_sources(bw_${name} PUBLIC FILE_SET HEADERS BASE_DIRS ${CMAKE_SOURCE_DIR} FILES ${headers})
  set(libraries ${libraries} bw_${name} PARENT_SCOPE)
  target_include_directories(bw_${name} PUBLIC $<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}>)
  if(ARGN)
    target_link_libraries(bw_${name} PUBLIC ${ARGN})
  endif()
endfunction()

breakwater_library(replication)
breakwater_library(crypto bw_replication PkgConfig::SODIUM)
breakwater_library(chain bw_replication bw_crypto)
breakwater_library(booking bw_replication bw_crypto)
breakwater_library(pbft bw_replication bw_crypto)
breakwater_library(raft bw_replication bw_crypto)
breakwater_library(store bw_replication bw_crypto PkgConfig::LMDB)
breakwater_library(replica bw_chain bw_store bw_crypto bw_replication)
breakwater_library(adversary bw_pbft bw_raft bw_replica)
breakwater_library(events bw_replica bw_booking bw_pbft bw_raft nlohmann_json::nlohmann_json)
breakwater_library(net bw_chain bw_pbft bw_raft bw_crypto bw_replication PkgConfig::ZMQ)
breakwater_library(audit bw_replica bw_store bw_booking bw_pbft bw_raft bw_crypto)
breakwater_library(node bw_audit bw_events bw_net bw_store bw_replica bw_adversary bw_booking bw_pbft bw_raft spdlog::spdlog Threads::Threads
                   tomlplusplus::tomlplusplus)
breakwater_library(client bw_net bw_crypto bw_replication)
breakwater_library(sim bw_replica bw_adversary bw_audit bw_booking bw_pbft bw_raft bw_store)
breakwater_library(bench bw_sim)
breakwater_library(cluster bw_audit bw_client bw_node)
breakwater_library(bench/live bw_bench bw_cluster)
breakwater_library(feed bw_cluster PkgConfig::SQLITE PkgConfig::PQ)
breakwater_library(gateway bw_feed Boost::headers)
breakwater_library(cli bw_bench_live bw_gateway CLI11::CLI11 nlohmann_json::nlohmann_json)

# Smaller groups for the engines, so that a change there is quick to try.
set_target_properties(bw_pbft bw_raft PROPERTIES UNITY_BUILD_BATCH_SIZE 3)
# The codecs use the same names for different schemas, and CLI11 and Beast stay behind their walls.
file(GLOB alone CONFIGURE_DEPENDS net/codec_*.cpp app/cli/parser/command_line.cpp app/gateway/http/server.cpp app/events/event.cpp)
set_source_files_properties(${alone} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# Code that only parses, prints or tests is optimized less, because that compiles much faster.
target_compile_options(bw_cli PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
target_compile_options(bw_gateway PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
target_compile_options(bw_feed PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
set_source_files_properties(app/gateway/http/server.cpp PROPERTIES COMPILE_OPTIONS $<$<CONFIG:RelWithDebInfo>:-O2>)  # it serves the reads
set_source_files_properties(app/cli/parser/command_line.cpp PROPERTIES COMPILE_OPTIONS -O0)
# The linker keeps the first copy of an inline function. So the optimized libraries must come before all other code.
function(breakwater_link_all program)
  list(TRANSFORM libraries REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE files)
  target_link_options(${program} PRIVATE -Wl,--whole-archive ${files} -Wl,--no-whole-archive)
  target_link_libraries(${program} PRIVATE bw_cli)
endfunction()

# The wire schema. Generated headers are included as "net/codec/schema/<name>_generated.h".
file(GLOB schemas CONFIGURE_DEPENDS net/codec/schema/*.fbs)
set(generated_dir ${CMAKE_BINARY_DIR}/generated)
set(generated)
foreach(schema ${schemas})
  get_filename_component(stem ${schema} NAME_WE)
  set(header ${generated_dir}/net/codec/schema/${stem}_generated.h)
  add_custom_command(OUTPUT ${header} COMMAND ${FLATC} --cpp --scoped-enums -o ${generated_dir}/net/codec/schema ${schema}
                     DEPENDS ${schemas} VERBATIM)
  list(APPEND generated ${header})
endforeach()
target_sources(bw_net PRIVATE ${generated})
target_include_directories(bw_net SYSTEM PRIVATE ${generated_dir})

# The board's files become part of the program.
find_path(DYGRAPHS dygraph.min.js PATHS /usr/share/javascript/dygraphs REQUIRED)
file(GLOB board CONFIGURE_DEPENDS board/* gateway/*.html gateway/*.json)
list(APPEND board ${DYGRAPHS}/dygraph.min.js ${DYGRAPHS}/dygraph.min.css)
add_custom_command(OUTPUT ${generated_dir}/board_files.cpp
                   COMMAND ${CMAKE_COMMAND} "-DFILES=${board}" -DOUT=${generated_dir}/board_files.cpp
                           -P ${CMAKE_SOURCE_DIR}/app/gateway/embed.cmake
                   DEPENDS ${board} app/gateway/embed.cmake VERBATIM)
target_sources(bw_gateway PRIVATE ${generated_dir}/board_files.cpp)
set_source_files_properties(${generated_dir}/board_files.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
                            COMPILE_OPTIONS -Wno-overlength-strings)

add_executable(breakwater app/cli/main.cpp)
breakwater_link_all(breakwater)

# Measurements by hand: docs/performance.md.
file(GLOB micro CONFIGURE_DEPENDS bench/micro/*.cpp)
add_executable(bench_micro ${micro})
target_link_libraries(bench_micro PRIVATE bw_bench bw_net benchmark::benchmark_main)

# A tenth less CPU per command than glibc's allocator. Sanitizers bring their own.
if(NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  find_library(JEMALLOC jemalloc REQUIRED)
  foreach(program breakwater bench_micro)
    target_link_libraries(${program} PRIVATE -Wl,--no-as-needed ${JEMALLOC} -Wl,--as-needed)
  endforeach()
endif()
add_executable(bench_smoke bench/smoke/main.cpp)
target_link_libraries(bench_smoke PRIVATE bw_bench)

enable_testing()
add_subdirectory(tests)
include(scripts/packaging/library.cmake)
include(scripts/packaging/package.cmake)
