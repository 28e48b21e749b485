// Sends the answers of a batch by one system call.
//
// Answers of one size to one client leave as one packet, which the system cuts into datagrams (`UDP_SEGMENT`): the way
// through its network layers then costs as much as for one answer. Most clients with many queries keep their port:
// forwarders, load balancers and local resolvers.

#pragma once

#include <netinet/udp.h>

#include "socket.h"

namespace {

/** A packet has 65,535 octets with its headers, and the system cuts it into 64 datagrams at most. */
constexpr size_t kPacketBytesMax = 65000;
/** Larger answers may exceed what a route takes at once, so they are never joined. */
constexpr size_t kJoinedBytesMax = 1232;
/** Seven bits of a hash select a slot. */
constexpr unsigned kHashSlots = 128;
constexpr uint8_t kNone = 255;

/** Older systems would send the whole packet as one datagram. */
bool CanDivide(int fd) {
  int bytes;
  socklen_t length = sizeof(bytes);
  return getsockopt(fd, SOL_UDP, UDP_SEGMENT, &bytes, &length) == 0;
}

socklen_t NameBytes(const Peer& peer) {
  return peer.name.sin6_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
}

void Address(msghdr* header, Peer* peer) {
  header->msg_name = &peer->name;
  header->msg_namelen = NameBytes(*peer);
  header->msg_control = peer->control_bytes == 0 ? nullptr : peer->control;
  header->msg_controllen = peer->control_bytes;
}

/** Has the system cut the message into datagrams of `bytes`. */
void Divide(msghdr* header, const Peer& peer, size_t bytes, char* control) {
  memcpy(control, peer.control, peer.control_bytes);
  cmsghdr* size = reinterpret_cast<cmsghdr*>(control + peer.control_bytes);
  size->cmsg_level = SOL_UDP;
  size->cmsg_type = UDP_SEGMENT;
  size->cmsg_len = CMSG_LEN(sizeof(uint16_t));
  const uint16_t number = static_cast<uint16_t>(bytes);
  memcpy(CMSG_DATA(size), &number, sizeof(number));
  header->msg_control = control;
  header->msg_controllen = peer.control_bytes + CMSG_SPACE(sizeof(uint16_t));
}

/** Sends each datagram of a message by itself, for a route that takes no divided packets. Returns how many failed. */
int SendApart(Socket* socket, const msghdr& whole) {
  int unsent = 0;
  for (size_t i = 0; i < whole.msg_iovlen; i++) {
    msghdr one = whole;
    one.msg_iov = whole.msg_iov + i;
    one.msg_iovlen = 1;
    one.msg_controllen -= CMSG_SPACE(sizeof(uint16_t));
    if (sendmsg(socket->fd, &one, MSG_DONTWAIT) < 0) unsent++;
  }
  return unsent;
}

/** Returns the number of datagrams that the system did not take. */
int SendAll(Socket* socket, mmsghdr* messages, unsigned count) {
  int unsent = 0;
  bool has_waited = false;
  for (unsigned at = 0; at < count;) {
    int sent = sendmmsg(socket->fd, messages + at, count - at, MSG_DONTWAIT);
    if (sent > 0) {
      at += sent;
      continue;
    }
    if (errno == EINTR) continue;
    if ((errno == EAGAIN || errno == ENOBUFS) && !has_waited) {
      pollfd writable = {socket->fd, POLLOUT, 0};
      poll(&writable, 1, kSendWaitMs);
      has_waited = true;
      continue;
    }
    // An unreachable client costs its own answers only.
    const msghdr& failed = messages[at++].msg_hdr;
    unsent += failed.msg_iovlen == 1 ? 1 : SendApart(socket, failed);
  }
  return unsent;
}

bool IsSameRoute(const Peer& one, const Peer& other) {
  return one.control_bytes == other.control_bytes && memcmp(&one.name, &other.name, NameBytes(one)) == 0 &&
         memcmp(one.control, other.control, one.control_bytes) == 0;
}

/** The answers of a batch are grouped by client and size. */
struct Groups {
  uint8_t firsts[kSlots];
  unsigned count;
  /** The index of these two is the first answer of a group. */
  uint8_t last[kSlots];
  uint8_t sizes[kSlots];
  /** Each answer links to the next one of its group. */
  uint8_t next[kSlots];
};

bool CanJoin(const Batch& batch, const Groups& groups, unsigned first, unsigned other) {
  const size_t bytes = abs(batch.lengths[other]);
  return static_cast<size_t>(abs(batch.lengths[first])) == bytes && bytes <= kJoinedBytesMax &&
         (groups.sizes[first] + 1) * bytes <= kPacketBytesMax && IsSameRoute(batch.peers[first], batch.peers[other]);
}

void Group(const Batch& batch, unsigned received, bool can_divide, Groups* groups) {
  uint8_t slots[kHashSlots];
  memset(slots, kNone, sizeof(slots));
  groups->count = 0;
  for (unsigned i = 0; i < received; i++) {
    if (batch.lengths[i] == 0) continue;
    groups->next[i] = kNone;
    const uint32_t hash = (batch.peers[i].name.sin6_port * 31u + abs(batch.lengths[i])) * 0x9e3779b1u;
    unsigned slot = hash >> 25;
    while (slots[slot] != kNone && !(can_divide && CanJoin(batch, *groups, slots[slot], i)))
      slot = (slot + 1) % kHashSlots;
    const uint8_t first = slots[slot];
    if (first != kNone) {
      groups->next[groups->last[first]] = i;
      groups->last[first] = i;
      groups->sizes[first]++;
      continue;
    }
    slots[slot] = i;
    groups->last[i] = i;
    groups->sizes[i] = 1;
    groups->firsts[groups->count++] = i;
  }
}

void SendAnswers(Socket* socket, unsigned received) {
  Batch* batch = &socket->batch;
  Groups groups;
  Group(*batch, received, socket->can_divide, &groups);
  iovec* data = batch->answers_data;
  for (unsigned i = 0; i < groups.count; i++) {
    const unsigned first = groups.firsts[i];
    const size_t bytes = abs(batch->lengths[first]);
    msghdr& header = batch->answers[i].msg_hdr;
    Address(&header, &batch->peers[first]);
    if (groups.sizes[first] > 1) Divide(&header, batch->peers[first], bytes, batch->controls[i]);
    header.msg_iov = data;
    header.msg_iovlen = groups.sizes[first];
    for (uint8_t at = first; at != kNone; at = groups.next[at]) *data++ = {batch->output + at * kSlotBytes, bytes};
  }
  if (groups.count > 0) batch->lengths[kSlots] += SendAll(socket, batch->answers, groups.count);
}

}  // namespace
