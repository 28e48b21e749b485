// The endpoints of a private network, as profiles and `chain.rpc` have them: `edge://ADDRESS:PORT#KEY`, with commas.

import { fromHex, toHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { addressText, parseIpv4 } from '../../base/ip-address.ts'
import type { ChainPeer } from './blocks.ts'

export function isEdgeUrls(urls: string): boolean {
  return urls.startsWith('edge://')
}

export function edgeUrls(edges: readonly ChainPeer[]): string {
  return edges
    .map(({ address, httpPort, peerKey }) => `edge://${address}:${httpPort}#${peerKey.slice(2)}`)
    .join()
}

/** Throws Fault input/invalid. */
export function parseEdgeUrls(urls: string): ChainPeer[] {
  return urls.split(',').map(url => {
    const [, address, port, key] = /^edge:\/\/([\d.]{7,15}):(\d{1,5})#([0-9a-f]{64})$/.exec(url.trim()) ?? []
    if (address !== undefined) return { address, httpPort: Number(port), peerKey: `0x${key}` }
    throw new Fault('input/invalid', `${JSON.stringify(url.slice(0, 120))} is not the URL of an edge`, {
      hint: 'The form is edge://ADDRESS:PORT#KEY. `inxt network show` prints these URLs.',
    })
  })
}

/** Keeps the first entry of each key. */
export function distinctPeers(peers: readonly ChainPeer[]): ChainPeer[] {
  return peers.filter((peer, i) => peers.findIndex(({ peerKey }) => peerKey === peer.peerKey) === i)
}

/** Compact form of an edge in invitations and key tokens: IPv4:4 port:2 key:32. */
export const peerBytes = 38

export function encodePeer({ address, httpPort, peerKey }: ChainPeer): Uint8Array {
  return Uint8Array.of(...parseIpv4(address)!, httpPort >> 8, httpPort & 0xff, ...fromHex(peerKey)!)
}

/** Ignores a truncated last entry. */
export function decodePeers(bytes: Buffer): ChainPeer[] {
  return Array.from({ length: Math.floor(bytes.length / peerBytes) }, (_, i) => {
    const edge = bytes.subarray(i * peerBytes, (i + 1) * peerBytes)
    const peerKey = `0x${toHex(edge.subarray(6))}`
    return { address: addressText(edge.subarray(0, 4)), httpPort: edge.readUInt16BE(4), peerKey }
  })
}
