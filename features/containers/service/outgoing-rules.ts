// Leads the outgoing TCP connections of containers to the forwarder in their network (io/port-forwarder.ts).
//
// The network has no link to the machine. Instead every foreign address is local in it, and NAT changes the port to the
// forwarder's. Node.js cannot ask for the former port (SO_ORIGINAL_DST), so NAT also makes it the source port. The
// forwarder then reads the destination from its own address and the port of its peer.

export const outgoingPort = 15_001
export const dnsPort = 53

/** `ip -batch` command for the bridge's namespace. The bridge's own route is more specific, so it wins. */
export const localRoute = 'route add local default dev lo table main'

/**
 * Returns the input of `nft -f -` for the namespace of the bridge. A random source address in 240.0.0.0/4 keeps the
 * connections to one port apart. Its masks read the same in both byte orders, because nft 1.0.6 swaps them.
 */
export function outgoingRules(subnet: string): string {
  const source = 'numgen random mod 4294967295 and 0x07ffff07 or 0xf00000f0'
  return `table ip outgoing {
  chain arrive {
    type nat hook prerouting priority -100;
    ip daddr != ${subnet} meta l4proto tcp dnat to :${outgoingPort}
  }
  chain deliver {
    type nat hook input priority 100;
    ct status dnat meta l4proto tcp snat to (${source}) : ct original proto-dst
  }
}
`
}

/** Returns the rules for a container's namespace. Configurations of nginx and HAProxy name Docker's resolver. */
export function dockerResolverRules(own: string, bridge: string): string {
  return `table ip resolver {
  chain ask {
    type nat hook output priority -100;
    ip daddr 127.0.0.11 meta l4proto { tcp, udp } th dport ${dnsPort} dnat to ${bridge}
  }
  chain leave {
    type nat hook postrouting priority 100;
    ct status dnat snat to ${own}
  }
}
`
}

export const destinationBytes = 6

/** The forwarder sends these bytes to the edge before those of the container. */
export function encodeDestination(address: string, port: number): Uint8Array {
  return Uint8Array.of(...address.split('.').map(Number), port >> 8, port & 0xff)
}

export function decodeDestination(bytes: Uint8Array): { address: string; port: number } {
  return { address: bytes.subarray(0, 4).join('.'), port: (bytes[4]! << 8) | bytes[5]! }
}
