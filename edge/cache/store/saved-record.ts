// The bytes of a saved response, and its age in a later run.
//
//   CRC-32 of the file's name and of the rest ─ length of the facts ─ facts as JSON ─ head ─ body, unless it has a file

import { crc32 } from 'node:zlib'
import type { Times } from './heads.ts'

/** One moment by every clock of the machine, in ms. */
export interface Moment {
  /** The steady clock of the process, by which the cache counts ages. */
  readonly now: number
  readonly date: number
  /** The kernel's id of this boot; empty if it has none. */
  readonly boot: string
  readonly uptimeMs: number
}

export interface SavedFile {
  readonly number: number
  readonly modifiedAt: number
  /** CRC-32. A very large file gets it some time after its record. */
  readonly checksum?: number | undefined
}

export interface SavedRecord {
  readonly savedAt: Moment
  readonly slice: number
  readonly variant: number
  readonly bodyBytes: number
  readonly file?: SavedFile | undefined
  readonly head: Buffer
  /** Empty if the body has a file. */
  readonly body: Uint8Array
}

const factsAt = 8

export function encodeRecord(name: string, { head, body, ...facts }: SavedRecord): Buffer {
  const json = Buffer.from(JSON.stringify({ ...facts, headBytes: head.length }))
  const bytes = Buffer.concat([Buffer.alloc(factsAt), json, head, body])
  bytes.writeUInt32BE(json.length, 4)
  bytes.writeUInt32BE(checksumOf(name, bytes))
  return bytes
}

/** Returns undefined for a cut or damaged record, and for one under another name. */
export function decodeRecord(name: string, bytes: Buffer): SavedRecord | undefined {
  if (bytes.length <= factsAt || bytes.readUInt32BE() !== checksumOf(name, bytes)) return undefined
  const headAt = factsAt + bytes.readUInt32BE(4)
  const { headBytes, ...facts } = JSON.parse(bytes.toString('utf8', factsAt, headAt))
  return {
    ...facts,
    head: bytes.subarray(headAt, headAt + headBytes),
    body: bytes.subarray(headAt + headBytes),
  }
}

const checksumOf = (name: string, bytes: Buffer): number => crc32(bytes.subarray(4), crc32(name))

/**
 * Translates the time of receipt to the steady clock of this run. Of two clocks that disagree, the one that makes the
 * response older counts. If the date went back across a reboot, nothing tells the downtime, and the response is stale.
 */
export function receivedAtFor(present: Moment, saved: Moment, times: Times): number {
  const isSameBoot = present.boot !== '' && present.boot === saved.boot && present.uptimeMs >= saved.uptimeMs
  const byDateMs = present.date - saved.date
  const byUptimeMs = isSameBoot
    ? present.uptimeMs - saved.uptimeMs
    : present.boot === ''
      ? 0
      : present.uptimeMs
  const sinceMs = Math.max(0, saved.now - times.receivedAt) + Math.max(byDateMs, byUptimeMs)
  const isKnown = isSameBoot || byDateMs >= byUptimeMs
  return present.now - (isKnown ? sinceMs : Math.max(sinceMs, times.lifetimeMs - times.initialAgeMs))
}
