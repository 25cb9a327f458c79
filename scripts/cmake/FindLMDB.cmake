# Finds LMDB 0.9, and defines LMDB::lmdb. Not every distribution has a pkg-config file for it.
find_path(LMDB_INCLUDE_DIR lmdb.h)
find_library(LMDB_LIBRARY lmdb)
include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(LMDB REQUIRED_VARS LMDB_LIBRARY LMDB_INCLUDE_DIR)
if(NOT LMDB_FOUND OR TARGET LMDB::lmdb)
  return()
endif()

# store/lmdb/ checks a store's pages itself, and knows only the file format of 0.9.
file(STRINGS ${LMDB_INCLUDE_DIR}/lmdb.h LMDB_VERSION REGEX "^#define[ \t]+MDB_VERSION_(MAJOR|MINOR)[ \t]")
string(REGEX MATCHALL "[0-9]+" LMDB_VERSION "${LMDB_VERSION}")
list(JOIN LMDB_VERSION "." LMDB_VERSION)
if(NOT LMDB_VERSION STREQUAL "0.9")
  set(found ${LMDB_INCLUDE_DIR}/lmdb.h)
  unset(LMDB_INCLUDE_DIR CACHE)  # so that the next run searches again
  unset(LMDB_LIBRARY CACHE)
  message(FATAL_ERROR "${found} is LMDB ${LMDB_VERSION}, whose files Breakwater cannot read back; "
                      "install LMDB 0.9, and name its prefix with -DCMAKE_PREFIX_PATH")
endif()
add_library(LMDB::lmdb UNKNOWN IMPORTED)
set_target_properties(LMDB::lmdb PROPERTIES IMPORTED_LOCATION ${LMDB_LIBRARY} INTERFACE_INCLUDE_DIRECTORIES ${LMDB_INCLUDE_DIR})
