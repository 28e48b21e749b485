#!/usr/bin/env python3
# The links of the test bed. Each machine is a network namespace, and each packet between two machines is delayed by
# half of their round trip in a matrix. This works on kernels without `tc netem`, and needs no classes or filters.
#
# A machine's only link is a TUN device whose other end is in this process, so TCP, UDP and ICMP are delayed alike.
# Unlike a veth pair that is read through AF_PACKET, a TUN device has no ARP, and the kernel fills in checksums and
# segments. Machine 0 is the hub. It is in the caller's namespace, with the chain and the test, and has no delay, loss
# or partition. nftables drops packets inside the machines; partitions are made here.
#
# The arguments are the matrix and the chosen addresses of each machine, if any, both in JSON. Chosen addresses may
# be public ones: the only route of a machine leads to this process, which drops packets for any other address.
#
# Each line of the standard input is a command in JSON. When the input ends, this process kills all processes in the
# namespaces and those that it was told to own, and removes the namespaces.

import fcntl
import heapq
import json
import os
import random
import select
import signal
import socket
import struct
import subprocess
import sys
import time

TUNSETIFF = 0x400454CA
IFF_TUN_NO_PI = 0x0001 | 0x1000
# RFC 2544 reserves 198.18.0.0/15 for test beds.
PREFIX = "198.18.0."
# This is about one second at 20 MB/s. Further packets are dropped, as by a full queue.
QUEUE_MAX = 16384


def ip(*words):
    subprocess.run(["ip", *words], check=True, stdout=subprocess.DEVNULL)


def open_tun(name):
    fd = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(fd, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN_NO_PI))
    return fd


class Bed:
    def __init__(self, size, chosen):
        self.size = size
        self.chosen = chosen
        self.owners = {socket.inet_aton(one): i for i, own in enumerate(chosen, 1) for one in own}
        self.owners[socket.inet_aton(self.address(0))] = 0
        self.names = []
        self.owned = []
        self.ends = [open_tun(self.device(0))]
        ip("addr", "add", self.address(0) + "/16", "dev", self.device(0))
        ip("link", "set", self.device(0), "up")

    def device(self, i):
        return "bed%d-%d" % (os.getpid(), i)

    def address(self, i):
        if i and self.chosen:
            return self.chosen[i - 1][0]
        return PREFIX + str(254 if i == 0 else i)

    def machine_at(self, address):
        if self.chosen:
            return self.owners.get(address)
        # The last byte of an address is the machine.
        return address[3] % 254 if address[3] % 254 <= self.size else None

    def add_machine(self, i):
        name = self.device(i)
        self.ends.append(open_tun(name))
        ip("netns", "add", name)
        self.names.append(name)
        ip("link", "set", name, "netns", name)
        networks = [one + "/32" for one in self.chosen[i - 1]] if self.chosen else [self.address(i) + "/16"]
        for network in networks:
            ip("-n", name, "addr", "add", network, "dev", name)
        for link in ("lo", name):
            ip("-n", name, "link", "set", link, "up")
        if self.chosen:
            ip("-n", name, "route", "add", "default", "dev", name)
            for network in networks:
                ip("route", "add", network, "dev", self.device(0))
        # An idle connection keeps its congestion window, as on a tuned server or with BBR.
        keep_window = "echo 0 >/proc/sys/net/ipv4/tcp_slow_start_after_idle"
        subprocess.run(["ip", "netns", "exec", name, "sh", "-c", keep_window], check=True)

    def lose(self, share):
        # Only packets from other machines are dropped. Those of the hub belong to the test.
        for name in self.names:
            rule = 'iifname "%s" ip saddr != %s numgen random mod 1000 < %d drop' % (name, self.address(0), share * 1000)
            chain = "chain in { type filter hook input priority 0; %s\n}" % rule
            rules = "table inet bed {}\ndelete table inet bed\ntable inet bed {\n%s\n}\n" % chain
            subprocess.run(["ip", "netns", "exec", name, "nft", "-f", "-"], input=rules, text=True, check=True)

    def remove(self):
        for process in self.owned:
            try:
                signal.pidfd_send_signal(process, signal.SIGKILL)
            except ProcessLookupError:
                pass
        for name in self.names:
            pids = subprocess.run(["ip", "netns", "pids", name], capture_output=True, text=True).stdout.split()
            for pid in pids:
                try:
                    os.kill(int(pid), signal.SIGKILL)
                except ProcessLookupError:
                    pass
        for name in self.names:
            subprocess.run(["ip", "netns", "del", name])


class Bottleneck:
    # One direction of an access link, with a drop-tail queue.
    def __init__(self, link, direction):
        self.bytes_per_s = link[direction + "Mbps"] * 1e6 / 8
        self.delay = link["rttMs"] / 2000
        self.wait_max = link["queueMs"] / 1000
        self.loss_share = link["lossShare"]
        self.random = random.Random("%s %d" % (direction, link["seed"]))
        self.free_at = 0

    def arrival(self, now, size):
        # Returns None for a dropped packet.
        if self.random.random() < self.loss_share or self.free_at - now > self.wait_max:
            return None
        self.free_at = max(now, self.free_at) + size / self.bytes_per_s
        return self.free_at + self.delay


class Wires:
    def __init__(self, bed, delays_ms):
        self.bed = bed
        # These are one-way delays in seconds.
        self.late = [[ms / 2000 for ms in row] for row in delays_ms]
        self.group = None
        self.uplinks = {}
        self.downlinks = {}
        self.queue = []
        self.count = 0

    def take(self, source, packet):
        # IPv4 within the bed only.
        if packet[0] >> 4 != 4:
            return
        target = self.bed.machine_at(packet[16:20])
        if target is None or len(self.queue) >= QUEUE_MAX:
            return
        if source and target and self.group and self.group[source] != self.group[target]:
            return
        now = time.monotonic()
        if not (source and target):
            return self.hold(now, target, packet)
        sent = self.uplinks[source].arrival(now, len(packet)) if source in self.uplinks else now
        if sent is None:
            return
        # A link must get its packets in the order of time. An early one would count as a queue for other senders.
        if sent > now and target in self.downlinks:
            return self.hold(sent, target, packet, source)
        self.cross(sent, source, target, packet)

    def cross(self, sent, source, target, packet):
        due = self.downlinks[target].arrival(sent, len(packet)) if target in self.downlinks else sent
        if due is not None:
            self.hold(due + self.late[source - 1][target - 1], target, packet)

    def hold(self, due, target, packet, source=None):
        # With a source, the packet is still in the uplink of that machine.
        self.count += 1
        heapq.heappush(self.queue, (due, self.count, target, packet, source))

    def deliver(self):
        # Returns the seconds until the next packet is due.
        while self.queue:
            left = self.queue[0][0] - time.monotonic()
            if left > 0:
                return left
            due, _, target, packet, source = heapq.heappop(self.queue)
            if source:
                self.cross(due, source, target, packet)
                continue
            try:
                os.write(self.bed.ends[target], packet)
            except OSError:
                pass  # The machine's queue is full, or it is being removed: lost, as on any wire.
        return None

    def obey(self, command):
        if "groups" in command:
            self.group = [0] * (self.bed.size + 1)
            for number, group in enumerate(command["groups"], 1):
                for machine in group:
                    self.group[machine] = number
        if "lossShare" in command:
            self.bed.lose(command["lossShare"])
        if "link" in command:
            self.uplinks[command["machine"]] = Bottleneck(command["link"], "up")
            self.downlinks[command["machine"]] = Bottleneck(command["link"], "down")
        if "own" in command:
            # A descriptor is kept, because the kernel may give the id to another process.
            self.bed.owned.append(os.pidfd_open(command["own"]))

    def run(self):
        ends, pending = self.bed.ends, b""
        while True:
            readable, _, _ = select.select([0, *ends], [], [], self.deliver())
            for fd in readable:
                if fd == 0:
                    read = os.read(0, 65536)
                    if not read:
                        return
                    *lines, pending = (pending + read).split(b"\n")
                    for line in lines:
                        self.obey(json.loads(line))
                        print("done", flush=True)
                    continue
                source = ends.index(fd)
                try:
                    # Read only a few packets, so that one busy machine does not delay those that are due.
                    for _ in range(16):
                        self.take(source, os.read(fd, 65536))
                except BlockingIOError:
                    pass


def main():
    rtts_ms = json.loads(sys.argv[1])
    bed = Bed(len(rtts_ms), json.loads(sys.argv[2]))
    try:
        for i in range(1, bed.size + 1):
            bed.add_machine(i)
        print(json.dumps({"addresses": [bed.address(i) for i in range(bed.size + 1)], "namespaces": bed.names}),
              flush=True)
        Wires(bed, rtts_ms).run()
    finally:
        bed.remove()


main()
