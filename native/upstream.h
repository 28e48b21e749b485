// Queries to upstream servers. Each query has its own socket, so that its port is as hard to guess as the kernel allows
// (RFC 5452 §9.2). One descriptor of epoll waits for all, and JavaScript gets their answers together.
//
// Node's own sockets take about five times as much CPU time for a query. Opening and closing a socket takes as
// long as sending the query, so some are kept. Between two queries they have neither a server nor a port, and the
// system chooses a new port for the next one.

#pragma once

#include <errno.h>
#include <node_api.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include "javascript.h"

namespace {

/** Maximum pending queries. The number is part of a query's identifier. */
constexpr uint32_t kQueries = 4096;
/** Sockets of each address family that are kept for later queries. */
constexpr uint32_t kSpares = 64;
/** JavaScript gets up to this many answers by one call. */
constexpr int kAnswers = 64;
constexpr size_t kDatagramBytes = 65536;
constexpr size_t kAnswersBytes = 2 * kDatagramBytes;

struct UpstreamQuery {
  /** Negative if the slot has no socket. */
  int fd;
  bool is_ipv6;
  /** An active socket waits for an answer. Others are spare. */
  bool is_active;
  /** Changes with every query at this slot, so that an old identifier never means a new one. */
  uint32_t serial;
};

/** Slots with a spare socket. */
struct Spares {
  uint32_t count;
  uint32_t slots[kSpares];
};

struct Upstream {
  uv_poll_t poll;
  int epoll;
  /** The JavaScript object and the libuv handle own it. */
  int owners;
  uint32_t next;
  napi_env env;
  napi_ref on_answers;
  napi_ref buffers[2];
  napi_async_cleanup_hook_handle cleanup;
  /** Buffers owned by JavaScript. An answer is an identifier, its start in `input` and its size, or -1. */
  uint8_t* input;
  double* answers;
  UpstreamQuery slots[kQueries];
  /** IPv4 and IPv6 have one list each. */
  Spares spares[2];
};

void ReleaseUpstream(Upstream* upstream) {
  if (--upstream->owners == 0) free(upstream);
}

double IdentifierOf(const Upstream* upstream, uint32_t slot) {
  return static_cast<double>(upstream->slots[slot].serial) * kQueries + slot;
}

/** Returns null if the query has ended. */
UpstreamQuery* FindQuery(Upstream* upstream, double identifier) {
  const uint32_t slot = static_cast<uint64_t>(identifier) % kQueries;
  UpstreamQuery* query = &upstream->slots[slot];
  return query->is_active && IdentifierOf(upstream, slot) == identifier ? query : nullptr;
}

void CloseSocket(UpstreamQuery* query) {
  close(query->fd);
  query->fd = -1;
  query->is_active = false;
}

/** Takes the server and the port from a socket, and everything that it received. Returns whether that worked. */
bool Detach(int fd) {
  sockaddr nobody = {};
  nobody.sa_family = AF_UNSPEC;
  if (connect(fd, &nobody, sizeof(nobody)) != 0) return false;
  char octet;
  // Drains at most eight datagrams, and any pending error from the last server.
  for (int tries = 0; tries < 8; tries++)
    if (recv(fd, &octet, 1, MSG_DONTWAIT) < 0 && errno == EAGAIN) return true;
  return false;
}

void EndQuery(Upstream* upstream, uint32_t slot) {
  UpstreamQuery* query = &upstream->slots[slot];
  Spares* spares = &upstream->spares[query->is_ipv6];
  query->serial++;
  query->is_active = false;
  if (spares->count < kSpares && Detach(query->fd)) spares->slots[spares->count++] = slot;
  else CloseSocket(query);
}

void OnAnswers(uv_poll_t* handle, int, int) {
  Upstream* upstream = static_cast<Upstream*>(handle->data);
  epoll_event events[kAnswers];
  const int count = epoll_wait(upstream->epoll, events, kAnswers, 0);
  size_t used = 0;
  uint32_t found = 0;
  // What does not fit waits for the next turn.
  for (int i = 0; i < count && used + kDatagramBytes <= kAnswersBytes; i++) {
    const uint32_t slot = events[i].data.u32;
    if (!upstream->slots[slot].is_active) continue;
    const ssize_t bytes = recv(upstream->slots[slot].fd, upstream->input + used, kDatagramBytes, MSG_DONTWAIT);
    if (bytes < 0 && (errno == EAGAIN || errno == EINTR)) continue;
    double* answer = upstream->answers + 3 * found++;
    answer[0] = IdentifierOf(upstream, slot);
    answer[1] = static_cast<double>(used);
    answer[2] = static_cast<double>(bytes);
    if (bytes > 0) used += bytes;
  }
  if (found > 0) CallWithCount(upstream->env, upstream->on_answers, found);
}

void CloseUpstream(Upstream* upstream) {
  for (UpstreamQuery& query : upstream->slots)
    if (query.fd >= 0) CloseSocket(&query);
  uv_poll_stop(&upstream->poll);
  close(upstream->epoll);
  napi_delete_reference(upstream->env, upstream->on_answers);
  for (napi_ref buffer : upstream->buffers) napi_delete_reference(upstream->env, buffer);
  uv_close(reinterpret_cast<uv_handle_t*>(&upstream->poll), [](uv_handle_t* handle) {
    Upstream* upstream = static_cast<Upstream*>(handle->data);
    napi_remove_async_cleanup_hook(upstream->cleanup);
    ReleaseUpstream(upstream);
  });
}

/** openUpstream(onAnswers, input, answers) returns the object for the next functions. It ends with the thread. */
napi_value OpenUpstream(napi_env env, napi_callback_info info) {
  size_t count = 3;
  napi_value arguments[3], result;
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  Upstream* upstream = static_cast<Upstream*>(calloc(1, sizeof(Upstream)));
  if (upstream == nullptr) return Throw(env, "open", ENOMEM);
  upstream->input = static_cast<uint8_t*>(Buffer(env, arguments[1], kAnswersBytes, &upstream->buffers[0]));
  upstream->answers = static_cast<double*>(Buffer(env, arguments[2], 3 * kAnswers * 8, &upstream->buffers[1]));
  const bool has_memory = upstream->input != nullptr && upstream->answers != nullptr;
  upstream->epoll = has_memory ? epoll_create1(EPOLL_CLOEXEC) : -1;
  if (upstream->epoll < 0) {
    free(upstream);
    return Throw(env, "openUpstream", has_memory ? errno : EINVAL);
  }
  for (UpstreamQuery& query : upstream->slots) query.fd = -1;
  upstream->env = env;
  upstream->owners = 2;
  upstream->poll.data = upstream;
  napi_create_reference(env, arguments[0], 1, &upstream->on_answers);
  uv_loop_t* loop;
  napi_get_uv_event_loop(env, &loop);
  uv_poll_init(loop, &upstream->poll, upstream->epoll);
  uv_poll_start(&upstream->poll, UV_READABLE, OnAnswers);
  // The time limit of a query keeps the process running.
  uv_unref(reinterpret_cast<uv_handle_t*>(&upstream->poll));
  napi_add_async_cleanup_hook(
      env, [](napi_async_cleanup_hook_handle, void* data) { CloseUpstream(static_cast<Upstream*>(data)); }, upstream,
      &upstream->cleanup);
  napi_create_external(
      env, upstream, [](napi_env, void* data, void*) { ReleaseUpstream(static_cast<Upstream*>(data)); }, nullptr,
      &result);
  return result;
}

/** Returns a slot with a socket of the family, or `kQueries` if there can be no other. */
uint32_t TakeSlot(Upstream* upstream, bool is_ipv6) {
  Spares* spares = &upstream->spares[is_ipv6];
  if (spares->count > 0) return spares->slots[--spares->count];
  uint32_t tried = 0;
  while (tried < kQueries && upstream->slots[upstream->next % kQueries].fd >= 0) tried++, upstream->next++;
  if (tried == kQueries) return kQueries;
  const uint32_t slot = upstream->next++ % kQueries;
  const int fd = socket(is_ipv6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return kQueries;
  epoll_event event = {};
  event.events = EPOLLIN;
  event.data.u32 = slot;
  if (epoll_ctl(upstream->epoll, EPOLL_CTL_ADD, fd, &event) == 0) {
    UpstreamQuery* query = &upstream->slots[slot];
    query->fd = fd;
    query->is_ipv6 = is_ipv6;
    return slot;
  }
  close(fd);
  return kQueries;
}

/** Sends a packet from a new random port that only `address` reaches. Returns the slot, or `kQueries`. */
uint32_t SendQuery(Upstream* upstream, const char* address, int port, const void* packet, size_t packet_bytes) {
  sockaddr_storage name = {};
  const bool is_ipv6 = strchr(address, ':') != nullptr;
  const int result = is_ipv6 ? uv_ip6_addr(address, port, reinterpret_cast<sockaddr_in6*>(&name))
                             : uv_ip4_addr(address, port, reinterpret_cast<sockaddr_in*>(&name));
  const uint32_t slot = result == 0 ? TakeSlot(upstream, is_ipv6) : kQueries;
  if (slot == kQueries) return kQueries;
  UpstreamQuery* query = &upstream->slots[slot];
  query->is_active = true;
  const socklen_t bytes = is_ipv6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  if (connect(query->fd, reinterpret_cast<sockaddr*>(&name), bytes) == 0 &&
      send(query->fd, packet, packet_bytes, 0) >= 0)
    return slot;
  CloseSocket(query);
  return kQueries;
}

Upstream* UpstreamOf(napi_env env, napi_value value) {
  void* data = nullptr;
  napi_get_value_external(env, value, &data);
  return static_cast<Upstream*>(data);
}

/** ask(upstream, address, port, packet) returns the identifier of the query, or -1 if it could not be sent. */
napi_value Ask(napi_env env, napi_callback_info info) {
  size_t count = 4;
  napi_value arguments[4], result;
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  Upstream* upstream = UpstreamOf(env, arguments[0]);
  char address[80] = "";
  int32_t port = 0;
  void* packet = nullptr;
  size_t packet_bytes = 0;
  napi_get_value_string_latin1(env, arguments[1], address, sizeof(address), nullptr);
  napi_get_value_int32(env, arguments[2], &port);
  napi_get_typedarray_info(env, arguments[3], nullptr, &packet_bytes, &packet, nullptr, nullptr);
  const uint32_t slot = SendQuery(upstream, address, port, packet, packet_bytes);
  const double identifier = slot == kQueries ? -1 : IdentifierOf(upstream, slot);
  napi_create_double(env, identifier, &result);
  return result;
}

/** endQuery(upstream, identifier) */
napi_value EndQueryOf(napi_env env, napi_callback_info info) {
  size_t count = 2;
  napi_value arguments[2];
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  double identifier = 0;
  napi_get_value_double(env, arguments[1], &identifier);
  Upstream* upstream = UpstreamOf(env, arguments[0]);
  const UpstreamQuery* query = FindQuery(upstream, identifier);
  if (query != nullptr) EndQuery(upstream, static_cast<uint32_t>(query - upstream->slots));
  return nullptr;
}

}  // namespace
