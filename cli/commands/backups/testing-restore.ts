// A restore for tests, without a service and a report.

import { type RestoreOptions, restoreFiles, stageFor } from './restore-files.ts'

export async function restoreBackup(file: string, options: RestoreOptions & { keys?: readonly string[] }) {
  const stage = stageFor(file, options)
  const restored = await restoreFiles(stage, options, use => use({ file, keys: options.keys }))
  await stage.remove()
  return restored
}
