// Makes glibc's malloc return freed memory to the kernel. With another C library, both functions do nothing.

#include <malloc.h>

#include "module.h"

namespace {

/** setThresholds(mmapBytes, trimBytes), as in mallopt(3). */
napi_value SetThresholds(napi_env env, napi_callback_info info) {
  size_t count = 2;
  napi_value arguments[2];
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
#ifdef __GLIBC__
  int32_t bytes;
  if (napi_get_value_int32(env, arguments[0], &bytes) == napi_ok) mallopt(M_MMAP_THRESHOLD, bytes);
  if (napi_get_value_int32(env, arguments[1], &bytes) == napi_ok) mallopt(M_TRIM_THRESHOLD, bytes);
#endif
  return nullptr;
}

/** trim() releases the free pages between used blocks, in the arenas of all threads. */
napi_value Trim(napi_env, napi_callback_info) {
#ifdef __GLIBC__
  malloc_trim(0);
#endif
  return nullptr;
}

}  // namespace

NAPI_MODULE_INIT() { return Export(env, exports, {{"setThresholds", SetThresholds}, {"trim", Trim}}); }
