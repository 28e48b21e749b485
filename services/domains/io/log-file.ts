// The file of a change log. It is one JSON object, but each line can be read by itself:
//
//   {"version":1,"seal":…,"domain":…,"owner":…,"lines":2,"changes":[    this many lines were written at once
//   {"body":…,"signature":…}
//   ,{"body":…,"signature":…}
//   ,{"body":…,"signature":…,"forgotten":[…]}                    a later line, with the ids that the log then forgot
//   ]}
//
// A new line is written over the closing brackets. So a power failure can damage only a line that was never confirmed.
// The seal has the length and the CRC-32 of the confirmed part, and is updated after each flush. It tells such a torn
// line from a file that was cut off or changed.

import { open, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import * as v from 'valibot'
import { checksumText } from '../../../base/checksummed-json.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { fileLimits, isSystemError, readWholeFile, unreadable, writeWhole } from '../../../base/io/file.ts'
import { inSlice, runInSlices } from '../../../base/io/yield.ts'
import { jsonPieces, writeJsonInSteps } from '../../../base/json-in-steps.ts'
import { type Infer, parseJson, wholeNumber } from '../../../base/schema.ts'
import type { Work } from '../../../base/work-in-steps.ts'
import { type Change, idOfSigned, readChangeInSteps } from '../../../resolver/changes/change.ts'
import { ChangeLog } from '../../../resolver/changes/change-log.ts'
import { memoryOfChanges } from '../../../resolver/changes/memory-of-change.ts'
import { changeBytesMax, type SignedChange, signedChange } from '../../../resolver/changes/signed-change.ts'

const head = v.object({
  version: v.literal(1),
  domain: v.string(),
  owner: v.string(),
  lines: v.optional(wholeNumber, 0),
  changes: v.array(signedChange),
})
const line = v.array(v.object({ ...signedChange.entries, forgotten: v.optional(v.array(v.string())) }))

const closing = ']}'
/** Margin beyond twice its live size at which a file is compacted. */
const slackBytes = 64 * 1024
const chunkBytes = 128 * 1024

const sealOf = (end: number, sum: number): string =>
  `{"version":1,"seal":"${checksumText(end)}${checksumText(sum)}",`
const sealBytes = sealOf(0, 0).length

/** Returns false without a seal, as in an archived backup of release 0.4.0 or earlier. Fault state/broken. */
function checkSeal(bytes: Buffer): boolean {
  const seal = bytes.toString('latin1', 0, sealBytes)
  if (seal.startsWith('{"version":1,"domain":')) return false
  const end = Number.parseInt(seal.slice(-18, -10), 16)
  if (bytes.length < sealBytes || end > bytes.length) throw new Fault('state/broken', 'the file is truncated')
  if (seal !== sealOf(end, crc32(bytes.subarray(sealBytes, end))))
    throw new Fault('state/broken', 'the checksum of the file is wrong')
  return true
}

/** Returns whether the file has a seal. Faults: state/broken, config/unreadable. */
export const checkLogFile = (path: string): Promise<boolean> =>
  readWholeFile(path, fileLimits.large).then(checkSeal)

/** Returns the domain that the start of a damaged file names, if that part is readable. */
export async function domainOfLogFile(path: string): Promise<string | undefined> {
  const bytes = await readWholeFile(path, fileLimits.large).catch(withoutFault)
  return /"domain":"([\w./-]+)"/.exec(bytes?.toString('latin1', 0, 512) ?? '')?.[1]
}

/** Returns the smallest files first. Fault config/unreadable. */
export async function logFilesIn(folder: string): Promise<string[]> {
  const names = await readdir(folder).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT') return []
    throw unreadable(folder, cause)
  })
  const files = names.filter(name => name.endsWith('.json')).map(name => join(folder, name))
  const sizes = new Map<string, number>()
  for (const file of files) sizes.set(file, (await stat(file).catch(() => undefined))?.size ?? 0)
  return files.sort((a, b) => sizes.get(a)! - sizes.get(b)!)
}

/** Calls must not overlap. */
export class LogFile {
  readonly #path: string
  /** Offset of the closing brackets; undefined unless a line can be appended. */
  #end: number | undefined
  /** CRC-32 of the bytes from the seal to `#end`. */
  #sum = 0

  constructor(path: string) {
    this.#path = path
  }

  /** Signatures were verified before the file was written. Faults: config/unreadable, state/broken, bytes/*. */
  async read(network: string): Promise<ChangeLog> {
    return (await this.readWithin(network, Number.POSITIVE_INFINITY))!
  }

  /** Works like `read`, but returns undefined for a log that would take more than `memoryBytes`. */
  async readWithin(network: string, memoryBytes: number): Promise<ChangeLog | undefined> {
    return runInSlices(this.#parse(await readWholeFile(this.#path, fileLimits.large), network, memoryBytes))
  }

  /** Writes `log` again if the file is damaged or has no seal. Returns whether it was damaged. Faults as `write`. */
  async repair(log: ChangeLog): Promise<boolean> {
    const isSealed = await checkLogFile(this.#path).catch(withoutFault)
    if (isSealed) return false
    this.#end = undefined
    this.#end = await this.#rewrite(log)
    return isSealed === undefined
  }

  /** The file must have the log `before`. Resolves when `after` is on disk. Faults: store/full, state/unwritten. */
  async write(before: ChangeLog, after: ChangeLog): Promise<void> {
    const end = this.#end
    this.#end = undefined
    const { added, forgotten } = after.since(before)
    const bytes = added.reduce((sum, { signed }) => sum + signed.body.length, 0)
    // A change needs about 160 bytes for its signature and the names of its fields.
    const isWorn = end === undefined || end > 2 * (after.bytes + 160 * after.changes.length) + slackBytes
    const isLine = !isWorn && added.length > 0 && bytes <= changeBytesMax
    this.#end = (isLine && (await this.#append(end, added, forgotten))) || (await this.#rewrite(after))
  }

  /** Returns the new end, or undefined after an error of the file system. */
  async #append(
    end: number,
    added: readonly Change[],
    forgotten: readonly Change[],
  ): Promise<number | undefined> {
    const ids = forgotten.length > 0 && { forgotten: forgotten.map(({ id }) => id) }
    const items = added.map(({ signed }, i) => ({ ...signed, ...(i === 0 && ids) }))
    const list = await runInSlices(writeJsonInSteps(items))
    const bytes = Buffer.concat([Buffer.from(','), list.subarray(1, -1), Buffer.from(`\n${closing}`)])
    try {
      await using file = await open(this.#path, 'r+')
      if ((await file.stat()).size !== end + closing.length) return undefined
      const { bytesWritten } = await file.write(bytes, 0, bytes.length, end)
      await file.datasync()
      if (bytesWritten !== bytes.length) return undefined
      const next = end + bytes.length - closing.length
      this.#sum = crc32(bytes.subarray(0, -closing.length), this.#sum)
      await file.write(sealOf(next, this.#sum), 0)
      return next
    } catch (error) {
      if (isSystemError(error)) return undefined
      throw error
    }
  }

  async #rewrite({ id: { domain, owner }, changes }: ChangeLog): Promise<number> {
    function* chunks(): Generator<Uint8Array, void> {
      const empty = JSON.stringify({ domain, owner, lines: changes.length, changes: [] })
      let text = `${empty.slice(1, -closing.length)}\n`
      for (const [i, { signed }] of changes.entries()) {
        if (i > 0) text += ','
        for (const piece of jsonPieces(signed)) {
          text += piece
          if (text.length < chunkBytes) continue
          yield Buffer.from(text)
          text = ''
        }
        text += '\n'
      }
      yield Buffer.from(text)
    }
    const parts: Uint8Array[] = []
    let size = sealBytes
    let sum = 0
    for (const part of chunks()) {
      parts.push(part)
      size += part.length
      sum = crc32(part, sum)
      await inSlice()
    }
    await writeWhole(this.#path, [Buffer.from(sealOf(size, sum)), ...parts, Buffer.from(closing)])
    this.#sum = sum
    return size
  }

  *#parse(bytes: Buffer, network: string, memoryBytes: number): Work<ChangeLog | undefined> {
    const isSealed = checkSeal(bytes)
    let at = bytes.indexOf('\n') + 1
    // In a backup of release 0.3.0, the file is a single line.
    const first = at === 0 ? bytes.toString() : bytes.toString('utf8', 0, at) + closing
    const { domain, owner, lines, changes } = parseJson(head, first, 'state/broken', this.#path)
    const kept = new Map<string, SignedChange>(changes.map(signed => [idOfSigned(signed), signed]))
    let count = 0
    for (let end = bytes.indexOf('\n', at); end >= 0; end = bytes.indexOf('\n', at)) {
      const isLast = bytes.indexOf('\n', end + 1) < 0
      const items = this.#itemsOf(bytes.toString('utf8', at + Math.min(count, 1), end), isLast)
      if (items === undefined) break
      for (const { forgotten = [], ...signed } of items) {
        for (const id of forgotten) kept.delete(id)
        kept.set(idOfSigned(signed), signed)
        yield
      }
      at = end + 1
      count++
    }
    if (count < lines) throw new Fault('state/broken', `${this.#path} has ${count} of its ${lines} lines`)
    if (memoryOfChanges(kept.values()) > memoryBytes) return undefined
    const read: Change[] = []
    for (const signed of kept.values()) read.push(yield* readChangeInSteps(signed))
    const log = yield* new ChangeLog({ network, domain, owner }).withVerified(read)
    this.#sum = crc32(bytes.subarray(sealBytes, at))
    if (isSealed && count > 0 && bytes.toString('latin1', at) === closing) this.#end = at
    return log
  }

  #itemsOf(text: string, mayBeTorn: boolean): Infer<typeof line> | undefined {
    try {
      return parseJson(line, `[${text}]`, 'state/broken', this.#path)
    } catch (error) {
      if (mayBeTorn && isFault(error)) return undefined
      throw error
    }
  }
}
