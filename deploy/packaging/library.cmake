# The three libraries and their public headers as a CMake package. The Debian package does not have them.
#   cmake --install build/release --prefix DIR [--component library]
include(GNUInstallDirs)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME library)
set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/breakwater)
foreach(library verify client server)
  install(TARGETS breakwater_${library} EXPORT ${library} FILE_SET HEADERS)
  install(EXPORT ${library} NAMESPACE breakwater:: DESTINATION ${package_dir})
endforeach()
include(CMakePackageConfigHelpers)
write_basic_package_version_file(breakwater-config-version.cmake COMPATIBILITY SameMinorVersion)
configure_file(deploy/packaging/breakwater-config.cmake breakwater-config.cmake @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/breakwater-config.cmake ${PROJECT_BINARY_DIR}/breakwater-config-version.cmake
              scripts/cmake/FindLMDB.cmake DESTINATION ${package_dir})
