# Sets `allocator` to what links jemalloc, with which a group books about a tenth more than with glibc's allocator.
# It stays empty if there is no usable jemalloc, and under sanitizers, which bring their own allocator.
set(allocator "")
find_library(BREAKWATER_JEMALLOC jemalloc)
if(BREAKWATER_JEMALLOC AND NOT sanitized)
  # An allocator must replace every function that we allocate with. conda-forge's libjemalloc 5.3.0 lacks aligned_alloc.
  execute_process(COMMAND ${CMAKE_NM} --dynamic --defined-only ${BREAKWATER_JEMALLOC} OUTPUT_VARIABLE symbols ERROR_QUIET)
  if(symbols MATCHES " aligned_alloc\n")
    set(allocator -Wl,--no-as-needed ${BREAKWATER_JEMALLOC} -Wl,--as-needed)
  else()
    message(STATUS "Building without jemalloc: ${BREAKWATER_JEMALLOC} does not replace aligned_alloc")
  endif()
endif()
