// The worker thread of block-writer.ts: verifies and writes the files of each message, and reports the results.

import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { parentPort } from 'node:worker_threads'
import { lowerThreadPriority } from '../../base/io/thread-priority.ts'
import { verifiesText } from '../dag/cid.ts'
import type { BlockFile, WriteResult } from './block-writer.ts'

lowerThreadPriority(5)

function write({ draft, path, bytes, expected }: BlockFile): WriteResult {
  try {
    if (expected !== undefined && !verifiesText(expected, bytes)) return 'mismatch'
    writeFileSync(draft, bytes)
    try {
      renameSync(draft, path)
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause
      mkdirSync(dirname(path), { recursive: true })
      renameSync(draft, path)
    }
    return 'written'
  } catch (cause) {
    rmSync(draft, { force: true })
    const { message, code = '' } = cause as NodeJS.ErrnoException
    return { message, code }
  }
}

parentPort!.on('message', (files: readonly BlockFile[]) => {
  parentPort!.postMessage(files.map(write))
})
