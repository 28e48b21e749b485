// What passing sockets through the descriptor store of systemd needs, and Node.js lacks (sd_notify(3)).

#pragma once

#include <arpa/inet.h>
#include <errno.h>
#include <node_api.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace {

int OptionOf(int fd, int name) {
  int value = 0;
  socklen_t bytes = sizeof(value);
  return getsockopt(fd, SOL_SOCKET, name, &value, &bytes) == 0 ? value : 0;
}

/**
 * describeListener(fd) returns a text such as `tcp 192.0.2.1 80 shared`, or undefined if clients cannot call the
 * socket. The last word is `alone` without SO_REUSEPORT.
 */
napi_value DescribeListener(napi_env env, napi_callback_info info) {
  size_t count = 1;
  napi_value argument, result;
  napi_get_cb_info(env, info, &count, &argument, nullptr, nullptr);
  int32_t fd = -1;
  napi_get_value_int32(env, argument, &fd);
  union {
    sockaddr any;
    sockaddr_in ipv4;
    sockaddr_in6 ipv6;
  } name = {};
  socklen_t bytes = sizeof(name);
  if (getpeername(fd, &name.any, &bytes) == 0 || getsockname(fd, &name.any, &bytes) != 0) return nullptr;
  const int family = name.any.sa_family;
  const bool is_udp = OptionOf(fd, SO_TYPE) == SOCK_DGRAM;
  if ((family != AF_INET && family != AF_INET6) || !(is_udp || OptionOf(fd, SO_ACCEPTCONN))) return nullptr;
  char address[INET6_ADDRSTRLEN] = "", text[INET6_ADDRSTRLEN + 32];
  if (family == AF_INET) inet_ntop(family, &name.ipv4.sin_addr, address, sizeof(address));
  else inet_ntop(family, &name.ipv6.sin6_addr, address, sizeof(address));
  const int port = ntohs(family == AF_INET ? name.ipv4.sin_port : name.ipv6.sin6_port);
  const char* sharing = OptionOf(fd, SO_REUSEPORT) ? "shared" : "alone";
  snprintf(text, sizeof(text), "%s %s %d %s", is_udp ? "udp" : "tcp", address, port, sharing);
  napi_create_string_latin1(env, text, NAPI_AUTO_LENGTH, &result);
  return result;
}

/** sendDescriptor(path, text, fd or -1) returns 0 or an error number. A path that begins with `@` is abstract. */
napi_value SendDescriptor(napi_env env, napi_callback_info info) {
  size_t count = 3, path_bytes = 0, text_bytes = 0;
  napi_value arguments[3], result;
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  sockaddr_un to = {};
  to.sun_family = AF_UNIX;
  char text[256];
  int32_t fd = -1;
  napi_get_value_string_utf8(env, arguments[0], to.sun_path, sizeof(to.sun_path), &path_bytes);
  napi_get_value_string_utf8(env, arguments[1], text, sizeof(text), &text_bytes);
  napi_get_value_int32(env, arguments[2], &fd);
  if (to.sun_path[0] == '@') to.sun_path[0] = 0;

  iovec data = {text, text_bytes};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(fd))] = {};
  msghdr message = {};
  message.msg_name = &to;
  message.msg_namelen = offsetof(sockaddr_un, sun_path) + path_bytes;
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof(control);
  cmsghdr* rights = CMSG_FIRSTHDR(&message);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN(sizeof(fd));
  memcpy(CMSG_DATA(rights), &fd, sizeof(fd));
  if (fd < 0) message.msg_controllen = 0;

  const int sender = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  // The queue of the receiver may be full.
  const timeval patience = {1, 0};
  if (sender >= 0) setsockopt(sender, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
  const int error = sender >= 0 && sendmsg(sender, &message, MSG_NOSIGNAL) >= 0 ? 0 : errno;
  if (sender >= 0) close(sender);
  napi_create_int32(env, error, &result);
  return result;
}

}  // namespace
