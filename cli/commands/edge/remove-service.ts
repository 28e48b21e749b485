// Removes from the system what the set-up and the schedule of backups have added.

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { readdir, rm, rmdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { readOptionalText } from '../../../base/io/file.ts'
import { systemFolder } from '../../../base/io/optional-packages.ts'
import { service } from '../../../client/server/usual-paths.ts'
import { printWarning } from '../../terminal.ts'
import { packagedUnitFile, quoted, run, unitFileOf } from './systemd-service.ts'

const unitFolder = '/etc/systemd/system'
const profileFolder = '/etc/apparmor.d'
/** The units of the resolver and of renewals are not the edge's. */
const ownName = /^inxt-(edge|backup|hosting)\b/
const cacheFolder = '/var/cache/inxt'

const ownNamesIn = async (folder: string): Promise<string[]> =>
  (await readdir(folder).catch(() => [])).filter(name => ownName.test(name)).sort()

/** A machine may also run an edge in another folder, without the service. */
export async function isServiceOf(data: string): Promise<boolean> {
  const unit = await readOptionalText(unitFileOf('inxt-edge'))
  return unit === undefined ? data === service.data : unit.includes(` --data ${quoted(data)} `)
}

/** Stops the edge and its timers for good, and returns their files. Faults: config/invalid, tool/missing. */
export async function disableUnits(): Promise<string[]> {
  const paths = (await ownNamesIn(unitFolder)).map(name => join(unitFolder, name))
  if (existsSync(packagedUnitFile)) paths.push(packagedUnitFile)
  const names = paths.map(path => basename(path))
  // A timer or a socket would start a stopped service again.
  for (const kind of ['timer', 'socket', 'service'])
    for (const unit of names.filter(name => name.endsWith(`.${kind}`) && !name.includes('@.')))
      run('systemctl', 'disable', '--now', unit)
  return paths
}

/** Returns the deleted paths. Faults as `disableUnits`. */
export async function removeUnits(): Promise<string[]> {
  const units = await disableUnits()
  for (const path of units) await rm(path, { recursive: true, force: true })
  if (units.length > 0) run('systemctl', 'daemon-reload')
  const profiles = (await ownNamesIn(profileFolder)).map(name => join(profileFolder, name))
  for (const path of profiles) {
    // Fails for a profile that is not loaded.
    spawnSync('apparmor_parser', ['--remove', path])
    await rm(path, { force: true })
  }
  return [...units, ...profiles]
}

/** Call it when the data and the settings are gone. Other files of the operator keep their folder. */
export async function removeUser(): Promise<void> {
  for (const folder of [cacheFolder, systemFolder]) await rm(folder, { recursive: true, force: true })
  await rmdir(dirname(service.config)).catch(() => {})
  if (spawnSync('id', [service.user]).status !== 0) return
  const { status, stderr } = spawnSync('userdel', [service.user], { encoding: 'utf8' })
  if (status !== 0) printWarning(`the user ${service.user} stays: ${stderr?.trim() ?? 'userdel is missing'}`)
  // Only some systems delete the group with its user.
  else spawnSync('groupdel', [service.user])
}
