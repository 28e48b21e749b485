// Reads how the edge is installed as a service, and replaces its units and its AppArmor profile.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { readOptionalText, readTextFile, writeWhole } from '../../../base/io/file.ts'
import {
  packagedUnitFile,
  releaseLink,
  type ServicePaths,
  unitFileOf,
  unitText,
} from '../edge/systemd-service.ts'
import { launcherIn, packageIn } from './assemble-release.ts'
import { propertyOf, runProgram, systemctl } from './run-program.ts'

export const edgeUnit = 'inxt-edge'
const profileFile = '/etc/apparmor.d/inxt-edge'

export interface InstalledService extends ServicePaths {
  /** Command line that starts the installed program. */
  readonly program: readonly string[]
}

/** Texts by path. */
export type SystemFiles = Record<string, string>

/** Returns undefined on a machine without the service or its settings. */
export async function findService(): Promise<InstalledService | undefined> {
  const unit = await readOptionalText(unitFileOf(edgeUnit))
  if (unit === undefined) return undefined
  await systemctl('daemon-reload')
  const paths = (await propertyOf(edgeUnit, 'DropInPaths')).split(' ').filter(Boolean)
  const found = parseService(unit, (await Promise.all(paths.map(path => readTextFile(path)))).join('\n'))
  return existsSync(found.config) ? found : undefined
}

/** Returns systemd's `ActiveState`. Fault edge/not-upgraded for a masked edge that runs, since it could not restart. */
export async function stateForUpgrade(): Promise<string> {
  const state = await propertyOf(edgeUnit, 'ActiveState')
  if ((await propertyOf(edgeUnit, 'LoadState')) !== 'masked') return state
  if (state === 'inactive' || state === 'failed') return 'inactive'
  throw new Fault('edge/not-upgraded', `the service ${edgeUnit} is masked, but still runs`, {
    hint: 'Stop it or unmask it, and upgrade again.',
  })
}

/** Fault edge/not-upgraded if the Debian package has the unit. Only its removal hands the unit over. */
export function refuseIfPackaged(version: string): void {
  if (unitFileOf(edgeUnit) !== packagedUnitFile) return
  throw new Fault('edge/not-upgraded', `going back to ${version} needs the Debian package to be removed`, {
    hint: `Unmask ${edgeUnit} if it is masked, run \`sudo apt remove inxt\`, and install the earlier release anew.`,
  })
}

/** Reverses `unitText`. Fault edge/not-upgraded for any other command, whose options an upgrade would drop. */
export function parseService(unit: string, dropIns: string): InstalledService {
  const line = (/^ExecStart=(.*)$/m.exec(unit)?.[1] ?? '').replaceAll(/([$%])\1/g, '$1')
  const args = [...line.matchAll(/"((?:\\.|[^"\\])*)"|\S+/g)].map(
    ([arg, inQuotes]) => inQuotes?.replaceAll(/\\(.)/g, '$1') ?? arg,
  )
  const [command, first, data = '', second, config = ''] = args.splice(-5)
  const isUsual = `${command} ${first} ${second}` === 'edge --data --config' && config.startsWith('/')
  if (isUsual && !/^\s*ExecStart\s*=/m.test(dropIns)) return { program: args, data, config }
  throw new Fault('edge/not-upgraded', `the service ${edgeUnit} is masked, or has an ExecStart of its own`, {
    hint: `See \`systemctl cat ${edgeUnit}\`. Use the shipped ExecStart, and move other options to the settings.`,
  })
}

export const shippedIn = (release: string, path: string): Promise<string> =>
  readTextFile(join(packageIn(release), 'deploy', path))

/** Returns the installed files that differ for the release, as they are and as they will be. */
export async function changedFiles(release: string, service: ServicePaths) {
  const launcher = launcherIn(releaseLink)
  const updates: Record<string, (text: string) => string | Promise<string>> = {
    [unitFileOf(edgeUnit)]: async () =>
      unitText(await shippedIn(release, 'systemd/inxt-edge.service'), [launcher], service),
    [unitFileOf('inxt-hosting')]: () => shippedIn(release, 'systemd/inxt-hosting.service'),
    [unitFileOf('inxt-backup')]: text => text.replace(/(?<=^ExecStart=).*?(?= edge backup )/m, launcher),
    [profileFile]: () => shippedIn(release, 'apparmor/inxt-edge'),
  }
  const before: SystemFiles = {}
  const after: SystemFiles = {}
  for (const [path, update] of Object.entries(updates)) {
    const text = await readOptionalText(path)
    if (!text) continue
    const updated = await update(text)
    if (updated === text) continue
    before[path] = text
    after[path] = updated
  }
  return { before, after }
}

export async function installFiles(files: SystemFiles): Promise<void> {
  for (const [path, text] of Object.entries(files)) await writeWhole(path, text, { file: 0o644 })
  await systemctl('daemon-reload')
  if (profileFile in files) await runProgram(['apparmor_parser', '--replace', profileFile])
}
