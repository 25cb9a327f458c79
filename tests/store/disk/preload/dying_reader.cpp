// For LD_PRELOAD: the child that tries to read a store raises SIGBUS before it opens anything. A mapped file that
// shrinks would end it with the same signal.
#include <dlfcn.h>
#include <sys/prctl.h>

#include <csignal>
#include <string_view>

extern "C" int mdb_env_create(void** env) {
  char name[16] = {};
  ::prctl(PR_GET_NAME, name);
  if (std::string_view(name) == "bw-store-check") std::raise(SIGBUS);  // replica/repair/inspection.cpp
  static const auto real = reinterpret_cast<int (*)(void**)>(::dlsym(RTLD_NEXT, "mdb_env_create"));
  return real(env);
}
