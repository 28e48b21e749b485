// Sends stored files over TCP without copying them through this process (sendfile(2)), reads several at once, and reads
// a small one from the kernel's cache. Also limits the unsent bytes and the segments of a socket, and selects BBR.
//
// Files are sent on a thread of libuv's pool, because they may have to come from the disk. The work ends when they are
// sent or the client has not read for `waitMs`; edge/io/file-sender.ts then continues by ordinary means. A file is sent
// only if it has the inode, size and change time that it had when its hash was verified.

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <node_api.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "held-sockets.h"
#include "module.h"

namespace {

/** A call has one of these results. The numbers are part of the interface to JavaScript. */
enum Result { kSent = 0, kClientWaits = 1, kFileDiffers = 2, kChangedWhileSent = 3, kClientLeft = 4 };

struct Part {
  char* path;
  /** Bytes [start, end) of the file. */
  double start, end;
  /** `ino`, `size` and `ctimeMs` of `fs.Stats`. */
  double inode, size, changed_at;
};
constexpr uint32_t kNumbers = 5;

struct Transfer {
  napi_async_work work;
  napi_deferred promise;
  /** A duplicate, so that the number cannot belong to another connection when this one is closed. */
  int socket;
  int wait_ms;
  /** Set if the files are read into a buffer instead of being sent. */
  uint8_t* output;
  napi_ref buffer;
  uint32_t count;
  Part* parts;
  double sent;
  Result result;
};

/** The same arithmetic as in Node.js, so that equal times give equal numbers. */
double ChangedAt(const struct stat& status) {
  return static_cast<double>(status.st_ctim.tv_sec) * 1000 + static_cast<double>(status.st_ctim.tv_nsec) / 1e6;
}

bool IsUnchanged(int file, const Part& part) {
  struct stat now;
  if (fstat(file, &now) != 0) return false;
  return static_cast<double>(now.st_ino) == part.inode && static_cast<double>(now.st_size) == part.size &&
         ChangedAt(now) == part.changed_at;
}

/** Noting the access time would write to the disk. Only the owner of a file may prevent that. */
int OpenToRead(const char* path, int flags) {
  const int file = open(path, O_RDONLY | O_CLOEXEC | O_NOATIME | flags);
  return file < 0 && errno == EPERM ? open(path, O_RDONLY | O_CLOEXEC | flags) : file;
}

/** A file without a name is given by its descriptor, which is a link in /proc. */
int Open(const char* path) {
  const bool is_named = strncmp(path, "/proc/self/fd/", 14) != 0;
  return OpenToRead(path, is_named ? O_NOFOLLOW : 0);
}

Result SendBytes(Transfer* transfer, int file, const Part& part) {
  off_t at = static_cast<off_t>(part.start);
  const off_t end = static_cast<off_t>(part.end);
  while (at < end) {
    ssize_t sent = sendfile(transfer->socket, file, &at, static_cast<size_t>(end - at));
    if (sent > 0) {
      transfer->sent += static_cast<double>(sent);
    } else if (sent == 0) {
      return kChangedWhileSent;  // It is shorter now.
    } else if (errno == EAGAIN) {
      pollfd writable = {transfer->socket, POLLOUT, 0};
      if (poll(&writable, 1, transfer->wait_ms) == 0) return kClientWaits;
    } else if (errno != EINTR) {
      return errno == EIO ? kFileDiffers : kClientLeft;
    }
  }
  return kSent;
}

Result ReadBytes(Transfer* transfer, int file, const Part& part) {
  off_t at = static_cast<off_t>(part.start);
  const off_t end = static_cast<off_t>(part.end);
  while (at < end) {
    ssize_t count = pread(file, transfer->output + static_cast<size_t>(transfer->sent), end - at, at);
    if (count > 0) {
      transfer->sent += static_cast<double>(count);
      at += count;
    } else if (count == 0 || errno != EINTR) {
      return kFileDiffers;
    }
  }
  return kSent;
}

/** Counts only whole files that did not change meanwhile. */
Result ReadPart(Transfer* transfer, const Part& part) {
  int file = Open(part.path);
  if (file < 0) return kFileDiffers;
  const double before = transfer->sent;
  const bool is_read = IsUnchanged(file, part) && ReadBytes(transfer, file, part) == kSent && IsUnchanged(file, part);
  close(file);
  if (!is_read) transfer->sent = before;
  return is_read ? kSent : kFileDiffers;
}

Result SendPart(Transfer* transfer, const Part& part) {
  int file = Open(part.path);
  if (file < 0) return kFileDiffers;
  Result result = kFileDiffers;
  if (IsUnchanged(file, part)) {
    double before = transfer->sent;
    result = SendBytes(transfer, file, part);
    if (transfer->sent > before && !IsUnchanged(file, part)) result = kChangedWhileSent;
  }
  close(file);
  return result;
}

/** Files do not end with a segment, so full ones can span two of them. */
void Cork(const Transfer* transfer, int is_corked) {
  if (transfer->output == nullptr) setsockopt(transfer->socket, IPPROTO_TCP, TCP_CORK, &is_corked, sizeof(is_corked));
}

void Run(napi_env, void* data) {
  Transfer* transfer = static_cast<Transfer*>(data);
  Cork(transfer, 1);
  for (uint32_t i = 0; i < transfer->count && transfer->result == kSent; i++) {
    const Part& part = transfer->parts[i];
    transfer->result = transfer->output == nullptr ? SendPart(transfer, part) : ReadPart(transfer, part);
  }
  Cork(transfer, 0);
}

void Free(Transfer* transfer) {
  for (uint32_t i = 0; i < transfer->count; i++) free(transfer->parts[i].path);
  free(transfer->parts);
  if (transfer->socket >= 0) close(transfer->socket);
  free(transfer);
}

/** Resolves to [sent bytes, result]. */
void Finish(napi_env env, napi_status, void* data) {
  Transfer* transfer = static_cast<Transfer*>(data);
  napi_value pair, sent, result;
  napi_create_array_with_length(env, 2, &pair);
  napi_create_double(env, transfer->sent, &sent);
  napi_create_uint32(env, transfer->result, &result);
  napi_set_element(env, pair, 0, sent);
  napi_set_element(env, pair, 1, result);
  napi_resolve_deferred(env, transfer->promise, pair);
  napi_delete_async_work(env, transfer->work);
  if (transfer->buffer != nullptr) napi_delete_reference(env, transfer->buffer);
  Free(transfer);
}

char* TextOf(napi_env env, napi_value value) {
  size_t length = 0;
  if (napi_get_value_string_utf8(env, value, nullptr, 0, &length) != napi_ok) return nullptr;
  char* text = static_cast<char*>(malloc(length + 1));
  if (text != nullptr) napi_get_value_string_utf8(env, value, text, length + 1, &length);
  return text;
}

/** Returns false for arguments of a wrong type or length. */
bool ReadParts(napi_env env, napi_value paths, napi_value numbers, Transfer* transfer) {
  uint32_t count = 0;
  napi_typedarray_type type;
  size_t length = 0;
  void* data = nullptr;
  if (napi_get_array_length(env, paths, &count) != napi_ok) return false;
  if (napi_get_typedarray_info(env, numbers, &type, &length, &data, nullptr, nullptr) != napi_ok) return false;
  if (type != napi_float64_array || length != size_t{count} * kNumbers) return false;
  transfer->parts = static_cast<Part*>(calloc(count + 1, sizeof(Part)));
  if (transfer->parts == nullptr) return false;
  transfer->count = count;
  const double* number = static_cast<const double*>(data);
  for (uint32_t i = 0; i < count; i++, number += kNumbers) {
    napi_value path;
    napi_get_element(env, paths, i, &path);
    transfer->parts[i] = {TextOf(env, path), number[0], number[1], number[2], number[3], number[4]};
    if (transfer->parts[i].path == nullptr) return false;
  }
  return true;
}

/** Starts the work on a thread. Returns its promise. */
napi_value Start(napi_env env, Transfer* transfer) {
  napi_value promise = nullptr, name;
  napi_create_promise(env, &transfer->promise, &promise);
  napi_create_string_utf8(env, "files", NAPI_AUTO_LENGTH, &name);
  napi_create_async_work(env, nullptr, name, Run, Finish, transfer, &transfer->work);
  napi_queue_async_work(env, transfer->work);
  return promise;
}

napi_value Refuse(napi_env env, Transfer* transfer) {
  Free(transfer);
  napi_throw_error(env, nullptr, "invalid arguments");
  return nullptr;
}

Transfer* NewTransfer() {
  Transfer* transfer = static_cast<Transfer*>(calloc(1, sizeof(Transfer)));
  if (transfer == nullptr) abort();
  transfer->socket = -1;
  return transfer;
}

/** sendFiles(socket, waitMs, paths, numbers): numbers are start, end, ino, size and ctimeMs of each path. */
napi_value SendFiles(napi_env env, napi_callback_info info) {
  size_t count = 4;
  napi_value arguments[4];
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  int32_t socket = -1;
  Transfer* transfer = NewTransfer();
  napi_get_value_int32(env, arguments[0], &socket);
  napi_get_value_int32(env, arguments[1], &transfer->wait_ms);
  if (!ReadParts(env, arguments[2], arguments[3], transfer)) return Refuse(env, transfer);
  transfer->socket = fcntl(socket, F_DUPFD_CLOEXEC, 0);
  return transfer->socket < 0 ? Refuse(env, transfer) : Start(env, transfer);
}

/** readFiles(buffer, paths, numbers): the files must fit into the buffer, which must stay unchanged meanwhile. */
napi_value ReadFiles(napi_env env, napi_callback_info info) {
  size_t count = 3, length = 0;
  napi_value arguments[3];
  void* data = nullptr;
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  Transfer* transfer = NewTransfer();
  if (!ReadParts(env, arguments[1], arguments[2], transfer)) return Refuse(env, transfer);
  napi_get_typedarray_info(env, arguments[0], nullptr, &length, &data, nullptr, nullptr);
  double bytes = 0;
  for (uint32_t i = 0; i < transfer->count; i++) {
    const Part& part = transfer->parts[i];
    if (!(part.start >= 0 && part.start <= part.end)) return Refuse(env, transfer);
    bytes += part.end - part.start;
  }
  if (data == nullptr || bytes > static_cast<double>(length)) return Refuse(env, transfer);
  napi_create_reference(env, arguments[0], 1, &transfer->buffer);
  transfer->output = static_cast<uint8_t*>(data);
  return Start(env, transfer);
}

/** RWF_NOWAIT of Linux 4.14. The C library may be older. */
constexpr int kNoWait = 0x08;

/** Reads only what the kernel has in its cache, if the file system can tell that. */
ssize_t ReadCachedBytes(int file, const iovec& space) {
  const ssize_t count = syscall(SYS_preadv2, static_cast<long>(file), &space, 1L, 0L, 0L, kNoWait);
  return count >= 0 || errno == EAGAIN ? count : pread(file, space.iov_base, space.iov_len, 0);
}

/** openat2(2) and its RESOLVE_CACHED of Linux 5.12. The number is the same on x64 and arm64. */
constexpr long kOpenAt2 = 437;
constexpr uint64_t kResolveCached = 0x20;

/** Fails with EAGAIN if the kernel would have to read a folder or inode. A named pipe does not block. */
int OpenCached(const char* path) {
  const uint64_t how[] = {O_RDONLY | O_CLOEXEC | O_NOATIME | O_NONBLOCK, 0, kResolveCached};
  const int file = static_cast<int>(syscall(kOpenAt2, static_cast<long>(AT_FDCWD), path, how, sizeof(how)));
  // Older kernels and some sandboxes refuse the call.
  return file >= 0 || errno == EAGAIN || errno == ENOENT ? file : OpenToRead(path, O_NONBLOCK);
}

/** How often this thread has waited. That the kernel ran another thread in its place does not count. */
long Sleeps() {
  rusage usage = {};
  getrusage(RUSAGE_THREAD, &usage);
  return usage.ru_nvcsw;
}

/** readCached(path, buffer, results) runs on the calling thread. */
napi_value ReadCached(napi_env env, napi_callback_info info) {
  size_t count = 3, path_length = 0, results_length = 0;
  napi_value arguments[3], result;
  char path[PATH_MAX];
  iovec space = {};
  napi_typedarray_type type;
  void* data = nullptr;
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  void** start = &space.iov_base;
  if (napi_get_value_string_utf8(env, arguments[0], path, sizeof(path), &path_length) != napi_ok ||
      napi_get_typedarray_info(env, arguments[1], nullptr, &space.iov_len, start, nullptr, nullptr) != napi_ok ||
      napi_get_typedarray_info(env, arguments[2], &type, &results_length, &data, nullptr, nullptr) != napi_ok ||
      type != napi_float64_array || results_length != 4) {
    napi_throw_error(env, nullptr, "invalid arguments");
    return nullptr;
  }
  const long sleeps = Sleeps();
  struct stat status = {};
  // A longer path may have been cut, before a character of up to four bytes.
  const int file = path_length + 4 < sizeof(path) ? OpenCached(path) : -1;
  ssize_t bytes = file < 0 ? -1 : ReadCachedBytes(file, space);
  if (file < 0 || fstat(file, &status) != 0 || !S_ISREG(status.st_mode)) bytes = status.st_size = -1;
  if (file >= 0) close(file);
  double* results = static_cast<double*>(data);
  results[0] = static_cast<double>(status.st_ino);
  results[1] = static_cast<double>(status.st_size);
  results[2] = ChangedAt(status);
  results[3] = Sleeps() != sleeps;
  napi_create_double(env, static_cast<double>(bytes), &result);
  return result;
}

/** Bounds of TCP_NOTSENT_LOWAT: one TLS record, and Linux's default maximum of a send buffer. */
constexpr double kUnsentMin = 16 * 1024, kUnsentMax = 4 * 1024 * 1024;

/** limitUnsent(socket, ms) returns the bytes that the connection can send in that time. */
napi_value LimitUnsent(napi_env env, napi_callback_info info) {
  size_t count = 2;
  napi_value arguments[2], result;
  int32_t socket = -1, ms = 0;
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  napi_get_value_int32(env, arguments[0], &socket);
  napi_get_value_int32(env, arguments[1], &ms);
  tcp_info tcp = {};
  socklen_t length = sizeof(tcp);
  if (getsockopt(socket, IPPROTO_TCP, TCP_INFO, &tcp, &length) != 0 || tcp.tcpi_rtt == 0) return nullptr;
  const double bytes = 1000.0 * ms * tcp.tcpi_snd_cwnd * tcp.tcpi_snd_mss / tcp.tcpi_rtt;
  const int limit = static_cast<int>(bytes < kUnsentMin ? kUnsentMin : bytes > kUnsentMax ? kUnsentMax : bytes);
  setsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &limit, sizeof(limit));
  napi_create_double(env, bytes, &result);
  return result;
}

/** unsentBytes(socket) returns 0 if the kernel cannot tell. */
napi_value UnsentBytes(napi_env env, napi_callback_info info) {
  size_t count = 1;
  napi_value argument, result;
  int32_t socket = -1, bytes = 0;
  napi_get_cb_info(env, info, &count, &argument, nullptr, nullptr);
  napi_get_value_int32(env, argument, &socket);
  ioctl(socket, SIOCOUTQNSD, &bytes);
  napi_create_int32(env, bytes, &result);
  return result;
}

/** useBbr(socket) returns whether the kernel offers this congestion control to the process. */
napi_value UseBbr(napi_env env, napi_callback_info info) {
  size_t count = 1;
  napi_value argument, result;
  int32_t socket = -1;
  napi_get_cb_info(env, info, &count, &argument, nullptr, nullptr);
  napi_get_value_int32(env, argument, &socket);
  napi_get_boolean(env, setsockopt(socket, IPPROTO_TCP, TCP_CONGESTION, "bbr", 3) == 0, &result);
  return result;
}

/** limitSegments(socket, bytes) sets the largest segment in both directions for the connections of a listener. */
napi_value LimitSegments(napi_env env, napi_callback_info info) {
  size_t count = 2;
  napi_value arguments[2];
  int32_t socket = -1, bytes = 0;
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  napi_get_value_int32(env, arguments[0], &socket);
  napi_get_value_int32(env, arguments[1], &bytes);
  setsockopt(socket, IPPROTO_TCP, TCP_MAXSEG, &bytes, sizeof(bytes));
  return nullptr;
}

}  // namespace

NAPI_MODULE_INIT() {
  return Export(env, exports,
                {{"sendFiles", SendFiles},
                 {"readFiles", ReadFiles},
                 {"readCached", ReadCached},
                 {"limitUnsent", LimitUnsent},
                 {"unsentBytes", UnsentBytes},
                 {"useBbr", UseBbr},
                 {"limitSegments", LimitSegments},
                 {"describeListener", DescribeListener},
                 {"sendDescriptor", SendDescriptor}});
}
