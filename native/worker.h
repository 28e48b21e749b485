// A thread that receives and sends for a socket. The kernel's part of a query takes longer than its answer, so several
// such threads can serve one port while the thread of JavaScript answers for all of them.
//
// A batch belongs to one thread at a time: the socket's thread fills it, waits while JavaScript answers, and sends it.

#pragma once

#include <sched.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>

#include "send.h"

namespace {

/**
 * Threads on one core would interrupt each other at each datagram, and receive only a few by each system call. As batch
 * jobs they wait until the other one has nothing left to do or has used its time.
 */
void WaitForOthers() {
  // The SystemCallFilter of the service ends the process for this call.
  if (prctl(PR_GET_SECCOMP) != 0) return;
  const sched_param none = {};
  sched_setscheduler(0, SCHED_BATCH, &none);
}

void Run(void* data) {
  WaitForOthers();
  Socket* socket = static_cast<Socket*>(data);
  Worker& worker = socket->worker;
  uv_sem_wait(&worker.turn);
  while (!worker.is_stopping) {
    const int count = Receive(socket);
    if (count <= 0) {
      pollfd events[] = {{socket->fd, POLLIN, 0}, {worker.stop, POLLIN, 0}};
      // The kernel may be short of memory for a moment.
      if (errno != EAGAIN || poll(events, 2, -1) < 0) uv_sleep(kSendWaitMs);
      continue;
    }
    worker.received = count;
    uv_async_send(&socket->wake);
    uv_sem_wait(&worker.turn);
    if (worker.answered.exchange(0) > 0) SendAnswers(socket, count);
  }
}

/** Returns false if the kernel has no thread for it. The thread begins when it gets its first turn. */
bool StartWorker(Socket* socket) {
  socket->worker.stop = eventfd(0, EFD_CLOEXEC);
  if (socket->worker.stop < 0) return false;
  uv_sem_init(&socket->worker.turn, 0);
  socket->has_worker = uv_thread_create(&socket->worker.thread, Run, socket) == 0;
  if (socket->has_worker) return true;
  uv_sem_destroy(&socket->worker.turn);
  close(socket->worker.stop);
  return false;
}

/** The thread waits for datagrams or for its turn. `shutdown` would also end the socket for the next process. */
void StopWorker(Socket* socket) {
  Worker& worker = socket->worker;
  if (worker.is_stopping.exchange(true)) return;
  uv_sem_post(&worker.turn);
  eventfd_write(worker.stop, 1);
  uv_thread_join(&worker.thread);
  uv_sem_destroy(&worker.turn);
  close(worker.stop);
}

}  // namespace
