# Chooses where the program looks for its libraries.
#
# The run path is final when the program is linked. Otherwise CMake would pad it with empty entries, which the loader
# takes for the current directory.
set_target_properties(breakwater PROPERTIES BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH_USE_LINK_PATH ON)

# Installs the compiler's runtime beside the program, if the other libraries come from elsewhere. Then the system has
# an older one, as Debian 12 and 13 do.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libstdc++.so OUTPUT_VARIABLE runtime
                OUTPUT_STRIP_TRAILING_WHITESPACE)
file(REAL_PATH ${runtime} runtime)
file(REAL_PATH ${BREAKWATER_SODIUM_LINK_LIBRARIES} sodium)
cmake_path(GET runtime PARENT_PATH runtime_folder)
cmake_path(GET sodium PARENT_PATH library_folder)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND NOT runtime_folder STREQUAL library_folder)
  # The installation overwrites the whole run path, because conda-forge's GCC appends its own folder. RPATH_SET cannot make
  # a path longer, so the first one is padded with "/.". In the build folder, $ORIGIN would let a copy in /tmp/x
  # load what anybody has put into /tmp/lib.
  set(installed_path "$ORIGIN/../lib/breakwater")
  string(REGEX REPLACE ".." "/." room ${installed_path}_)
  set_target_properties(breakwater PROPERTIES INSTALL_RPATH ${runtime_folder}${room})
  install(CODE "file(RPATH_SET FILE \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/bin/breakwater\" NEW_RPATH [[${installed_path}]])")
  foreach(name libstdc++.so.6 libgcc_s.so.1)
    install(CODE "execute_process(COMMAND ${CMAKE_STRIP} -o ${PROJECT_BINARY_DIR}/runtime-${name} ${runtime_folder}/${name}
                                  COMMAND_ERROR_IS_FATAL ANY)")
    install(FILES ${PROJECT_BINARY_DIR}/runtime-${name} DESTINATION lib/breakwater RENAME ${name})
  endforeach()
endif()
