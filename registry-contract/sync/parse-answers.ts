// Parses and validates the answers of an Ethereum endpoint.
//
// JSON-RPC writes numbers as `0x1b4` (quantities, without leading zeros) and bytes as `0x…` (data). Only the fields
// that we use are read. Ethereum JSON-RPC specification, schemas "Block", "Log".

import { Fault } from '../../base/fault.ts'
import type { Log } from '../names/decode-events.ts'
import type { BlockRef } from '../names/undo-log.ts'

export interface Header extends BlockRef {
  readonly parentHash: string
  readonly minedAt: number
  /** Set for a block without transactions. */
  readonly isEmpty?: true
}

/** A log with its position; an endpoint lists logs by ascending block and index. */
export interface MinedLog extends Log {
  readonly blockNumber: number
  readonly blockHash: string
  readonly blockIndex: number
}

/** Our longest event has 640 bytes of data. Longer data are truncated here and rejected by the decoder. */
const logDataBytesMax = 4096
/** A time in milliseconds must be a safe integer. */
const secondsMax = Math.floor(Number.MAX_SAFE_INTEGER / 1000)

function malformed(what: string): never {
  throw new Fault('bytes/malformed', `The endpoint answered with ${what}.`)
}

function record(value: unknown, what: string): Record<string, unknown> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) malformed(`no ${what}`)
  return value as Record<string, unknown>
}

/** `0x1b4` → 436, up to 2^53 - 1. */
export function parseQuantity(value: unknown, what: string): number {
  if (typeof value !== 'string' || !/^0x[0-9a-fA-F]{1,16}$/.test(value)) malformed(`an invalid ${what}`)
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : malformed(`a ${what} out of range`)
}

/** Returns lower-case text. `bytes` is the exact length, `bytesMax` the longest. */
export function parseData(value: unknown, what: string, size: { bytes?: number; bytesMax?: number }): string {
  const bytesMax = size.bytes ?? size.bytesMax ?? 0
  const isHex = typeof value === 'string' && value.length % 2 === 0 && value.length <= 2 + 2 * bytesMax
  // A pattern with repeated groups would need more stack than there is for the state of a busy development chain.
  if (!isHex || !/^0x[0-9a-fA-F]*$/.test(value)) malformed(`an invalid ${what}`)
  if (size.bytes !== undefined && value.length !== 2 + 2 * size.bytes)
    malformed(`a ${what} of a wrong length`)
  return value.toLowerCase()
}

/** Returns undefined for `null`, the answer for a block that does not exist. */
export function parseHeader(value: unknown): Header | undefined {
  if (value === null) return undefined
  const block = record(value, 'block')
  return {
    number: parseQuantity(block.number, 'block number'),
    hash: parseData(block.hash, 'block hash', { bytes: 32 }),
    parentHash: parseData(block.parentHash, 'parent hash', { bytes: 32 }),
    minedAt: parseSeconds(block.timestamp) * 1000,
    ...(Array.isArray(block.transactions) && block.transactions.length === 0 && { isEmpty: true }),
  }
}

function parseSeconds(value: unknown): number {
  const seconds = parseQuantity(value, 'timestamp')
  return seconds <= secondsMax ? seconds : malformed('a timestamp out of range')
}

/** A log may be as long as the gas limit allows; it must not prevent the others of its block from being read. */
function parseLogData(value: unknown): string {
  const textMax = 2 + 2 * logDataBytesMax
  const cut = typeof value === 'string' && value.length > textMax ? value.slice(0, textMax) : value
  return parseData(cut, 'log', { bytesMax: logDataBytesMax })
}

function parseLog(value: unknown): MinedLog {
  const log = record(value, 'log')
  const { topics } = log
  if (!Array.isArray(topics) || topics.length > 4) malformed('bad topics')
  return {
    address: parseData(log.address, 'address', { bytes: 20 }),
    topics: topics.map(topic => parseData(topic, 'topic', { bytes: 32 })),
    data: parseLogData(log.data),
    blockNumber: parseQuantity(log.blockNumber, 'block number'),
    blockHash: parseData(log.blockHash, 'block hash', { bytes: 32 }),
    blockIndex: parseQuantity(log.logIndex, 'log index'),
  }
}

/** Logs by ascending block and index; Fault for another order, or more than `countMax`. */
export function parseLogs(value: unknown, countMax: number): MinedLog[] {
  if (!Array.isArray(value)) malformed('something other than a list of logs')
  if (value.length > countMax)
    throw new Fault('bytes/too-large', `The endpoint answered with ${value.length} logs.`)
  const logs = value.map(parseLog)
  logs.forEach((log, i) => {
    const last = logs[i - 1]
    if (!last || log.blockNumber > last.blockNumber) return
    const follows = log.blockNumber === last.blockNumber && log.blockIndex > last.blockIndex
    if (!follows || log.blockHash !== last.blockHash) malformed('logs out of order')
  })
  return logs
}
