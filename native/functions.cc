// Unix sockets to the processes of functions. Node's own sockets take a third of the CPU time that the edge needs
// for a function.
//
// One descriptor of epoll waits for all, and JavaScript gets what arrived at them in a turn of the event loop by one
// call.

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "javascript.h"
#include "module.h"

namespace {

/** The first three are part of the interface to JavaScript. */
constexpr uint32_t kSockets = 4096;
constexpr uint32_t kEvents = 64;
constexpr size_t kInputBytes = 256 * 1024;
/** What is read from a socket at once. */
constexpr size_t kReadBytes = 64 * 1024;
constexpr size_t kOutputBytes = 64 * 1024;

struct Sockets {
  uv_poll_t poll;
  int epoll;
  /** The JavaScript object and the libuv handle. */
  int owners;
  uint32_t next;
  napi_env env;
  napi_ref on_events;
  napi_ref buffers[2];
  napi_async_cleanup_hook_handle cleanup;
  /** These two belong to JavaScript. An event is a socket, a start in `input`, and a size or a negative error. */
  uint8_t* input;
  int32_t* events;
  /** 0 for a free place. */
  int descriptors[kSockets];
  char output[kOutputBytes];
};

void Release(Sockets* sockets) {
  if (--sockets->owners == 0) free(sockets);
}

void Watch(Sockets* sockets, uint32_t number, int operation) {
  epoll_event event = {};
  event.events = EPOLLIN;
  event.data.u32 = number;
  epoll_ctl(sockets->epoll, operation, sockets->descriptors[number], &event);
}

void Close(Sockets* sockets, uint32_t number) {
  if (sockets->descriptors[number] != 0) close(sockets->descriptors[number]);
  sockets->descriptors[number] = 0;
}

void OnReadable(uv_poll_t* handle, int, int) {
  Sockets* sockets = static_cast<Sockets*>(handle->data);
  epoll_event found[kEvents];
  const int count = epoll_wait(sockets->epoll, found, kEvents, 0);
  size_t used = 0;
  uint32_t events = 0;
  // What does not fit waits for the next turn.
  for (int i = 0; i < count && used + kReadBytes <= kInputBytes; i++) {
    const uint32_t number = found[i].data.u32;
    const ssize_t bytes = recv(sockets->descriptors[number], sockets->input + used, kReadBytes, MSG_DONTWAIT);
    if (bytes < 0 && (errno == EAGAIN || errno == EINTR)) continue;
    int32_t* event = sockets->events + 3 * events++;
    event[0] = number;
    event[1] = used;
    event[2] = bytes < 0 ? -errno : bytes;
    if (bytes > 0) used += bytes;
  }
  if (events > 0) CallWithCount(sockets->env, sockets->on_events, events);
}

void CloseAll(Sockets* sockets) {
  for (uint32_t i = 0; i < kSockets; i++) Close(sockets, i);
  close(sockets->epoll);
  napi_delete_reference(sockets->env, sockets->on_events);
  for (napi_ref buffer : sockets->buffers) napi_delete_reference(sockets->env, buffer);
  uv_close(reinterpret_cast<uv_handle_t*>(&sockets->poll), [](uv_handle_t* handle) {
    Sockets* sockets = static_cast<Sockets*>(handle->data);
    napi_remove_async_cleanup_hook(sockets->cleanup);
    Release(sockets);
  });
}

/** open(onEvents, input, events) returns an object for the functions below. It lasts as long as the thread. */
napi_value Open(napi_env env, napi_callback_info info) {
  size_t count = 3;
  napi_value arguments[3], result;
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  Sockets* sockets = static_cast<Sockets*>(calloc(1, sizeof(Sockets)));
  if (sockets == nullptr) return Throw(env, "open", ENOMEM);
  sockets->input = static_cast<uint8_t*>(Buffer(env, arguments[1], kInputBytes, &sockets->buffers[0]));
  sockets->events = static_cast<int32_t*>(Buffer(env, arguments[2], 3 * kEvents * 4, &sockets->buffers[1]));
  const bool has_memory = sockets->input != nullptr && sockets->events != nullptr;
  sockets->epoll = has_memory ? epoll_create1(EPOLL_CLOEXEC) : -1;
  if (sockets->epoll < 0) {
    free(sockets);
    return Throw(env, "open", has_memory ? errno : EINVAL);
  }
  sockets->env = env;
  sockets->owners = 2;
  sockets->poll.data = sockets;
  napi_create_reference(env, arguments[0], 1, &sockets->on_events);
  uv_loop_t* loop;
  napi_get_uv_event_loop(env, &loop);
  uv_poll_init(loop, &sockets->poll, sockets->epoll);
  uv_poll_start(&sockets->poll, UV_READABLE, OnReadable);
  // The time limit of a request keeps the process running.
  uv_unref(reinterpret_cast<uv_handle_t*>(&sockets->poll));
  napi_add_async_cleanup_hook(
      env, [](napi_async_cleanup_hook_handle, void* data) { CloseAll(static_cast<Sockets*>(data)); }, sockets,
      &sockets->cleanup);
  napi_create_external(
      env, sockets, [](napi_env, void* data, void*) { Release(static_cast<Sockets*>(data)); }, nullptr, &result);
  return result;
}

Sockets* Arguments(napi_env env, napi_callback_info info, size_t count, napi_value* arguments, uint32_t* number) {
  void* data = nullptr;
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  napi_get_value_external(env, arguments[0], &data);
  if (number != nullptr) napi_get_value_uint32(env, arguments[1], number);
  return static_cast<Sockets*>(data);
}

/** A free place, in turns: an event of the last socket there may still wait in JavaScript. */
uint32_t FreePlace(Sockets* sockets) {
  for (uint32_t tried = 0; tried < kSockets; tried++) {
    const uint32_t place = sockets->next++ % kSockets;
    if (sockets->descriptors[place] == 0) return place;
  }
  return kSockets;
}

int ConnectTo(const char* path) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  if (strlen(path) >= sizeof(address.sun_path)) return -ENAMETOOLONG;
  strcpy(address.sun_path, path);
  const int descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (descriptor < 0) return -errno;
  if (connect(descriptor, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0) return descriptor;
  const int error = -errno;
  close(descriptor);
  return error;
}

/** connect(sockets, path) returns the number of the socket, or a negative error. */
napi_value Connect(napi_env env, napi_callback_info info) {
  napi_value arguments[2], result;
  Sockets* sockets = Arguments(env, info, 2, arguments, nullptr);
  char path[256] = "";
  napi_get_value_string_utf8(env, arguments[1], path, sizeof(path), nullptr);
  const uint32_t place = FreePlace(sockets);
  const int descriptor = place == kSockets ? -EMFILE : ConnectTo(path);
  if (descriptor >= 0) {
    sockets->descriptors[place] = descriptor;
    Watch(sockets, place, EPOLL_CTL_ADD);
  }
  napi_create_int32(env, descriptor < 0 ? descriptor : static_cast<int32_t>(place), &result);
  return result;
}

/** send(sockets, socket, text): latin1, less than `kOutputBytes`. Nothing else may be on its way to the process. */
napi_value Send(napi_env env, napi_callback_info info) {
  napi_value arguments[3];
  uint32_t number = 0;
  Sockets* sockets = Arguments(env, info, 3, arguments, &number);
  size_t bytes = 0;
  napi_get_value_string_latin1(env, arguments[2], sockets->output, kOutputBytes, &bytes);
  const int descriptor = sockets->descriptors[number];
  const ssize_t sent = send(descriptor, sockets->output, bytes, MSG_DONTWAIT | MSG_NOSIGNAL);
  // The buffer of an idle socket has room for a request. JavaScript learns of the end by an event.
  if (sent != static_cast<ssize_t>(bytes)) shutdown(descriptor, SHUT_RDWR);
  return nullptr;
}

/** pause(sockets, socket): its events stop until `resume`. */
napi_value Pause(napi_env env, napi_callback_info info) {
  napi_value arguments[2];
  uint32_t number = 0;
  Sockets* sockets = Arguments(env, info, 2, arguments, &number);
  Watch(sockets, number, EPOLL_CTL_DEL);
  return nullptr;
}

napi_value Resume(napi_env env, napi_callback_info info) {
  napi_value arguments[2];
  uint32_t number = 0;
  Sockets* sockets = Arguments(env, info, 2, arguments, &number);
  Watch(sockets, number, EPOLL_CTL_ADD);
  return nullptr;
}

/** close(sockets, socket) */
napi_value CloseOne(napi_env env, napi_callback_info info) {
  napi_value arguments[2];
  uint32_t number = 0;
  Sockets* sockets = Arguments(env, info, 2, arguments, &number);
  Close(sockets, number);
  return nullptr;
}

}  // namespace

NAPI_MODULE_INIT() {
  return Export(env, exports,
                {{"open", Open},
                 {"connect", Connect},
                 {"send", Send},
                 {"pause", Pause},
                 {"resume", Resume},
                 {"close", CloseOne}});
}
