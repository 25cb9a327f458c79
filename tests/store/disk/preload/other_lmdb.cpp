// For LD_PRELOAD: the LMDB library reports version 1.0.2. It changes nothing else.
extern "C" const char* mdb_version(int* major, int* minor, int* patch) {
  if (major != nullptr) *major = 1;
  if (minor != nullptr) *minor = 0;
  if (patch != nullptr) *patch = 2;
  return "LMDB 1.0.2";
}
