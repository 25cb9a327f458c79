# How every source file is compiled. Nothing here reaches the targets or the cache of a project that includes ours.
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  set(sanitized TRUE)
else()
  set(sanitized FALSE)
endif()

# A project that includes ours makes these choices for its whole build.
if(PROJECT_IS_TOP_LEVEL)
  if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "" FORCE)
  endif()
  # Line numbers are enough for a backtrace, and save a quarter of the time. The preset `debug` has the variables, too.
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1 -DNDEBUG")
  if(CMAKE_BUILD_TYPE MATCHES Rel AND NOT sanitized)
    include(hardening)
  endif()

  find_program(CCACHE ccache)
  if(CCACHE)
    # These settings let it cache precompiled headers.
    set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
        CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
    add_compile_options("$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
  endif()

  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=mold BREAKWATER_HAS_MOLD)
  if(BREAKWATER_HAS_MOLD)  # it links a program in a tenth of the time
    add_link_options(-fuse-ld=mold)
  endif()
endif()

# So the libraries can become part of a shared object. Programs get the same option, because they share the precompiled
# headers. Without the second option, the compiler would not inline a function that another library might replace.
add_compile_options(-fPIC -fno-semantic-interposition)
add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)  # or assertions would name the checkout

add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wno-sign-conversion -Wnon-virtual-dtor
                    -Woverloaded-virtual)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-maybe-uninitialized)  # it warns about moves of an empty std::optional inside a std::variant
endif()
if(BREAKWATER_WERROR)
  add_compile_options(-Werror)
endif()

# A unity build compiles all files of a part as one, so that headers are read and templates are compiled only once.
# Two files of one part must therefore not define the same name, even in unnamed namespaces.
if(NOT DEFINED CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD ON)
endif()
if(NOT DEFINED CMAKE_UNITY_BUILD_BATCH_SIZE)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)  # a whole part
endif()
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-subobject-linkage)  # it mistakes the grouped files for headers
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # The compiler collects its garbage less often. That saves a tenth of its time, and fits the memory that scripts/dev/jobs
  # allows for a job.
  add_compile_options(--param=ggc-min-heapsize=524288)
endif()

# Makes a target whose precompiled header others can reuse. It has the standard headers that most files need, and ARGN.
function(breakwater_precompile name)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/empty.cpp CONTENT "")
  add_library(${name} OBJECT ${PROJECT_BINARY_DIR}/empty.cpp)
  target_link_libraries(${name} PRIVATE bw_internal)
  target_precompile_headers(${name} PRIVATE <algorithm> <array> <chrono> <deque> <expected> <filesystem> <functional> <map>
                            <memory> <optional> <set> <span> <string> <variant> <vector> <fmt/format.h> ${ARGN})
endfunction()

# Sets a target's optimization in the release build, and gives it the precompiled header of that level. Each level needs
# its own, because GCC takes the options of optimization from that header.
function(breakwater_optimize target level)
  if(sanitized AND NOT level STREQUAL "-Og")
    set(level -O1)  # or replicas would miss their timeouts
  elseif(NOT CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
    set(level "")
  endif()
  if(NOT TARGET bw_precompiled${level})
    if(level MATCHES "-O[12]")
      breakwater_precompile(bw_precompiled${level})
    else()
      breakwater_precompile(bw_precompiled${level} <nlohmann/json.hpp>)
    endif()
    target_compile_options(bw_precompiled${level} PRIVATE ${level})
  endif()
  target_compile_options(${target} PRIVATE ${level})
  target_precompile_headers(${target} REUSE_FROM bw_precompiled${level})
endfunction()
