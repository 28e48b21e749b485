// Writes the files of `inxt edge restore`, with the steps that depend on this machine: packages, addresses, settings.

import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { withoutFault } from '../../../base/fault.ts'
import { readTextFile, unlessMissing, writeWhole } from '../../../base/io/file.ts'
import { typedLine } from '../../../base/io/shell.ts'
import { keepLastKey, parseJsonText } from '../../../base/text/json-with-comments.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { readNetwork } from '../../../client/network/network-profile.ts'
import { service } from '../../../client/server/usual-paths.ts'
import { withSettings } from '../../../config/edit-settings.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { readRole } from '../../../registry-contract/built-in/io/role-file.ts'
import { isStream, readArchive } from '../../../services/backups/io/archive.ts'
import { readSchedule, writeSchedule } from '../../../services/backups/io/schedule.ts'
import { readOriginal, writeRestoreMark } from '../../../services/chain/restore-mark.ts'
import { ownerFile } from '../../../services/io/hosting-places.ts'
import { readEpochState } from '../../../services/partners/epochs/epoch-file.ts'
import { type GivenAddresses, givenAddresses } from '../../../services/recovery/io/fit-settings.ts'
import { Stage } from '../../../services/recovery/io/stage.ts'
import {
  type Unpacked,
  type UnpackRequest,
  unpackBackup,
} from '../../../services/recovery/io/unpack-backup.ts'
import { askYesOrNo } from '../../cost-confirmation.ts'
import { readPassphrase } from '../../passphrase-prompt.ts'
import { isAttended } from '../../standard-streams.ts'
import { printWarning } from '../../terminal.ts'
import { type DerivedSettings, deriveSettings, memberIn } from '../edge/derive-settings.ts'
import { installSandbox } from '../edge/install-engine.ts'
import { writeServerFiles } from '../edge/server-files.ts'
import { eachPart } from '../edge/server-parts.ts'
import { readSettingsFile, usualConfig, writeSettings } from '../edge/settings-file.ts'
import type { ServicePaths } from '../edge/systemd-service.ts'
import { publicCommand, scheduleCommand } from './backup-timer.ts'
import { requireOriginalGone, requireSuccessorGone } from './find-original.ts'
import { confirmMissingEngine, findMissingEngine, installedFormat } from './restored-stores.ts'
import { savedPartners } from './saved-partners.ts'

export interface RestoreOptions extends GivenAddresses {
  data: string
  config?: string
  partner?: string
  /** File with the recovery key. */
  key?: string
  skip?: number
  originalIsGone?: boolean
  start?: boolean
}

export interface Restored extends Unpacked, ServicePaths {
  /** Addresses of the other edges that the private network had. */
  readonly otherEdges: readonly string[]
  /** systemd drop-ins carried over from the old server. */
  readonly dropIns: readonly string[]
  /** Command that reinstalls the old server's backup schedule, if that is off. */
  readonly scheduleCommand: string | undefined
  /** Names the stores that this machine cannot serve, and the package that they need. */
  readonly missingEngine: string | undefined
}

interface Plan {
  readonly restored: Restored
  /** The new settings. */
  readonly text: string
  /** Set for a server of a private network. */
  readonly last: DerivedSettings['last'] | undefined
}

interface Archive extends Omit<UnpackRequest, 'data'> {
  /** Throws a Fault to call the restore off. */
  readonly confirm?: (unpacked: Unpacked) => Promise<void>
}

/** Keeps an archive available while `use` runs. */
export type Source = (use: (archive: Archive) => Promise<Plan>) => Promise<Plan>

export function pathsOf(options: RestoreOptions): ServicePaths {
  const data = resolve(options.data)
  return { data, config: resolve(options.config ?? usualConfig(data)) }
}

export function isServiceFolder(data: string): boolean {
  return data === service.data && existsSync('/run/systemd/system') && process.getuid?.() === 0
}

export function stageFor(file: string | undefined, options: RestoreOptions): Stage<Plan> {
  const { data, config } = pathsOf(options)
  const { partner, key, skip, address, listen, ipv6, originalIsGone, start = true } = options
  const own = { data: data === service.data ? '' : data, config: config === usualConfig(data) ? '' : config }
  const valued = Object.entries({ partner, key: key && resolve(key), skip, address, listen, ipv6, ...own })
  const words = [
    ...(file === undefined ? [] : [file === '-' ? file : resolve(file)]),
    ...valued.flatMap(([name, value]) => (value ? [`--${name}`, `${value}`] : [])),
    ...(originalIsGone ? ['--original-is-gone'] : []),
    ...(start ? [] : ['--no-start']),
  ]
  return new Stage(data, typedLine(['inxt', 'edge', 'restore', ...words]))
}

/** Continues an interrupted restore without `source`. The caller removes the stage when it has nothing left to do. */
export async function restoreFiles(stage: Stage<Plan>, options: RestoreOptions, source: Source) {
  const paths = pathsOf(options)
  const { data, config } = paths
  let plan = await stage.readPlan()
  if (plan === undefined) {
    await stage.requireNoEdge([config, ...(isServiceFolder(data) ? [ownerFile] : [])])
    plan = await source(async archive => {
      if (!(await isStream(archive.file))) await readArchive({ path: archive.file, keys: archive.keys })
      return stage.prepare(() => makePlan(stage.path, archive, options))
    })
  }
  const { restored, text, last } = plan
  await stage.place(async () => {
    await writeSettings(config, text)
    if (last !== undefined) {
      const { settings } = await readSettingsFile(config)
      await writeServerFiles(paths, { text, settings, last }, (await readNetwork(data)).addresses!)
    }
    for (const path of restored.dropIns)
      await writeWhole(path, await readTextFile(join(stage.path, 'service', basename(path))), { file: 0o600 })
  })
  return { ...restored, ...paths }
}

async function makePlan(stage: string, archive: Archive, options: RestoreOptions): Promise<Plan> {
  const paths = pathsOf(options)
  const { data } = paths
  let missingEngine: string | undefined
  let last: Plan['last']
  const request = { ...archive, data }
  const { text, restored } = await unpackBackup(stage, request, {
    async admit(unpacked, original, settings, { volumes }) {
      await identityIn(unpacked)
      await requireOriginalGone(unpacked, original)
      const address = (await requireSuccessorGone(unpacked, settings)) ?? original.address
      missingEngine = await findMissingEngine(unpacked, settings, async () => {
        if (isServiceFolder(data)) await installSandbox(settings)
        return installedFormat()
      })
      await confirmMissingEngine(missingEngine)
      if (volumes.length > 0) await eachPart(part => part.prepareVolumes?.(isServiceFolder(data)))
      return { ...original, address }
    },
    async readdress(unpacked, text, settings) {
      const addresses = (await readNetwork(unpacked).catch(withoutFault))?.addresses
      if (addresses?.builtIn === undefined) {
        const changes = givenAddresses(settings, options)
        return { text: withSettings(text, changes), changes }
      }
      const server = { ...paths, text, member: await memberIn(unpacked) }
      const derived = await deriveSettings(server, options, { suffix: addresses.suffix, edges: [] })
      for (const warning of derived.warnings) printWarning(warning)
      last = derived.last
      return { ...derived, privateNetwork: addresses }
    },
    partnersIn: savedPartners,
    passphraseOf: file => readPassphrase({}, file),
  })
  // After this point, a fault would come back with each repetition.
  settingsFrom([{ source: paths.config, values: parseJsonText(text, keepLastKey) }])
  const unpacked = join(stage, 'data')
  const doubts = [...(restored.doubts ?? []), ...(await doubtsOfSource(unpacked))]
  await archive.confirm?.({ ...restored, doubts })
  if (options.originalIsGone || (await confirmReplacement(unpacked)))
    await writeRestoreMark(unpacked, undefined)
  const ofMachine = {
    otherEdges: (await otherEdgesIn(unpacked).catch(withoutFault)) ?? [],
    dropIns: data === service.data && process.getuid?.() === 0 ? await newDropIns(stage) : [],
    scheduleCommand: await suspendSchedule(unpacked, paths),
    missingEngine,
  }
  return { text, last, restored: { ...paths, ...restored, doubts, ...ofMachine } }
}

/** The timer of a replaced server keeps running, so its archive may be the newest one. */
async function doubtsOfSource(data: string): Promise<string[]> {
  const address = (await readEpochState(data)).successor?.address
  if (address === undefined) return []
  return [
    `this backup is of a replaced server, and lacks all changes made at ${address}. Prefer one from there.`,
  ]
}

async function confirmReplacement(data: string): Promise<boolean> {
  const { address } = (await readOriginal(data))!
  const silent = `The server at ${printableText(address)} does not answer.`
  return isAttended() && askYesOrNo(`  ${silent} Replace it permanently? Answer n for a test restore.`)
}

async function otherEdgesIn(data: string): Promise<string[]> {
  const { peers } = await readRole(join(data, 'chain', 'role.json'))
  const self = (await memberIn(data))?.peerKey
  return peers.flatMap(({ peerKey, address }) => (peerKey === self ? [] : address))
}

/** Makes the edge report a problem until the timer is installed. */
async function suspendSchedule(folder: string, paths: ServicePaths): Promise<string | undefined> {
  const schedule = await readSchedule(folder).catch(withoutFault)
  if (schedule === undefined) return undefined
  const plan = { ...schedule, ...paths }
  await writeSchedule(folder, {
    ...schedule,
    command: publicCommand(plan),
    failure: 'this restored server has no timer yet',
  })
  return scheduleCommand(plan)
}

async function newDropIns(stage: string): Promise<string[]> {
  const names = (await readdir(join(stage, 'service')).catch(unlessMissing)) ?? []
  return names
    .map(name => join(service.dropIns, name))
    .filter(path => path.endsWith('.conf') && !existsSync(path))
}
