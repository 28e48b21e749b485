// The part of stores in the care of a server. cli/commands/edge/server-part.ts describes the functions.

import { settingsFrom } from '../../config/merge-settings.ts'
import { embeddedFormat } from '../../services/key-value/store-log.ts'

export async function installedFormat(): Promise<number> {
  const { workingEngine } = await import('./service/io/open-engines.ts')
  return workingEngine(settingsFrom([])).then(
    ({ format, cleanedUp }) => cleanedUp.then(() => format),
    () => embeddedFormat,
  )
}
