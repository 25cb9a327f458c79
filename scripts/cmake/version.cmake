# Writes the source file OUT, which defines <breakwater/version.hpp> for VERSION and the checkout in SOURCE.
# It runs at every build, and touches the file only if the commit has changed.
if(EXISTS ${SOURCE}/.git)  # or git would name the commit of a repository around the sources
  execute_process(COMMAND git describe --always --dirty --abbrev=12 --exclude=* WORKING_DIRECTORY ${SOURCE}
                  OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if("${commit}" STREQUAL "")
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${OUT} CONTENT [[
#include "breakwater/version.hpp"
const char* breakwater::version() { return "@VERSION@"; }
const char* breakwater::source_commit() { return "@commit@"; }
]] @ONLY)
