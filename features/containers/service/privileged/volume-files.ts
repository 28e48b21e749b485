// The files in the folder of an application's volumes, and the tools for the subvolumes on its disk.

import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { lstat } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import * as v from 'valibot'
import { Fault, isFault } from '../../../../base/fault.ts'
import { readJson, writeWhole } from '../../../../base/io/file.ts'
import { type Infer, parse, wholeNumber } from '../../../../base/schema.ts'
import { copy } from '../../../../services/volume-copy.ts'
import { endOf, lastWords, runTool } from '../io/run-tool.ts'
import type { diskState } from './volume-operations.ts'

export type DiskState = Infer<typeof diskState>

const stored = v.object({
  version: v.literal(2),
  copies: v.array(copy),
  /** Absent if the newest copy was fetched. Its value does not matter. */
  generation: v.optional(wholeNumber),
})

export const copiesFile = 'copies.json'
export const diskFile = 'disk.img'
/** Old copies and drafts share the disk with the volumes, and btrfs needs some room of its own. */
export const diskBytesOf = (bytesMax: number): number => 3 * bytesMax + 256 * 1024 ** 2

/** Fault state/broken. */
export async function readDiskState(folder: string): Promise<DiskState> {
  const found = (await readJson(join(folder, copiesFile))) ?? { version: 2, copies: [] }
  const { copies, generation } = parse(stored, found, 'state/broken', copiesFile)
  return { copies, isOwn: generation !== undefined }
}

export function writeDiskState(folder: string, { copies, isOwn }: DiskState): Promise<void> {
  const text = JSON.stringify({ version: 2, copies, generation: isOwn ? 0 : undefined })
  return writeWhole(join(folder, copiesFile), text)
}

/** A link that another machine put in place of a folder would lead to the files of this machine. Fault app/failed. */
export async function checked(folder: string): Promise<string> {
  if (await isFolder(folder)) return folder
  throw damaged()
}

export function damaged(): Fault {
  return new Fault('app/failed', 'the copy of the volumes is damaged: a folder is missing')
}

function isFolder(path: string): Promise<boolean> {
  return lstat(path).then(
    found => found.isDirectory(),
    () => false,
  )
}

/** Deletes subvolumes at once, and anything else file by file. */
export async function discard(...paths: readonly string[]): Promise<void> {
  if (paths.length === 0) return
  const folders: string[] = []
  for (const path of paths) if (await isFolder(path)) folders.push(path)
  try {
    if (folders.length > 0) await btrfs('subvolume', 'delete', ...folders)
    if (folders.length === paths.length) return
  } catch {
    // A subvolume that contains another one cannot be deleted at once.
  }
  await runTool('rm', '-rf', ...paths)
}

/** Passes the output of `btrfs send` to `read`. It ends with an error unless it is complete. */
export async function sendSubvolume(
  args: readonly string[],
  read: (parts: AsyncIterable<Uint8Array>) => Promise<void>,
): Promise<void> {
  const child = spawn('btrfs', ['--quiet', 'send', ...args], { stdio: ['ignore', 'pipe', 'pipe'] })
  const ended = endOf(child, btrfsFailure)
  ended.catch(() => {})
  // Without a listener, Node.js drops the unread output of a program that has ended.
  const output = child.stdout.on('readable', () => {})
  try {
    await read(
      (async function* () {
        yield* output
        await ended
      })(),
    )
  } finally {
    child.kill()
    output.destroy()
    await ended.catch(() => {})
  }
}

/** The paths in the stream are untrusted, so the program sees only `folder`. */
export async function receiveSubvolume(folder: string, parts: AsyncIterable<Uint8Array>): Promise<void> {
  const child = spawn('btrfs', ['--quiet', 'receive', '--chroot', folder], {
    stdio: ['pipe', 'ignore', 'pipe'],
  })
  const [sent, received] = await Promise.allSettled([
    pipeline(parts, child.stdin),
    endOf(child, btrfsFailure),
  ])
  if (sent.status === 'rejected' && isFault(sent.reason)) throw sent.reason
  if (received.status === 'rejected') throw received.reason
  if (sent.status === 'rejected')
    throw new Fault('app/failed', 'the copy was interrupted', { cause: sent.reason })
}

export function btrfs(...args: readonly string[]): Promise<string> {
  return runTool('btrfs', '--quiet', ...args)
}

function btrfsFailure(text: string): string {
  return `btrfs: ${lastWords(text)}`
}

export function newId(): string {
  return randomBytes(8).toString('hex')
}
