if(CMAKE_UNITY_BUILD_BATCH_SIZE EQUAL 0)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 36)  # more would not fit the memory that scripts/dev/jobs allows
endif()
# With little optimization and no line numbers, the tests compile and link faster. The preset `debug` has line numbers.
add_compile_options("$<$<CONFIG:RelWithDebInfo>:-Og;-g0>")
add_link_options($<$<CONFIG:RelWithDebInfo>:-Wl,--strip-debug>)
# The macros of Boost.Test 1.74 use __COUNTER__, which clang 22 calls an extension.
add_compile_options($<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>)

# What all C++ suites share: their precompiled header, their main(), and the code that reports an assertion.
breakwater_precompile(bw_test_main <boost/test/unit_test.hpp> <boost/test/data/test_case.hpp>
                      <boost/test/data/monomorphic.hpp> <fstream> <random> <thread>
                      [["booking/booking_machine.hpp"]] [["lab/scenario/simulate.hpp"]]
                      [["tests/support/assertions.hpp"]])
target_sources(bw_test_main PRIVATE support/main.cpp support/assertions.cpp)
target_link_libraries(bw_test_main PUBLIC bw_internal Boost::unit_test_framework)

# The C++ suites. Each of these folders is a program test_<folder>, and test_unit has all other files *_test.cpp.
file(GLOB_RECURSE unit_tests CONFIGURE_DEPENDS *_test.cpp)
foreach(folder pbft lab/sim system/hazards store/disk store/damage formats/codec mutants)
  cmake_path(GET folder FILENAME suite)
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cpp ${folder}/*/*_test.cpp)
  add_executable(test_${suite} ${sources})
  list(REMOVE_ITEM unit_tests ${sources})
  list(APPEND suites ${suite})
endforeach()
add_executable(test_unit ${unit_tests})
foreach(suite unit ${suites})
  target_link_libraries(test_${suite} PRIVATE bw_test_main breakwater::server)
  target_precompile_headers(test_${suite} REUSE_FROM bw_test_main)
endforeach()
target_compile_definitions(test_codec PRIVATE BREAKWATER_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
foreach(suite sim hazards mutants)  # the simulator runs faster with it
  target_link_libraries(test_${suite} PRIVATE ${allocator})
endforeach()
foreach(suite unit pbft hazards codec)
  add_test(NAME ${suite} COMMAND test_${suite} --color_output=no)
endforeach()
add_test(NAME disk COMMAND test_disk --color_output=no --run_test=!promise_bits)
foreach(engine pbft raft)
  add_test(NAME promise_bits_${engine} COMMAND test_disk --color_output=no --run_test=promise_bits/${engine})
endforeach()
# Two cases are slow. The full tier's part `mutants` runs them, with and without their mutants.
add_test(NAME mutants COMMAND test_mutants --color_output=no --run_test=!directed/slowness_ignored,complaints_unlimited)
add_test(NAME sim COMMAND test_sim --color_output=no --run_test=!swarm/every_seed_*:!throughput)
add_test(NAME sim_long COMMAND test_sim --color_output=no --run_test=swarm/every_seed_*:throughput)

# Only scripts/test --full builds the target `full_tier`, and runs the tests with that label.
add_custom_target(full_tier)
add_dependencies(full_tier test_damage test_overload)
set_target_properties(test_damage PROPERTIES EXCLUDE_FROM_ALL ON)
set_tests_properties(sim_long PROPERTIES LABELS full_tier)

# Floods and liars against real processes.
file(GLOB overload CONFIGURE_DEPENDS system/overload/*.cpp)
add_executable(test_overload EXCLUDE_FROM_ALL ${overload})
target_link_libraries(test_overload PRIVATE bw_internal breakwater::server ${allocator})
breakwater_optimize(test_overload -O1)  # or the attackers would be too slow
add_test(NAME overload COMMAND test_overload)
set_tests_properties(overload PROPERTIES LABELS full_tier RUN_SERIAL TRUE)  # it takes all processors

# The Python modules: FOLDER/NAME_test.py is the test FOLDER_NAME.
set(environment BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater> BREAKWATER_HAS_LIBPQ=${has_libpq}
                BREAKWATER_CMAKE=${CMAKE_COMMAND} PYTHONPATH=${PROJECT_SOURCE_DIR}/sdk/python)
if(sanitized)
  list(APPEND environment BREAKWATER_SANITIZED=1)
endif()
file(GLOB_RECURSE modules CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py)
foreach(module ${modules})
  string(REGEX REPLACE ".*/(.*)/(.*)_test.py" "\\1_\\2" name /${module})
  add_test(NAME ${name} COMMAND Python3::Interpreter -B -m unittest -v ${module} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "${environment}")
endforeach()

# The modules that only the full tier runs. In the others, single cases are marked @full_tier.
set_tests_properties(
  # They need tools that only the full tier installs.
  api_flood api_generated api_proxy disk_volumes hosts_file_modes package_ansible structure_reference
  # They run long, or build or pack the program again.
  api_libraries damage_flips deploy_archive history_detection history_torture hosts_subproject operators_histories
  reconfig_large_state system_recipes
  # They repeat on real processes what the simulator or a C++ suite shows.
  booking_fencing lab_lab lab_strategies mutants_protocol_rules mutants_search reconfig_rotation scenario_live_testbed
  scenario_time
  # They try the rare paths of a part whose main paths other modules test.
  api_connections api_history api_journal api_own_execution api_readiness api_receipt_page api_rush
  backup_restore_claims backup_restore_hazards bench_counts bench_replay cli_containers
  disk_durable_commands formats_verifiers health_doctor_links health_known_faults health_wrong_clock
  pages_random_buttons pages_recordings
  reconfig_data_dirs reconfig_refusals reconfig_resume reconfig_stored_options
  PROPERTIES LABELS full_tier)

# What those modules run or preload, besides the program.
add_executable(next_program admin/reconfig/next_program.cpp)
target_link_libraries(next_program PRIVATE bw_internal breakwater::server)
add_executable(counter ${PROJECT_SOURCE_DIR}/sdk/examples/counter.cpp)
target_link_libraries(counter PRIVATE breakwater::server)
add_executable(client_threads sdk/client_threads.cpp)
target_link_libraries(client_threads PRIVATE breakwater::client)
add_executable(fixed_leader own_engine/main.cpp)  # docs/integrate/engine.md
target_link_libraries(fixed_leader PRIVATE bw_internal breakwater::server ${allocator})
foreach(source store/disk/preload/failing_sync store/disk/preload/dying_reader store/disk/preload/other_lmdb
               admin/health/bad_host cli/preload_witness)
  cmake_path(GET source FILENAME name)
  add_library(bw_${name} MODULE ${source}.cpp)
  target_link_libraries(bw_${name} PRIVATE ${CMAKE_DL_LIBS})
endforeach()

# What is fuzzed, and a test that runs the committed corpus.
file(GLOB fuzz_targets CONFIGURE_DEPENDS fuzz/*target*.cpp)
add_library(bw_fuzz OBJECT ${fuzz_targets} fuzz/seeds.cpp formats/codec/samples.cpp formats/codec/raft_samples.cpp
            formats/codec/transfer_samples.cpp)
target_link_libraries(bw_fuzz PUBLIC bw_internal breakwater::server)
file(GLOB adversary CONFIGURE_DEPENDS fuzz/adversary/*.cpp)
list(FILTER adversary EXCLUDE REGEX "/main.cpp$")
add_library(bw_fuzz_adversary OBJECT ${adversary})
target_link_libraries(bw_fuzz_adversary PRIVATE bw_internal)
breakwater_optimize(bw_fuzz_adversary -O1)
target_link_libraries(bw_fuzz INTERFACE $<TARGET_OBJECTS:bw_fuzz_adversary>)
add_dependencies(bw_fuzz bw_fuzz_adversary)
add_executable(test_adversary fuzz/adversary/main.cpp)
target_link_libraries(test_adversary PRIVATE bw_fuzz ${allocator})
foreach(engine pbft raft)
  add_test(NAME adversary_${engine} COMMAND test_adversary ${engine}_group 1 200)
endforeach()
add_executable(test_corpus fuzz/corpus_main.cpp)
target_link_libraries(test_corpus PRIVATE bw_fuzz)
target_compile_definitions(test_corpus PRIVATE BREAKWATER_CORPUS="${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus")
foreach(target bw_fuzz test_adversary test_corpus next_program fixed_leader)
  breakwater_optimize(${target} -Og)
endforeach()
add_test(NAME corpus COMMAND test_corpus ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus)
if(BREAKWATER_FUZZERS)  # scripts/dev/fuzz builds and runs it
  add_executable(fuzzer fuzz/fuzzer.cpp)
  target_link_libraries(fuzzer PRIVATE bw_fuzz)
  target_link_options(fuzzer PRIVATE -fsanitize=fuzzer)
endif()

# Instructions per command, against the committed figure, which holds for one compiler and one set of flags.
# `prices` compares the worst command of each kind with what its client pays.
add_executable(bench_smoke EXCLUDE_FROM_ALL bench/smoke/main.cpp)
target_link_libraries(bench_smoke PRIVATE bw_internal breakwater::server)
breakwater_optimize(bench_smoke -O2)
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  add_test(NAME instructions COMMAND Python3::Interpreter -B ${PROJECT_SOURCE_DIR}/scripts/dev/bench-smoke --build ${PROJECT_BINARY_DIR})
  add_executable(price_rows EXCLUDE_FROM_ALL booking/prices/rows.cpp)
  target_link_libraries(price_rows PRIVATE bw_internal breakwater::server ${allocator})
  breakwater_optimize(price_rows -Og)
  add_test(NAME prices COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/booking/prices/check.py $<TARGET_FILE:price_rows>)
  add_dependencies(full_tier bench_smoke price_rows)
  set_tests_properties(instructions prices PROPERTIES LABELS full_tier SKIP_RETURN_CODE 77)
endif()

# A new build directory knows no durations. The longest suites must start first all the same.
set_tests_properties(sim hazards unit cli_process pages_page pages_claims disk_real_disk system_partitions system_recipes
                     package_ansible PROPERTIES COST 100)
# With BREAKWATER_MOVES=all, the first plays every move. With BREAKWATER_EVERY_K=1, the others flip every bit.
set_tests_properties(pages_claims promise_bits_pbft promise_bits_raft PROPERTIES TIMEOUT 5400)
