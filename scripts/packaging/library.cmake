# The three libraries and their public headers as a CMake package. The Debian package does not have them.
#   cmake --install build/release --component library --prefix DIR
set(only COMPONENT library EXCLUDE_FROM_ALL)
set(package_dir lib/cmake/breakwater)
foreach(library verify client server)
  install(TARGETS breakwater_${library} EXPORT ${library} ARCHIVE DESTINATION lib ${only} FILE_SET HEADERS ${only})
  install(EXPORT ${library} NAMESPACE breakwater:: DESTINATION ${package_dir} ${only})
endforeach()
include(CMakePackageConfigHelpers)
write_basic_package_version_file(breakwater-config-version.cmake COMPATIBILITY SameMinorVersion)
configure_file(scripts/packaging/breakwater-config.cmake breakwater-config.cmake @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/breakwater-config.cmake ${PROJECT_BINARY_DIR}/breakwater-config-version.cmake
              scripts/cmake/FindLMDB.cmake DESTINATION ${package_dir} ${only})
