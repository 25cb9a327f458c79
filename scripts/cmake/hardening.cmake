# The protections that Debian, Ubuntu and Fedora compile into their packages. They turn many memory errors into a crash.

if(NOT CMAKE_CXX_FLAGS MATCHES _FORTIFY_SOURCE)  # a packager's own level wins; some compilers define one by themselves
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
endif()
add_compile_options(-fstack-protector-strong -fstack-clash-protection -Wformat-security)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  add_compile_options(-fcf-protection)
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  add_compile_options(-mbranch-protection=standard)
endif()
add_link_options(LINKER:-z,relro,-z,now,-z,noexecstack $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-pie>)
