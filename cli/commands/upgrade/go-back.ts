// `inxt edge restore --before-upgrade`: puts back the data that an edge saved at the first start of its release.

import { existsSync } from 'node:fs'
import { lstat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { isSystemError, unlessMissing, unreadable, unwritten } from '../../../base/io/file.ts'
import { lockEdgeFolder } from '../../../base/io/folder-lock.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { confirmMissingEngine, findMissingEngine, installedFormat } from '../backups/restored-stores.ts'
import { readSettingsFile, usualConfig } from '../edge/settings-file.ts'
import { requireStopped } from './require-stopped.ts'
import { restoreSavedData } from './saved-data.ts'
import { readNote, upgradePaths } from './upgrade-note.ts'

export async function goBack(
  file: string | undefined,
  options: { data: string; config?: string; json: boolean },
): Promise<void> {
  if (file !== undefined)
    throw new Fault('input/invalid', `--before-upgrade conflicts with the file ${file}.`)
  const data = resolve(options.data)
  const paths = upgradePaths(data)
  // Outside its service, the user of the edge may not be allowed to start a sandbox.
  const format = await installedFormat()
  await becomeOwnerOf(paths.folder)
  if (!existsSync(paths.saved) && !existsSync(paths.restoring))
    throw new Fault('input/invalid', `${data} has no data from before an upgrade`, {
      meaning: 'Nothing was changed.',
      hint: 'Restore a backup instead.',
    })
  await using stack = new AsyncDisposableStack()
  requireStopped(data)
  stack.defer(await lockEdgeFolder(data))
  // The settings may be what the failed release has broken.
  const current = await readSettingsFile(options.config ?? usualConfig(data)).catch(withoutFault)
  const settings = current?.settings ?? settingsFrom([])
  await confirmMissingEngine(await findMissingEngine(paths.saved, settings, async () => format))
  const { release, createdAt } = (await readNote(data))?.saved ?? {}
  const newerData = await restoreSavedData(data).catch(error => {
    throw isSystemError(error) ? unwritten(error.path ?? data, error) : error
  })
  if (options.json) return printJson({ data, release, createdAt, newerData })
  const { line } = createTerminal()
  line()
  const time = createdAt === undefined ? '' : ` of ${createdAt.slice(0, 16).replace('T', ' ')} UTC`
  line(printableText(`  The data${time} is back. Start inxt ${release ?? 'in its earlier release'} on it.`))
  line(`  The newer data is in ${newerData}. Delete it when you no longer need it.\n`)
}

/** Root must not follow the links that the user of an edge can make, nor leave files of its own. */
async function becomeOwnerOf(folder: string): Promise<void> {
  const owner = await lstat(folder)
    .catch(unlessMissing)
    .catch(cause => Promise.reject(unreadable(folder, cause)))
  if (owner === undefined || owner.uid === 0 || process.getuid?.() !== 0) return
  process.setgroups?.([])
  process.setgid?.(owner.gid)
  process.setuid?.(owner.uid)
}
