// Flushes many files that were written without waiting for the disk. Nothing here runs on the main thread.
//
// A flush for each file costs a journal commit for each. So many files are flushed with one syncfs(2), which Node.js
// reaches only through the program `sync`. A server passes a shell, which starts it without a pause for visitors.

import { execFile } from 'node:child_process'
import { open, readdir } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { mapConcurrently } from '../concurrency/map-concurrently.ts'
import { syncFolder } from './file.ts'
import { thisPlatform } from './platform.ts'
import type { Shell } from './shell.ts'

/** syncfs(2) also waits for what other programs have written, so fewer files are flushed one by one. */
const singlyMax = 32
/** The other threads of the pool stay free for visitors. */
const threadsMax = 2

/** Flushes files in `top` or below, with the folders that lead to them from there. Deleted files are skipped. */
export async function flushFiles(top: string, paths: readonly string[], shell?: Shell): Promise<void> {
  if (paths.length > singlyMax && (await flushFileSystem(top, shell))) return
  await inThreads(paths, flushFile)
  const folders = new Set(paths.map(path => dirname(resolve(path))))
  for (const folder of folders) if (folder.length > resolve(top).length) folders.add(dirname(folder))
  await inThreads([...folders], syncFolder)
}

/** Flushes all files below `folder`. */
export async function flushTree(folder: string): Promise<void> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  await flushFiles(
    folder,
    entries.flatMap(entry => (entry.isFile() ? join(entry.parentPath, entry.name) : [])),
  )
}

/** Returns false if the program is missing or fails. Flushing each file then succeeds, or finds the cause. */
export async function flushFileSystem(folder: string, shell?: Shell): Promise<boolean> {
  if (!thisPlatform.flushesFileSystems) return false
  try {
    const args = ['-f', resolve(folder)]
    await (shell?.run('sync', ...args) ?? promisify(execFile)('sync', args))
    return true
  } catch {
    return false
  }
}

async function flushFile(path: string): Promise<void> {
  // Windows flushes only files that are open for writing.
  await using file = await open(path, thisPlatform.flushesFolders ? 'r' : 'r+')
  await file.datasync()
}

function unlessDeleted(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ENOENT') throw error
}

async function inThreads(paths: readonly string[], flush: (path: string) => Promise<void>): Promise<void> {
  await mapConcurrently(paths.toReversed(), threadsMax, path => flush(path).catch(unlessDeleted))
}
