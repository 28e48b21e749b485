// Answers DNS queries for the names in the network of an application, for programs that do not read /etc/hosts.

import type { PodNetwork } from '../privileged/container-operations.ts'

/** RFC 1035 §4.1.3: a pointer to the question's name, type A, class IN, a TTL of 10 s, and the length of an address. */
const recordHead = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 10, 0, 4]
const udpBytesMax = 512

export interface LookUp {
  /** Lower case, without the last dot. */
  readonly name: string
  readonly type: number
  /** Header and question of the query. */
  readonly head: Buffer
}

/** Returns undefined unless the message is a standard query with one question (RFC 1035 §4.1). */
export function readLookUp(query: Buffer): LookUp | undefined {
  if ((query[2]! & 0xf8) !== 0 || query.readUInt16BE(4) !== 1) return undefined
  const labels: string[] = []
  let at = 12
  for (; query[at]! > 0 && query[at]! < 64 && at < udpBytesMax; at += query[at]! + 1)
    labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!))
  if (query[at] !== 0 || at + 5 > query.length) return undefined
  return {
    name: labels.join('.').toLowerCase(),
    type: query.readUInt16BE(at + 1),
    head: query.subarray(0, at + 5),
  }
}

/** Returns undefined for other names. Types other than A get an empty answer. */
export function answerServiceName(
  { name, type, head }: LookUp,
  hosts: PodNetwork['hosts'],
): Buffer | undefined {
  const found = hosts.filter(({ names }) => names.some(one => one.toLowerCase() === name))
  if (found.length === 0) return undefined
  const records = found
    .slice(0, type === 1 ? Math.floor((udpBytesMax - head.length) / (recordHead.length + 4)) : 0)
    .map(({ address }) => Uint8Array.of(...recordHead, ...address.split('.').map(Number)))
  const response = Buffer.concat([head, ...records]).fill(0, 6, 12)
  // QR, AA and RA, with the RD of the query.
  response.writeUInt16BE(0x8480 | (head.readUInt16BE(2) & 0x0100), 2)
  response.writeUInt16BE(records.length, 6)
  return response
}
