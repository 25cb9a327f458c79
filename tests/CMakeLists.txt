find_package(Boost CONFIG REQUIRED COMPONENTS unit_test_framework)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 16)
# Without line numbers, the tests compile and link faster. The preset `debug` has them.
add_compile_options($<$<CONFIG:RelWithDebInfo>:-g0>)
add_link_options($<$<CONFIG:RelWithDebInfo>:-Wl,--strip-debug>)

# One program for each suite: tests/<suite>/*.cpp. Suites run side by side and leave no process behind.
# TEST: the name of the test, if it differs from the suite's. ARGUMENTS: for the program.
# OPTIMIZED: for a suite that spends much time in its own code.
function(breakwater_suite name)
  cmake_parse_arguments(suite "OPTIMIZED" "TEST" "ARGUMENTS" ${ARGN})
  if(NOT suite_TEST)
    set(suite_TEST ${name})
  endif()
  file(GLOB sources CONFIGURE_DEPENDS ${name}/*.cpp)
  add_executable(test_${name} ${sources})
  target_compile_definitions(test_${name} PRIVATE BOOST_TEST_DYN_LINK
    BREAKWATER_SOURCE_DIR="${CMAKE_SOURCE_DIR}" BREAKWATER_PROGRAM="$<TARGET_FILE:breakwater>")
  target_link_libraries(test_${name} PRIVATE bw_internal breakwater::server Boost::unit_test_framework)
  set_source_files_properties(${name}/main.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  if(NOT suite_OPTIMIZED)
    target_compile_options(test_${name} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O0>)
  endif()
  add_test(NAME ${suite_TEST} COMMAND test_${name} --color_output=no ${suite_ARGUMENTS})
endfunction()

breakwater_suite(unit)
file(GLOB_RECURSE unit_tests CONFIGURE_DEPENDS unit/*_test.cpp)  # its subfolders mirror the product
target_sources(test_unit PRIVATE ${unit_tests})
breakwater_suite(paper)
breakwater_suite(sim OPTIMIZED ARGUMENTS --run_test=!swarm/every_seed_*)
add_test(NAME sim_long COMMAND test_sim --color_output=no --run_test=swarm/every_seed_*)
set_tests_properties(sim_long PROPERTIES LABELS long)  # only scripts/test --full runs this label
target_link_libraries(test_sim PRIVATE ${allocator})  # it measures what the program's own code costs
breakwater_suite(hazards)
breakwater_suite(disk)
breakwater_suite(codec)
# It runs in parts, so that it does not outlast all other suites.
set(liars liar raft_liars/a* raft_liars/one_suite* contrast_of_fault_models)
set(faults rejoin raft crash state_transfer)
set(long cost_suite/an_attack* strategies/*_of_* raft_liars/one_liar_of_three)
foreach(part liars faults long)
  list(TRANSFORM ${part} PREPEND --run_test= OUTPUT_VARIABLE only)
  add_test(NAME integration_${part} COMMAND test_integration --color_output=no ${only})
  list(TRANSFORM ${part} PREPEND --run_test=! OUTPUT_VARIABLE without)
  list(APPEND the_rest ${without})
endforeach()
breakwater_suite(integration ARGUMENTS ${the_rest})
breakwater_suite(damage)
target_sources(test_damage PRIVATE integration/cluster_rig.cpp integration/process.cpp)
add_dependencies(test_damage breakwater)
breakwater_suite(mutants TEST mutants_clean)  # without a mutant, each directed scenario passes
add_dependencies(test_integration breakwater)
set_tests_properties(integration integration_liars integration_faults integration_long PROPERTIES TIMEOUT 1200)
set_tests_properties(integration_long PROPERTIES LABELS long)

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME structure COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/structure/structure_test.py)

# Scenario files, through the command line alone.
foreach(case Simulated Live AllLive)
  string(REPLACE "AllLive" "long" name ${case})
  string(TOLOWER scenarios_${name} name)
  add_test(NAME ${name} COMMAND Python3::Interpreter -B -m unittest -v scenarios_test.${case}
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/scenarios)
  set_tests_properties(${name} PROPERTIES TIMEOUT 900 ENVIRONMENT "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>")
endforeach()
set_tests_properties(scenarios_long PROPERTIES LABELS long)
add_test(NAME live_testbed COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/scenarios/live_testbed_test.py -v)
set_tests_properties(live_testbed PROPERTIES TIMEOUT 600 ENVIRONMENT "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>")
add_test(NAME sim_save COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/sim/save_test.py)
set_tests_properties(sim_save PROPERTIES TIMEOUT 900 ENVIRONMENT "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>")

# Recorded steps, against the specification.
add_test(NAME steps COMMAND Python3::Interpreter -B -m unittest -v steps_test.Quick
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/spec)
add_test(NAME steps_long COMMAND Python3::Interpreter -B -m unittest -v steps_test.Long
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/spec)
set_tests_properties(steps steps_long PROPERTIES TIMEOUT 3600 ENVIRONMENT "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>")
set_tests_properties(steps_long PROPERTIES LABELS long)

# Changes of running groups, through the command line alone.
add_executable(next_program reconfig/next_program.cpp)
target_link_libraries(next_program PRIVATE bw_internal breakwater::server)
file(GLOB reconfig_tests CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/reconfig reconfig/*_test.py)
list(REMOVE_ITEM reconfig_tests restore_test.py large_state_test.py)
add_test(NAME reconfig COMMAND Python3::Interpreter -B -m unittest -v ${reconfig_tests} restore_test.Restore
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/reconfig)
add_test(NAME reconfig_long COMMAND Python3::Interpreter -B -m unittest -v restore_test.LongRestore large_state_test
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/reconfig)
set_tests_properties(reconfig_long PROPERTIES LABELS long)
set_tests_properties(reconfig reconfig_long PROPERTIES TIMEOUT 900 ENVIRONMENT
  "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>;BREAKWATER_NEXT_PROGRAM=$<TARGET_FILE:next_program>")

add_test(NAME cli COMMAND Python3::Interpreter -B -m unittest -v cli_test WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/cli)
add_test(NAME process COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/cli/process_test.py -v)
set_tests_properties(process PROPERTIES TIMEOUT 600 ENVIRONMENT "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>")
add_test(NAME results COMMAND Python3::Interpreter -B -m unittest -v results_test WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/cli)
add_test(NAME formats COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/formats/formats_test.py -v)
set_tests_properties(cli results formats PROPERTIES TIMEOUT 600 ENVIRONMENT "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>")

# What is fuzzed. It links only the parts that it needs, so that a fuzzing build stays small.
file(GLOB fuzz_targets CONFIGURE_DEPENDS codec/fuzz/*target*.cpp)
add_library(bw_fuzz STATIC ${fuzz_targets} codec/fuzz/seeds.cpp codec/samples.cpp codec/raft_samples.cpp
            codec/transfer_samples.cpp ${CMAKE_SOURCE_DIR}/bench/live/trace_file.cpp
            $<TARGET_OBJECTS:bw_audit> $<TARGET_OBJECTS:bw_replica> $<TARGET_OBJECTS:bw_store>
            $<TARGET_OBJECTS:bw_scenario> $<TARGET_OBJECTS:bw_sim> $<TARGET_OBJECTS:bw_adversary>
            $<TARGET_OBJECTS:bw_raft_adversary>)
if(NOT BREAKWATER_FUZZERS)
  target_compile_options(bw_fuzz PRIVATE -O0)
endif()
target_link_libraries(bw_fuzz PUBLIC bw_internal breakwater::client)
add_executable(test_corpus codec/fuzz/corpus_main.cpp)
target_link_libraries(test_corpus PRIVATE bw_fuzz)
target_compile_definitions(test_corpus PRIVATE BREAKWATER_CORPUS="${CMAKE_CURRENT_SOURCE_DIR}/codec/corpus")
add_test(NAME corpus COMMAND test_corpus ${CMAKE_CURRENT_SOURCE_DIR}/codec/corpus)

# One libFuzzer program per target, named fuzz_<target>; scripts/fuzz builds and runs them.
if(BREAKWATER_FUZZERS)
  file(STRINGS codec/fuzz/targets.cpp rows REGEX "^    {\"")
  foreach(row ${rows})
    string(REGEX REPLACE "^ *{\"([a-z_]+)\".*" "\\1" target "${row}")
    add_executable(fuzz_${target} codec/fuzz/fuzzer.cpp)
    target_compile_definitions(fuzz_${target} PRIVATE BREAKWATER_FUZZ_TARGET="${target}")
    target_link_libraries(fuzz_${target} PRIVATE bw_fuzz)
    target_link_options(fuzz_${target} PRIVATE -fsanitize=fuzzer)
    list(APPEND fuzzers fuzz_${target})
  endforeach()
  add_custom_target(fuzzers DEPENDS ${fuzzers})
endif()

# Other presets do not repeat the following suites.
if(CMAKE_BINARY_DIR STREQUAL "${CMAKE_SOURCE_DIR}/build/release")
  # Real processes on bad disks. A sanitizer would refuse the preloaded libraries.
  add_library(bw_failing_sync MODULE disk/preload/failing_sync.cpp)
  target_link_libraries(bw_failing_sync PRIVATE ${CMAKE_DL_LIBS})
  set(real_disk Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/disk/real_disk.py)
  add_test(NAME full_disk COMMAND ${real_disk} full $<TARGET_FILE:breakwater>)
  add_test(NAME no_inode COMMAND ${real_disk} inodes $<TARGET_FILE:breakwater>)
  add_test(NAME failed_sync COMMAND ${real_disk} sync $<TARGET_FILE:breakwater> $<TARGET_FILE:bw_failing_sync>)
  add_library(bw_dying_reader MODULE disk/preload/dying_reader.cpp)
  target_link_libraries(bw_dying_reader PRIVATE ${CMAKE_DL_LIBS})
  add_test(NAME dying_reader COMMAND ${real_disk} reader $<TARGET_FILE:breakwater> $<TARGET_FILE:bw_dying_reader>)
  set_tests_properties(full_disk no_inode failed_sync dying_reader PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
  add_library(bw_other_lmdb MODULE disk/preload/other_lmdb.cpp)
  add_test(NAME lmdb_version COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/disk/lmdb_version_test.py -v)
  set_tests_properties(lmdb_version PROPERTIES TIMEOUT 300 ENVIRONMENT
    "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>;BREAKWATER_OTHER_LMDB=$<TARGET_FILE:bw_other_lmdb>;BREAKWATER_CMAKE=${CMAKE_COMMAND}")
  foreach(engine pbft raft)  # a network namespace per replica; needs root
    add_test(NAME hosts_${engine} COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/hosts_test.py
                                          $<TARGET_FILE:breakwater> --engine ${engine})
    set_tests_properties(hosts_${engine} PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
  endforeach()
  set_property(TEST hosts_raft APPEND PROPERTY LABELS long)
  add_test(NAME package COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/packaging/package_test.py
                                ${CMAKE_BINARY_DIR} ${CMAKE_CPACK_COMMAND})
  set_tests_properties(package PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
  foreach(engine pbft raft)  # containers with systemd and sshd; needs root
    add_test(NAME ansible_${engine} COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/packaging/ansible_test.py
                                            ${CMAKE_BINARY_DIR} ${CMAKE_CPACK_COMMAND} --engine ${engine})
    set_tests_properties(ansible_${engine} PROPERTIES LABELS long TIMEOUT 1200 SKIP_RETURN_CODE 77)
  endforeach()
  set_tests_properties(package ansible_pbft ansible_raft PROPERTIES RESOURCE_LOCK cpack)
  add_library(bw_bad_host MODULE observability/bad_host.cpp)
  target_link_libraries(bw_bad_host PRIVATE ${CMAKE_DL_LIBS})
  set(only_dashboard -k Routes -k starts_an_attack -k exported_log)  # a browser is slow; dashboard_long runs every case
  foreach(part dashboard dashboard_long doctor gateway host verdict)
    string(REPLACE _long "" module ${part}_test)
    add_test(NAME observability_${part} COMMAND Python3::Interpreter -B -m unittest -v ${module} ${only_${part}}
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/observability)
    set_tests_properties(observability_${part} PROPERTIES TIMEOUT 900 ENVIRONMENT
      "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>;BREAKWATER_BAD_HOST=$<TARGET_FILE:bw_bad_host>")
  endforeach()
  set_tests_properties(observability_dashboard_long PROPERTIES LABELS long)
  foreach(part api calls own_execution feed sql readiness hosts http https proxy libraries python)
    add_test(NAME api_${part} COMMAND Python3::Interpreter -B -m unittest -v ${part}_test
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/api)
    set_tests_properties(api_${part} PROPERTIES TIMEOUT 900 ENVIRONMENT
      "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>;BREAKWATER_BUILD=${CMAKE_BINARY_DIR};BREAKWATER_HAS_LIBPQ=${has_libpq}")
  endforeach()
  set(torture ${CMAKE_SOURCE_DIR}/scripts/torture --minutes 0.1 --parallel 3)
  add_test(NAME torture_pbft COMMAND ${torture} --seed 212 --byzantine 0=equivocate:from=30)
  add_test(NAME torture_raft COMMAND ${torture} --seed 2 --engine raft)
  add_test(NAME history COMMAND Python3::Interpreter -B -m unittest -v checker_test detection_test faults_test memory_test
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/history)
  set_tests_properties(torture_pbft torture_raft history PROPERTIES TIMEOUT 600 ENVIRONMENT
    "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>")

  # A seed gives the same steps in every build.
  add_test(NAME steps_seeds COMMAND Python3::Interpreter -B -m unittest -v steps_test.ManySeeds
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/spec)
  set_tests_properties(steps_seeds PROPERTIES LABELS long TIMEOUT 3600 ENVIRONMENT "BREAKWATER_PROGRAM=$<TARGET_FILE:breakwater>")

  # Instructions per command, against the committed figure, which holds for one compiler and one set of flags.
  add_test(NAME instructions COMMAND Python3::Interpreter -B ${CMAKE_SOURCE_DIR}/scripts/bench-smoke)
  set_tests_properties(instructions PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)

  # Every mutant, in a build of its own (docs/testing.md).
  add_test(NAME mutants
           COMMAND sh -c "scripts/build mutants breakwater test_mutants && tests/mutants/run.py build/mutants && \
                          tests/mutants/shrink.py build/mutants && tests/mutants/rejections.py build/mutants"
           WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(mutants PROPERTIES TIMEOUT 2400 RUN_SERIAL TRUE)
endif()

# A new build directory knows no durations. The longest suites must start first all the same.
set_tests_properties(sim sim_long integration PROPERTIES COST 400)
set_tests_properties(hazards reconfig unit integration_faults integration_liars PROPERTIES COST 200)
if(TEST api_feed)
  set_tests_properties(api_feed api_api api_libraries api_sql observability_dashboard observability_doctor
                       observability_verdict hosts_pbft PROPERTIES COST 100)
endif()

if(sanitized)  # the suites then take five times as long, or more
  get_property(all_tests DIRECTORY PROPERTY TESTS)
  set_tests_properties(${all_tests} PROPERTIES TIMEOUT 7200)
  set_property(TEST process APPEND PROPERTY ENVIRONMENT BREAKWATER_SANITIZED=1)
endif()
