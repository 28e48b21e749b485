// Reads and writes the settings file of an edge.

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { access, chmod, chown, constants, realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { readOptionalText, writeWhole } from '../../../base/io/file.ts'
import { isInContainer } from '../../../base/io/in-container.ts'
import type { Log } from '../../../base/io/log.ts'
import { hasKey } from '../../../base/text/endpoint-url.ts'
import { keepLastKey, parseJsonText } from '../../../base/text/json-with-comments.ts'
import { service } from '../../../client/server/usual-paths.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { readSettings } from '../../../config/io/read-settings.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import type { ConvertedSettings } from '../../../migrations/settings-file.ts'
import { createTerminal, printWarning } from '../../terminal.ts'

export const hostingHint = 'Run `sudo inxt edge join --hosting` on this server.'

export interface SettingsFile {
  readonly exists: boolean
  readonly text: string
  readonly settings: Settings
}

/** The user of the container image cannot write to /etc. */
export function usualConfig(data: string): string {
  const isImage = isInContainer() && process.getuid?.() !== 0 && !existsSync(service.config)
  return data === service.data && !isImage ? service.config : join(data, 'edge.json')
}

/** A command may read a file several times. */
const warned = new Set<string>()

/** A missing file is read as one without settings. Faults: config/invalid, config/unreadable. */
export async function readSettingsFile(config: string): Promise<SettingsFile> {
  const text = await readOptionalText(config)
  const exists = text !== undefined
  const { settings, repeated, converted } = await readSettings({
    ...(exists && { config }),
    mayBeOld: true,
    set: [],
  })
  for (const { line, what } of warned.has(config) ? [] : repeated) printWarning(`${config}:${line}: ${what}`)
  warned.add(config)
  return { exists, text: converted?.text ?? text ?? '{\n  "version": 1\n}\n', settings }
}

/**
 * The file keeps its owner and its mode. With the key of a provider, only its owner and the service may read it. Fault
 * config/invalid names every error, and nothing is written then.
 */
export async function writeSettings(file: string, text: string): Promise<void> {
  const settings = settingsFrom([{ source: file, values: parseJsonText(text, keepLastKey) }])
  const before = await stat(file).catch(() => undefined)
  const mode = (before?.mode ?? 0o644) & 0o777
  const hasSecret =
    hasKey(`${settings['chain.rpc']},${settings['chain.beacon']}`) ||
    settings['certificates.externalAccount'] !== ''
  const isExposed = (mode & 0o004) !== 0 && hasSecret
  await writeWhole(file, text, { file: isExposed ? 0o600 : mode })
  if (before !== undefined && process.getuid?.() === 0) await chown(file, before.uid, before.gid)
  if (!isExposed) return
  const isShared = spawnSync('chgrp', [service.user, file]).status === 0
  if (isShared) await chmod(file, 0o640)
  const readers = isShared ? `its owner and the group ${service.user}` : 'its owner'
  createTerminal(process.stderr).line(
    `\n  ${file} contains the key of a provider, so only ${readers} can read it.`,
  )
}

/** The service may not write to /etc, nor a container to a mounted file. The edge starts anyway. */
export async function writeConverted(
  file: string,
  { text, changes }: ConvertedSettings,
  log: Log,
): Promise<void> {
  try {
    await access(file, constants.W_OK)
    await writeSettings(await realpath(file), text)
    log.info({ file, changes }, 'the settings file is converted')
  } catch {
    log.warn(
      { file, changes },
      'the settings file has former names, and cannot be written: change them there',
    )
  }
}
