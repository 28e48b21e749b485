// The worker thread of block-writer.ts: writes the files of each message and reports their errors.

import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { parentPort } from 'node:worker_threads'
import { lowerThreadPriority } from '../../base/io/thread-priority.ts'
import type { BlockFile, WriteResults } from './block-writer.ts'

lowerThreadPriority(5)

function write({ draft, path, bytes }: BlockFile): WriteResults[number] {
  try {
    writeFileSync(draft, bytes)
    try {
      renameSync(draft, path)
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause
      mkdirSync(dirname(path), { recursive: true })
      renameSync(draft, path)
    }
    return undefined
  } catch (cause) {
    rmSync(draft, { force: true })
    const { message, code = '' } = cause as NodeJS.ErrnoException
    return { message, code }
  }
}

parentPort!.on('message', (files: readonly BlockFile[]) => {
  parentPort!.postMessage(files.map(write) satisfies WriteResults)
})
