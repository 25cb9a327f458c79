# Defines the component `program`, and the Debian package that CPack builds from it (scripts/dev/package).
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME program)
install(TARGETS breakwater RUNTIME DESTINATION bin)
include(${CMAKE_CURRENT_LIST_DIR}/runtime.cmake)
install(FILES deploy/packaging/breakwater-replica@.service deploy/packaging/breakwater-gateway.service
        DESTINATION lib/systemd/system)
install(FILES deploy/packaging/sysusers.conf DESTINATION lib/sysusers.d RENAME breakwater.conf)
install(FILES deploy/packaging/tmpfiles.conf DESTINATION lib/tmpfiles.d RENAME breakwater.conf)
# The program writes its own manual pages and completion scripts.
set(made ${CMAKE_BINARY_DIR}/help)
install(CODE "
  file(REMOVE_RECURSE ${made})
  execute_process(COMMAND $<TARGET_FILE:breakwater> manual ${made}/man1 OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND gzip -9nr ${made}/man1 COMMAND_ERROR_IS_FATAL ANY)
  foreach(shell bash zsh fish)
    execute_process(COMMAND $<TARGET_FILE:breakwater> completion \${shell} OUTPUT_FILE ${made}/\${shell} COMMAND_ERROR_IS_FATAL ANY)
  endforeach()")
install(DIRECTORY ${made}/man1 DESTINATION share/man)
install(FILES ${made}/bash DESTINATION share/bash-completion/completions RENAME breakwater)
install(FILES ${made}/zsh DESTINATION share/zsh/vendor-completions RENAME _breakwater)
install(FILES ${made}/fish DESTINATION share/fish/vendor_completions.d RENAME breakwater.fish)
include(${CMAKE_CURRENT_LIST_DIR}/manual.cmake)

set(CPACK_GENERATOR DEB)
set(CPACK_INSTALL_CMAKE_PROJECTS ${PROJECT_BINARY_DIR} breakwater program /)
string(REPLACE - ~ CPACK_DEBIAN_PACKAGE_VERSION ${version})  # Debian sorts this before the release
set(CPACK_PACKAGE_CONTACT "Breakwater <root@localhost>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Byzantine-fault-tolerant booking authority")
string(CONCAT CPACK_DEBIAN_PACKAGE_DESCRIPTION
       "Replicas, one per host, agree on who got which suite, even if some of them lie. Installs the program, "
       "the units breakwater-replica@.service and breakwater-gateway.service and their users, and starts nothing.")
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS systemd)
foreach(script postinst prerm postrm)
  list(APPEND CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${CMAKE_SOURCE_DIR}/deploy/packaging/${script})
endforeach()
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ
                                                WORLD_EXECUTE)
set(CPACK_STRIP_FILES ON)
include(CPack)
