// The registry's two files: the complete one that an edge serves from after a start, and, during the first read of a
// long history, the unfinished one, from which the next start continues.

import { rm } from 'node:fs/promises'
import type { Draft, Registry } from '../names/registry.ts'
import { type CheckpointFileOptions, createCheckpointFile } from './checkpoint-file.ts'

export interface SavedRegistry {
  /** Unfinished registry from an earlier run. */
  readonly draft: Draft | undefined
  /** Writes what changed: the registry, or `draft` while there is one. With `isDue`, only if it is time to. */
  save(draft: Draft | undefined, isDue?: boolean): Promise<void>
}

/** Restores `registry` from its file. Faults are reported to `onFault`: everything can be read from the chain again. */
export async function openSavedRegistry(
  options: CheckpointFileOptions,
  registry: Registry,
): Promise<SavedRegistry> {
  const { file } = options
  const complete = createCheckpointFile(options, registry)
  await complete.read()
  const draftFile = file && `${file}.part`
  let current: Draft | undefined = registry.draft()
  const unfinished = createCheckpointFile(
    { ...options, file: draftFile },
    {
      head: () => current?.head(),
      checkpoint: () => current!.checkpoint(),
      restore: bytes => current!.restore(bytes),
    },
  )
  await unfinished.read()
  let hasDraftFile = current.head() !== undefined
  return {
    draft: hasDraftFile ? current : undefined,
    async save(draft, isDue = false) {
      current = draft
      if (draft !== undefined) {
        hasDraftFile = true
        return isDue ? unfinished.writeIfDue() : unfinished.write()
      }
      await (isDue ? complete.writeIfDue() : complete.write())
      if (!hasDraftFile || draftFile === undefined) return
      // The complete file comes first: a crash in between costs nothing.
      await complete.write()
      await rm(draftFile, { force: true }).catch(() => {})
      hasDraftFile = false
    },
  }
}
