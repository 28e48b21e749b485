// A set of file descriptors that an add-on watches in place of Node.js, on the thread of JavaScript (http.cc).
//
// libuv watches a single descriptor, that of epoll.

#pragma once

#include <errno.h>
#include <node_api.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>
#include <uv.h>

/** Before timers and other sockets have their turn. */
constexpr int kEventsPerTurn = 64;

/** The first member of what an add-on allocates with `calloc`. */
struct EpollSet {
  uv_poll_t poll;
  int epoll;
  bool is_closed;
  /** The JavaScript object and the libuv handle. */
  int owners;
  napi_env env;
  napi_ref on_event;
  /** JavaScript arrays that the add-on uses. */
  napi_ref buffers[3];
  napi_async_cleanup_hook_handle cleanup;
  void (*handle)(EpollSet*, const epoll_event* events, int count);
  /** Frees what the add-on has beside this. */
  void (*free_all)(EpollSet*);
};

inline void Release(EpollSet* set) {
  if (--set->owners == 0) free(set);
}

inline void CloseSet(EpollSet* set) {
  if (set->is_closed) return;
  set->is_closed = true;
  uv_poll_stop(&set->poll);
  close(set->epoll);
  napi_delete_reference(set->env, set->on_event);
  for (napi_ref buffer : set->buffers)
    if (buffer != nullptr) napi_delete_reference(set->env, buffer);
  set->free_all(set);
  uv_close(reinterpret_cast<uv_handle_t*>(&set->poll), [](uv_handle_t* handle) {
    EpollSet* set = static_cast<EpollSet*>(handle->data);
    napi_remove_async_cleanup_hook(set->cleanup);
    Release(set);
  });
}

inline void OnReady(uv_poll_t* handle, int, int) {
  EpollSet* set = static_cast<EpollSet*>(handle->data);
  epoll_event events[kEventsPerTurn];
  const int count = epoll_wait(set->epoll, events, kEventsPerTurn, 0);
  if (count > 0) set->handle(set, events, count);
}

inline void* MemoryOf(napi_env env, napi_value value, size_t bytes, napi_ref* reference) {
  napi_typedarray_type type;
  size_t length = 0;
  void* data = nullptr;
  if (napi_get_typedarray_info(env, value, &type, &length, &data, nullptr, nullptr) != napi_ok) return nullptr;
  if (length * (type == napi_uint8_array ? 1 : 4) < bytes) return nullptr;
  napi_create_reference(env, value, 1, reference);
  return data;
}

inline napi_value Throw(napi_env env, const char* call) {
  napi_throw_error(env, nullptr, call);
  return nullptr;
}

/**
 * Returns the JavaScript object, which does not keep the process alive. Frees `set` and throws if a buffer is missing,
 * or without a file descriptor.
 */
inline napi_value OpenSet(napi_env env, EpollSet* set, napi_value on_event, bool has_buffers) {
  set->env = env;
  set->epoll = epoll_create1(EPOLL_CLOEXEC);
  uv_loop_t* loop;
  napi_get_uv_event_loop(env, &loop);
  if (!has_buffers || set->epoll < 0 || uv_poll_init(loop, &set->poll, set->epoll) != 0) {
    if (set->epoll >= 0) close(set->epoll);
    free(set);
    return Throw(env, "open");
  }
  napi_create_reference(env, on_event, 1, &set->on_event);
  set->owners = 2;
  set->poll.data = set;
  uv_poll_start(&set->poll, UV_READABLE, OnReady);
  uv_unref(reinterpret_cast<uv_handle_t*>(&set->poll));
  napi_add_async_cleanup_hook(
      env, [](napi_async_cleanup_hook_handle, void* data) { CloseSet(static_cast<EpollSet*>(data)); }, set,
      &set->cleanup);
  napi_value result;
  napi_create_external(
      env, set, [](napi_env, void* data, void*) { Release(static_cast<EpollSet*>(data)); }, nullptr, &result);
  return result;
}

/** Reads `count` arguments: the set, and a number if `number` is given. Null if the set is closed. */
inline EpollSet* SetIn(napi_env env, napi_callback_info info, napi_value* arguments, size_t count, uint32_t* number) {
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  void* data = nullptr;
  if (napi_get_value_external(env, arguments[0], &data) != napi_ok) return nullptr;
  if (number != nullptr) napi_get_value_uint32(env, arguments[1], number);
  EpollSet* set = static_cast<EpollSet*>(data);
  return set->is_closed ? nullptr : set;
}

/** close(set) */
inline napi_value Close(napi_env env, napi_callback_info info) {
  napi_value argument;
  EpollSet* set = SetIn(env, info, &argument, 1, nullptr);
  if (set != nullptr) CloseSet(set);
  return nullptr;
}

/** Calls `on_event` with `count` numbers. JavaScript may close the set meanwhile. */
inline void Call(EpollSet* set, const double* numbers, size_t count) {
  napi_env env = set->env;
  napi_handle_scope scope;
  napi_open_handle_scope(env, &scope);
  napi_value on_event, receiver, result, arguments[4];
  napi_get_reference_value(env, set->on_event, &on_event);
  napi_get_global(env, &receiver);
  for (size_t i = 0; i < count; i++) napi_create_double(env, numbers[i], &arguments[i]);
  if (napi_make_callback(env, nullptr, receiver, on_event, count, arguments, &result) == napi_pending_exception) {
    napi_value error;
    napi_get_and_clear_last_exception(env, &error);
    napi_fatal_exception(env, error);
  }
  napi_close_handle_scope(env, scope);
}
