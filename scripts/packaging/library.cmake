# The libraries as a CMake package. The Debian package does not have them.
#   cmake --install build/release --component library --prefix DIR
set(only COMPONENT library EXCLUDE_FROM_ALL)
install(TARGETS ${libraries} EXPORT breakwater ARCHIVE DESTINATION lib ${only} FILE_SET HEADERS DESTINATION include/breakwater ${only})
install(EXPORT breakwater NAMESPACE breakwater:: FILE targets.cmake DESTINATION lib/cmake/breakwater ${only})
install(FILES scripts/packaging/breakwater-config.cmake DESTINATION lib/cmake/breakwater ${only})
