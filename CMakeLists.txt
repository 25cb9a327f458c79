cmake_minimum_required(VERSION 4.4)
project(breakwater VERSION 4.1.0 LANGUAGES CXX)
set(version ${PROJECT_VERSION})  # between releases, it ends in -dev

if(PROJECT_IS_TOP_LEVEL)
  option(BUILD_TESTING "Build the tests; needs Boost.Test" ON)
else()  # a project that includes ours builds only what it links
  set(BUILD_TESTING OFF)
  set_directory_properties(PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
option(BREAKWATER_LIBPQ "Let `changes --to` write to PostgreSQL, if libpq is there" ON)
option(BREAKWATER_LAB "Build the lab and the benchmark: adversaries, mutants, the simulator and fault injection" ON)
option(BREAKWATER_WERROR "Warnings are errors" OFF)
option(BREAKWATER_FUZZERS "Build the libFuzzer program: clang only, preset sanitize" OFF)
if(NOT BREAKWATER_LAB)
  set(BUILD_TESTING OFF)  # the tests need the simulator
endif()
list(PREPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/scripts/cmake)
include(dependencies)
include(compiler)

# The three libraries. Each builds on the one before it, and is a list of parts (below).
foreach(library verify client server)
  add_library(breakwater_${library} STATIC)
  add_library(breakwater::${library} ALIAS breakwater_${library})
  set_target_properties(breakwater_${library} PROPERTIES EXPORT_NAME ${library} LINKER_LANGUAGE CXX)
endforeach()
file(GLOB public_headers CONFIGURE_DEPENDS include/breakwater/*.hpp)
target_sources(breakwater_verify PUBLIC FILE_SET HEADERS BASE_DIRS include FILES ${public_headers})
target_compile_features(breakwater_verify PUBLIC cxx_std_23)
set(verify_needs PkgConfig::BREAKWATER_SODIUM fmt::fmt tomlplusplus::tomlplusplus Threads::Threads)
set(client_needs OpenSSL::SSL)
set(server_needs PkgConfig::BREAKWATER_ZMQ LMDB::lmdb PkgConfig::BREAKWATER_SQLITE ${libpq} spdlog::spdlog)
target_link_libraries(breakwater_verify PRIVATE ${verify_needs})
target_link_libraries(breakwater_client PUBLIC breakwater_verify PRIVATE ${client_needs})
target_link_libraries(breakwater_server PUBLIC breakwater_client PRIVATE ${server_needs})
# The linker keeps the first copy of an inline function. So the optimized parts must come before all other code.
target_link_options(breakwater_server INTERFACE -Wl,--whole-archive $<TARGET_FILE:$<TARGET_NAME:breakwater_verify>>
                    $<TARGET_FILE:$<TARGET_NAME:breakwater_client>> $<TARGET_FILE:$<TARGET_NAME:breakwater_server>>
                    -Wl,--no-whole-archive)

# What our own code compiles with. tests/structure/layering.py checks which folder may include what.
set(generated ${PROJECT_BINARY_DIR}/generated)
add_library(bw_internal INTERFACE)
target_include_directories(bw_internal INTERFACE ${PROJECT_SOURCE_DIR} include)
target_include_directories(bw_internal SYSTEM INTERFACE ${generated} ${BREAKWATER_CPPZMQ})
target_link_libraries(bw_internal INTERFACE ${verify_needs} ${client_needs} ${server_needs} CLI11::CLI11 Boost::headers
                      nlohmann_json::nlohmann_json)
file(CONFIGURE OUTPUT ${generated}/build_options.hpp CONTENT [[
#pragma once
#cmakedefine01 BREAKWATER_LAB
namespace breakwater {
inline constexpr bool kHasLab = BREAKWATER_LAB;
}
]])

# A part has the files of the given folders, without subfolders. It is compiled as one unit, or in so many UNITS.
# No unit should take more than a twentieth of the build, or more cores would wait for it.
# The parts of `lab` join the library `server`, or are left out.
function(breakwater_part library name optimization)
  if(library STREQUAL "lab")
    if(NOT BREAKWATER_LAB)
      return()
    endif()
    set(library server)
  endif()
  cmake_parse_arguments(part "" UNITS "" ${ARGN})
  list(TRANSFORM part_UNPARSED_ARGUMENTS APPEND /*.cpp OUTPUT_VARIABLE patterns)
  file(GLOB sources CONFIGURE_DEPENDS ${patterns})
  list(FILTER sources EXCLUDE REGEX "/main.cpp$")
  add_library(bw_${name} OBJECT ${sources})
  if(part_UNITS AND CMAKE_UNITY_BUILD_BATCH_SIZE EQUAL 0)
    list(LENGTH sources count)
    math(EXPR files_per_unit "(${count} + ${part_UNITS} - 1) / ${part_UNITS}")
    set_target_properties(bw_${name} PROPERTIES UNITY_BUILD_BATCH_SIZE ${files_per_unit})
  endif()
  target_link_libraries(bw_${name} PUBLIC bw_internal)
  breakwater_optimize(bw_${name} ${optimization})
  target_sources(breakwater_${library} PRIVATE $<TARGET_OBJECTS:bw_${name}>)
endfunction()

# Code that only parses, prints or waits is optimized less, because that compiles much faster. It comes last.
# The lowest level is -Og. It compiles faster than -O0, which emits every small function of the standard library.
breakwater_part(verify core -O2 core core/admission core/engine core/sessions crypto crypto/hash store/table)
breakwater_part(verify reconfig -O2 replica/reconfig)
breakwater_part(verify booking -O2 booking booking/inventory)
breakwater_part(verify pbft -O2 pbft pbft/evidence pbft/liveness pbft/state)
breakwater_part(verify raft -O2 raft)
breakwater_part(verify config -O1 sdk sdk/config sdk/verify store/files)
breakwater_part(verify codec -O2 net/codec pbft/codec raft/codec replica/reconfig/codec)
breakwater_part(client net -O2 net/transport replica/reconfig/discovery)
breakwater_part(client client -O2 sdk/client)
breakwater_part(server ports -O2 net/transport/server)
breakwater_part(server store -O2 store store/damage store/lmdb store/wal)
breakwater_part(server replica -O2 replica replica/reconfig/membership replica/repair replica/transfer)
breakwater_part(lab sim -O2 lab/sim lab/sim/adversary lab/sim/cluster lab/sim/cluster/host
                lab/sim/crypto lab/sim/disk lab/sim/network lab/sim/oracles UNITS 3)
breakwater_part(server node -O2 node node/host node/monitoring node/os UNITS 2)
breakwater_part(lab injection -O2 lab/injection lab/process)
breakwater_part(server verification -O2 node/verification)
breakwater_part(lab script -O2 lab/adversary/script)
breakwater_part(lab bench -O2 bench bench/live)
breakwater_part(lab replay -O2 bench/replay)
breakwater_part(lab csv -O2 lab/csv lab/record)
breakwater_part(server feed -O2 gateway/feed)
breakwater_part(server audit -O1 audit audit/export audit/models)
breakwater_part(server http -O1 gateway/http)
breakwater_part(lab adversary -O1 lab lab/adversary lab/pbft lab/raft UNITS 2)
breakwater_part(server events -O1 node/events)
breakwater_part(server gateway -O1 gateway gateway/api gateway/dashboard UNITS 2)
breakwater_part(server admin -Og admin admin/backup admin/health admin/process admin/reconfig
                admin/stores UNITS 2)
breakwater_part(lab scenario -Og lab/fault lab/fault/kinds lab/scenario lab/scenario/draw lab/scenario/file
                lab/live UNITS 3)
breakwater_part(lab pages -Og charts lab/pages lab/trace)
breakwater_part(lab report -Og bench/report)
breakwater_part(server output -O1 cli/output)
breakwater_part(server cli -Og cli cli/commands UNITS 3)
breakwater_part(lab lab_cli -Og cli/lab cli/lab/output UNITS 2)
breakwater_part(server parser -Og cli/parser)
# Every replica executes every command, in many small functions. GCC's default limits stop inlining them too early.
set(more_inlining --param=inline-unit-growth=200 --param=max-inline-insns-single=200 --param=max-inline-insns-auto=60)
target_compile_options(bw_booking PRIVATE "$<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:RelWithDebInfo>>:${more_inlining}>")
set_target_properties(bw_booking PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)  # or GCC would ignore these limits
if(CMAKE_UNITY_BUILD_BATCH_SIZE GREATER 0)  # the preset `dev`; the engines are edited most
  set_target_properties(bw_pbft bw_raft PROPERTIES UNITY_BUILD OFF)
endif()
target_compile_definitions(bw_http PRIVATE BOOST_DISABLE_ASSERTS)  # no build may assert on what a caller has sent
target_compile_definitions(bw_verification PRIVATE BOOST_DISABLE_ASSERTS)  # it shares Asio's inline functions with bw_http
target_compile_definitions(bw_feed PRIVATE BREAKWATER_HAS_LIBPQ=${has_libpq})
# The codecs use the same names for different schemas.
set_target_properties(bw_codec PROPERTIES UNITY_BUILD OFF)

# The wire schema. Generated headers are included as "schema/<name>_generated.h".
file(GLOB schemas CONFIGURE_DEPENDS net/codec/schema/*.fbs */codec/*.fbs replica/reconfig/codec/*.fbs)
foreach(schema ${schemas})
  get_filename_component(stem ${schema} NAME_WE)
  set(header ${generated}/schema/${stem}_generated.h)
  add_custom_command(OUTPUT ${header} COMMAND ${FLATC} --cpp --scoped-enums -o ${generated}/schema
                     -I ${PROJECT_SOURCE_DIR}/net/codec/schema ${schema} DEPENDS ${schemas} VERBATIM)
  target_sources(bw_codec PRIVATE ${header})
endforeach()

# The files after `function` become part of the program.
function(breakwater_embed part header function)
  string(MAKE_C_IDENTIFIER ${function} stem)
  set(out ${generated}/${stem}.cpp)
  add_custom_command(OUTPUT ${out}
                     COMMAND ${CMAKE_COMMAND} "-DFILES=${ARGN}" -DOUT=${out} -DHEADER=${header} -DFUNCTION=${function}
                             -P ${PROJECT_SOURCE_DIR}/scripts/cmake/embed.cmake
                     DEPENDS ${ARGN} scripts/cmake/embed.cmake VERBATIM)
  target_sources(bw_${part} PRIVATE ${out})
  set_source_files_properties(${out} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS -Wno-overlength-strings)
endfunction()
file(GLOB web CONFIGURE_DEPENDS gateway/web/* gateway/api/*.json)
list(APPEND web ${DYGRAPHS}/dygraph.min.js ${DYGRAPHS}/dygraph.min.css)
breakwater_embed(gateway gateway/dashboard/page.hpp gateway::dashboard_files ${web})
if(BREAKWATER_LAB)
  target_link_libraries(bw_csv PRIVATE PkgConfig::BREAKWATER_UTF8PROC)
  target_link_libraries(bw_script PRIVATE PkgConfig::BREAKWATER_LUA)
  target_link_libraries(breakwater_server PRIVATE PkgConfig::BREAKWATER_UTF8PROC PkgConfig::BREAKWATER_LUA)

  file(GLOB scripts CONFIGURE_DEPENDS lab/scenario/attacks/*.lua)
  breakwater_embed(script lab/adversary/script/embedded_files.hpp shipped_script_files ${scripts})
  breakwater_embed(script lab/adversary/script/embedded_files.hpp script_library_files
                   ${PROJECT_SOURCE_DIR}/lab/adversary/script/library.lua)
  file(GLOB fault_models CONFIGURE_DEPENDS lab/scenario/fault_models/*.toml)
  breakwater_embed(scenario lab/scenario/embedded_files.hpp fault_model_files ${fault_models})
  file(GLOB attacks CONFIGURE_DEPENDS lab/scenario/attacks/*.toml)
  breakwater_embed(scenario lab/scenario/embedded_files.hpp attack_files ${attacks})
  file(GLOB experiments CONFIGURE_DEPENDS lab/scenario/experiments/*.toml)
  breakwater_embed(scenario lab/scenario/embedded_files.hpp experiment_files ${experiments})
  file(GLOB lessons CONFIGURE_DEPENDS lab/scenario/lessons/*.toml)
  breakwater_embed(scenario lab/scenario/embedded_files.hpp lesson_files ${lessons})
  file(GLOB lab_web CONFIGURE_DEPENDS lab/pages/web/*)
  breakwater_embed(pages lab/pages/web_files.hpp lab_web_files ${lab_web})
  breakwater_embed(pages charts/svg.hpp charts::chart_files ${PROJECT_SOURCE_DIR}/charts/chart.css)
  file(GLOB bench_web CONFIGURE_DEPENDS bench/report/web/*)
  breakwater_embed(report bench/report/report.hpp bench::report_files ${bench_web})

  # lab/fault/fault.hpp includes this, so a new kind of fault needs no line for its header.
  file(GLOB fault_kinds CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} lab/fault/kinds/*.hpp)
  list(JOIN fault_kinds "\"\n#include \"" fault_kinds)
  file(CONFIGURE OUTPUT ${generated}/fault_kinds.hpp CONTENT "#include \"${fault_kinds}\"\n")
endif()

add_custom_target(bw_version BYPRODUCTS ${generated}/version.cpp VERBATIM
                  COMMAND ${CMAKE_COMMAND} -DVERSION=${version} -DSOURCE=${PROJECT_SOURCE_DIR}
                          -DOUT=${generated}/version.cpp -P ${PROJECT_SOURCE_DIR}/scripts/cmake/version.cmake)
target_sources(breakwater_verify PRIVATE ${generated}/version.cpp)
set_source_files_properties(${generated}/version.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

include(allocator)

add_executable(breakwater cli/main.cpp)
target_link_libraries(breakwater PRIVATE bw_internal breakwater::server ${allocator})
breakwater_optimize(breakwater -Og)
if(allocator)
  target_sources(breakwater PRIVATE cli/allocator/start.cpp)
endif()

if(BUILD_TESTING)
  enable_testing()
  add_subdirectory(tests)
endif()
if(PROJECT_IS_TOP_LEVEL)
  include(editors)
  include(deploy/packaging/library.cmake)
  include(deploy/packaging/package.cmake)
endif()
