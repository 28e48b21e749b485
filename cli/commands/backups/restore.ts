// `inxt edge restore`: unpacks the archive of `inxt edge backup` on a machine without an edge.
//
// Nothing is overwritten, and the archive does not choose where files go: they are written to the data folder, the
// settings file and the drop-in folder of the service only. Paths in the settings are changed to fit.

import { existsSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { isAbsolute, join, relative, resolve } from 'node:path'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import {
  fileLimits,
  isSystemError,
  makeFolder,
  readTextFile,
  syncFolder,
  unlessMissing,
  unwritten,
  writeWhole,
} from '../../../base/io/file.ts'
import { flushTree } from '../../../base/io/flush-files.ts'
import { lockOwner } from '../../../base/io/folder-lock.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { readNetwork } from '../../../client/network/network-profile.ts'
import { service } from '../../../client/server/usual-paths.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { withSettings } from '../../../config/edit-settings.ts'
import { readSettings } from '../../../config/io/read-settings.ts'
import { publicEdgeAddress } from '../../../config/public-ports.ts'
import { readRole } from '../../../registry-contract/built-in/io/role-file.ts'
import { isStream, type Manifest, readArchive } from '../../../services/backups/io/archive.ts'
import { recordDestination } from '../../../services/backups/io/destinations.ts'
import { refusedCopy } from '../../../services/backups/io/restored-copy.ts'
import { readSchedule, resultOf, writeSchedule } from '../../../services/backups/io/schedule.ts'
import { openScratchFolder } from '../../../services/backups/io/scratch-folder.ts'
import { restoreVolumes } from '../../../services/backups/io/volume-parts.ts'
import { pathSettings } from '../../../services/backups/io/write-backup.ts'
import { confirmationHint, readOriginal, writeRestoreMark } from '../../../services/chain/restore-mark.ts'
import { ownerFile, serviceFolder } from '../../../services/hosting/privileged/places.ts'
import { requireVolumeTools } from '../../../services/hosting/privileged/volume-backup.ts'
import type { AccessList } from '../../../services/partners/backups/access-list.ts'
import { recoveryKeyOf, seedIn } from '../../../services/partners/backups/recovery-key.ts'
import { labelOfTenure } from '../../../services/tenures.ts'
import { promptSecret } from '../../passphrase-prompt.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { deriveSettings, memberIn, type ServerState } from '../edge/derive-settings.ts'
import {
  installHostingPackages,
  installHostingService,
  settleRestored,
  usesPodman,
} from '../edge/hosting-service.ts'
import { installSandbox } from '../edge/install-engine.ts'
import { disableUnits } from '../edge/remove-service.ts'
import { rememberNetwork, writeServerFiles } from '../edge/server-files.ts'
import { readSettingsFile, usualConfig, writeSettings } from '../edge/settings-file.ts'
import { prepareService, type ServicePaths, startService } from '../edge/systemd-service.ts'
import { installBackupTimer, publicCommand, scheduleCommand } from './backup-timer.ts'
import { type ClosedSite, closePrivateSites, wasDropped } from './close-private-sites.ts'
import { downloadBackup } from './download-backup.ts'
import { requireOriginalGone } from './find-original.ts'
import { finishRecovery, printRecovery } from './finish-recovery.ts'
import { newerAtPartners } from './newer-at-partners.ts'
import { updateDenyLists } from './restore-deny-rules.ts'
import { confirmMissingEngine, findMissingEngine, installedFormat } from './restored-stores.ts'
import { savedPartners } from './saved-partners.ts'

interface RestoreOptions {
  data: string
  config?: string
  address?: string
  listen?: string
  ipv6?: string
  originalIsGone?: boolean
  yes?: boolean
  weakenProtection?: boolean
  keys?: readonly string[] | undefined
  accessLists?: readonly AccessList[]
}

interface CommandOptions extends RestoreOptions {
  partner?: string
  /** File with the recovery key. */
  key?: string
  skip?: number
  start: boolean
  json: boolean
}

interface Restored {
  readonly data: string
  readonly config: string
  readonly createdAt: string
  /** Settings that differ from those in the backup. */
  readonly changes: Readonly<Record<string, string>>
  /** Applications whose volumes were restored. */
  readonly volumes: readonly string[]
  /** Addresses of the other edges that the private network had. */
  readonly otherEdges: readonly string[]
  /** Names what the backup did not contain. */
  readonly without: readonly string[]
  /** systemd drop-ins carried over from the old server. */
  readonly dropIns: readonly string[]
  /** Entries of `without` that the server should have had. */
  readonly lost: readonly string[]
  /** Command that reinstalls the old server's backup schedule, if that is off. */
  readonly scheduleCommand: string | undefined
  /** Names the stores that this machine cannot serve, and the package that they need. */
  readonly missingEngine: string | undefined
  readonly closed?: readonly ClosedSite[] | undefined
}

export async function edgeRestore(file: string | undefined, options: CommandOptions): Promise<void> {
  const { partner, key, skip } = options
  if (partner !== undefined && file === undefined) return restoreFromPartner(partner, options)
  if ((partner ?? skip) !== undefined)
    throw new Fault('input/invalid', '--partner and --skip choose a backup at a partner, and take no file.')
  if (file === undefined) return confirmCopy(options)
  const keys = key === undefined ? undefined : [recoveryKeyOf(await readSeed(key))]
  await startAndReport(await restoreBackup(file, { ...options, keys }), options)
}

async function readSeed(file: string | undefined): Promise<string> {
  // An error about the file would quote the key.
  if (file === undefined ? !process.stdin.isTTY : /AGE-SECRET-KEY-1/i.test(file))
    throw new Fault('input/invalid', '--key must name a file that contains the recovery key.')
  return seedIn(
    await (file === undefined ? promptSecret('Recovery key: ') : readTextFile(file, fileLimits.secret)),
  )
}

/** With the restored edge running, it repeats only the last step. */
async function restoreFromPartner(partner: string, options: CommandOptions): Promise<void> {
  const { skip = 0 } = options
  const data = resolve(options.data)
  const config = resolve(options.config ?? usualConfig(data))
  const seed = await readSeed(options.key)
  const findId = async () => (await savedPartners(data)).active.find(one => one.seed === seed)?.id
  const id = skip === 0 && (await lockOwner(data)) !== undefined ? await findId() : undefined
  if (id !== undefined) {
    const recovery = await finishRecovery({ data, config }, id)
    if (options.json) return printJson({ data, isStarted: true, recovery })
    createTerminal().line(`\n  The edge in ${data} runs already, so no backup was unpacked.`)
    return recovery && printRecovery(recovery)
  }
  await requireNoEdge(data, config)
  using scratch = await openScratchFolder()
  const { file, accessLists } = await downloadBackup({ partner, seed, skip }, scratch)
  const restored = await restoreBackup(file, { ...options, keys: [recoveryKeyOf(seed)], accessLists })
  await fs.rm(file)
  await recordDestination(data, undefined, restored.without.length === 0, Date.parse(restored.createdAt))
  let lifted: readonly string[] | undefined
  try {
    // Whoever asks for an older backup may not want the newer copies.
    lifted = await startAndReport(restored, options, skip === 0 ? await findId() : undefined)
  } finally {
    // Only the service's network becomes the default of root.
    const dataOption = isServiceFolder(data) ? '' : ` --data ${data}`
    for (const { site, reason, rule, dropped } of restored.closed ?? []) {
      if (!lifted?.includes(rule))
        printWarning(
          `${site} is blocked, because ${reason}. Repeat the lost change` +
            `${reason.includes(wasDropped) ? ', publish with --drop-earlier' : ''}, and then run: ` +
            `sudo inxt rule remove ${site} ${rule}${dataOption}`,
        )
      for (const summary of dropped)
        printWarning(`this rule of ${site} was not restored: ${printableText(summary)}`)
    }
  }
}

/** With the id of a `partnership`, it takes the copies that are newer there, and returns the ids of lifted blocks. */
async function startAndReport(
  restored: Restored,
  options: CommandOptions,
  partnership?: string,
): Promise<readonly string[] | undefined> {
  const { data, config, createdAt, changes } = restored
  const isService = isServiceFolder(data)
  if (isService) {
    await prepareService(restored)
    const { settings } = await readSettingsFile(config)
    await installSandbox(settings)
    if (usesPodman(settings)) {
      await installHostingPackages().catch(({ message }: Fault) => printWarning(message))
      await installHostingService(restored, false)
    }
    await settleRestored(restored)
    const network = await readNetwork(data).catch(withoutFault)
    if (network?.addresses?.builtIn !== undefined)
      await rememberNetwork({ ...network, addresses: network.addresses })
  }
  const isStarted = isService && options.start && (await startRestored(restored))
  // The timer of a test restore would delete archives of the real server.
  const schedule = isStarted ? await resumeSchedule(restored) : undefined
  const command = schedule === undefined ? restored.scheduleCommand : undefined
  // With other servers, changes may have to wait for a takeover.
  const canChange = isStarted && restored.otherEdges.length === 0
  const recovery = partnership && canChange ? await finishRecovery(restored, partnership) : undefined
  const partnerNotes =
    partnership && !canChange
      ? [
          'Repeat the restore when the edge runs and accepts changes. It takes what is newer at the partner.',
          ...(restored.closed?.length
            ? ['Do that soon, and before you remove a block: it may unblock some sites.']
            : []),
        ]
      : await newerAtPartners(restored, isStarted)
  if (options.json) {
    printJson({ ...restored, scheduleCommand: command, schedule, isStarted, partnerNotes, recovery })
    return recovery?.lifted
  }
  const { line, paint } = createTerminal()
  line(
    `\n  The backup of ${printableText(createdAt.slice(0, 16)).replace('T', ' ')} UTC is restored in ${data}.`,
  )
  for (const [name, value] of Object.entries(changes))
    line(`  ${name} is now ${printableText(value) || 'empty'}`)
  if (restored.closed !== undefined) {
    line('  Databases, stored values, buckets, volumes, service registrations, other partnerships and the')
    line('  zones that the partner does not mirror are as of the backup, so repeat later deletions there.')
  }
  if (restored.volumes.length > 0) line(`  The volumes of ${restored.volumes.join(', ')} are back.`)
  for (const path of restored.dropIns) line(`  ${printableText(path)} is back.`)
  for (const part of restored.without) line(`  The backup did not contain ${printableText(part)}.`)
  if (restored.missingEngine !== undefined)
    line('  Some key-value stores wait for their engine: see the warning above.')
  if (schedule !== undefined) line(`  The ${schedule.period} backups to ${schedule.folder} continue.`)
  if (command !== undefined)
    line(
      `  Scheduled backups are off. When their destination is available, run: ${paint('cyan', printableText(command))}`,
    )
  if (
    existsSync(join(data, 'chain', 'role.json')) &&
    'edge.address' in changes &&
    (await readOriginal(data))
  ) {
    line('  Applications, scheduled functions, certificate orders, heartbeats and notifications wait until')
    line('  other edges or the parent zone name its new address.')
    line(`  ${confirmationHint(data)}`)
  }
  if (recovery !== undefined) printRecovery(recovery)
  const start = paint('cyan', `inxt edge --data ${data} --config ${config}`)
  line(isStarted ? '\n  The edge runs as the service inxt-edge.' : `\n  Start the edge: ${start}`)
  const isUsual = isService && config === service.config
  const doctor = isUsual ? 'sudo inxt doctor' : `inxt doctor --data ${data} --config ${config}`
  line(`  Check it, and the records of the parent zone: ${paint('cyan', doctor)}`)
  for (const text of recovery ? [] : partnerNotes) line(`  ${printableText(text)}`)
  line()
  for (const text of otherEdgesLines(restored, isUsual)) line(text && `  ${printableText(text)}`)
  return recovery?.lifted
}

/** The edge may learn from others that its original runs. systemd would then keep starting it. */
async function startRestored(paths: ServicePaths): Promise<boolean> {
  try {
    return await startService(paths, true)
  } catch (error) {
    const original = await readOriginal(paths.data)
    if (!original?.wasRunning) throw error
    await disableUnits()
    throw refusedCopy(paths.data, original)
  }
}

/** Lets a folder that was restored earlier act for its original. */
async function confirmCopy(options: RestoreOptions & { json: boolean }): Promise<void> {
  if (!options.originalIsGone)
    throw new Fault('input/invalid', 'The backup file is missing.', {
      hint: 'For example: `sudo inxt edge restore inxt-backup.tar.gz`.',
    })
  const data = resolve(options.data)
  await identityIn(data)
  const original = await readOriginal(data)
  const isRunning = (await lockOwner(data)) !== undefined
  if (original !== undefined) {
    const { config = usualConfig(data) } = options
    const { settings } = await readSettingsFile(config)
    await requireOriginalGone(data, original, isRunning ? settings['edge.address'] : undefined)
    await confirmMissingEngine(await findMissingEngine(data, settings))
    await writeRestoreMark(data, undefined)
  }
  if (options.json) return printJson({ data, isStarted: isRunning })
  const next = isRunning ? '' : ' Start it, in a private network with `sudo inxt edge join`.'
  createTerminal().line(`\n  The edge in ${data} replaces its original.${next}\n`)
}

/** `isUsual` says whether the edge is the service, whose files the commands find without options. */
export function otherEdgesLines({ data, config, otherEdges }: Restored, isUsual: boolean): string[] {
  if (otherEdges.length === 0) return []
  const command = (words: string): string =>
    isUsual ? `  sudo inxt network ${words}` : `  inxt network ${words} --data ${data} --config ${config}`
  return [
    `The network had other servers: ${otherEdges.join(', ')}.`,
    'While they are down, changes, stores and applications wait for them.',
    'Only if all of them are permanently lost, run these commands while this edge runs:',
    command(`take-over --without ${otherEdges.join(',')}`),
    ...otherEdges.map(address => command(`remove ${address}`)),
    ...(otherEdges.length > 1
      ? ['Expect each `remove` to fail as "not confirmed" until the last one, which completes them all.']
      : []),
    'Then deploy each application with volumes again: inxt app deploy FILE NAME --drop-silent-machines',
    'Data stored only on those servers is then lost. See "Disaster recovery" in the manual.',
    '',
  ]
}

export async function restoreBackup(file: string, options: RestoreOptions): Promise<Restored> {
  const data = resolve(options.data)
  const config = resolve(options.config ?? usualConfig(data))
  await requireNoEdge(data, config)
  if (!(await isStream(file))) await readArchive({ path: file, keys: options.keys })
  const stage = join(data, stageName)
  try {
    await fs.rm(stage, { recursive: true, force: true })
    await makeFolder(data)
    await fs.chmod(data, 0o700)
    await fs.mkdir(stage)
    return await unpack(file, stage, { ...options, data, config })
  } catch (error) {
    throw isSystemError(error) ? unwritten(data, error) : error
  } finally {
    await fs.rm(stage, { recursive: true, force: true }).catch(() => {})
  }
}

const stageName = '.restore'

function isServiceFolder(data: string): boolean {
  return data === service.data && existsSync('/run/systemd/system') && process.getuid?.() === 0
}

async function requireNoEdge(data: string, config: string): Promise<void> {
  const present = (await fs.readdir(data).catch(() => [])).filter(
    name => name !== stageName && name !== 'lost+found',
  )
  const taken = [config, ...(isServiceFolder(data) ? [ownerFile] : [])].find(existsSync)
  if (present.length === 0 && taken === undefined) return
  throw new Fault(
    'input/invalid',
    present.length > 0
      ? `${data} is not empty.`
      : `${taken === config ? config : serviceFolder} exists already.`,
    {
      meaning: 'A restore overwrites nothing, because the files may be the keys of another edge.',
      hint: 'Move it away, or choose other paths with --data and --config.',
    },
  )
}

async function unpack(
  file: string,
  stage: string,
  options: RestoreOptions & { config: string },
): Promise<Restored> {
  const { data, config, accessLists } = options
  const manifest = await readArchive({ path: file, keys: options.keys }, stage)
  await identityIn(join(stage, 'data'))
  const { settings } = await readSettings({ config: join(stage, 'edge.json'), set: [] })
  const original = { ...publicEdgeAddress(settings), wasRunning: false }
  await requireOriginalGone(join(stage, 'data'), original)
  const missingEngine = await findMissingEngine(join(stage, 'data'), settings, async () => {
    if (isServiceFolder(data)) await installSandbox(settings)
    return installedFormat()
  })
  await confirmMissingEngine(missingEngine)
  if (manifest.volumes.length > 0) {
    if (isServiceFolder(data)) await installHostingPackages()
    await requireVolumeTools()
  }
  const changes: Record<string, string> = await placeNamedFiles(settings, manifest, stage, data)
  const placed = withSettings(await readTextFile(join(stage, 'edge.json')), changes)
  const server = await deriveForMember(join(stage, 'data'), { data, config, text: placed }, options)
  const addresses = server?.derived.changes ?? givenAddresses(settings, options)
  Object.assign(changes, addresses)
  const text = server?.derived.text ?? withSettings(placed, addresses)
  await fs.rm(join(stage, 'data', 'edge.json'), { force: true })
  await writeRestoreMark(join(stage, 'data'), options.originalIsGone ? undefined : original)
  const volumes = manifest.volumes.map(({ tenure }) => labelOfTenure(tenure))
  let closed: ClosedSite[] | undefined
  if (accessLists !== undefined) {
    const unpacked = join(stage, 'data')
    const sources = changes['content.denyLists'] ?? settings['content.denyLists']
    const denyLists = await updateDenyLists(sources, data, unpacked)
    closed = await closePrivateSites(unpacked, accessLists, denyLists, options)
  }
  await restoreVolumes(stage, manifest, settings['hosting.volumeBytesMax'])
  const scheduleCommand = await suspendSchedule(join(stage, 'data'), { data, config })
  await flushTree(stage)
  await writeSettings(config, text)
  for (const name of await fs.readdir(join(stage, 'data'))) {
    if (join(data, name) !== config) await fs.rename(join(stage, 'data', name), join(data, name))
  }
  await syncFolder(data)
  if (server !== undefined) await writeServerFiles({ data, config }, server.derived, server.addresses)
  const dropIns = data === service.data && process.getuid?.() === 0 ? await placeDropIns(stage) : []
  const { createdAt, without, lost } = manifest
  const otherEdges = (await otherEdgesIn(data).catch(withoutFault)) ?? []
  return {
    data,
    config,
    createdAt,
    changes,
    volumes,
    otherEdges,
    without,
    lost,
    dropIns,
    scheduleCommand,
    missingEngine,
    closed,
  }
}

async function otherEdgesIn(data: string): Promise<string[]> {
  const { peers } = await readRole(join(data, 'chain', 'role.json'))
  const self = (await memberIn(data))?.peerKey
  return peers.flatMap(({ peerKey, address }) => (peerKey === self ? [] : address))
}

/** Installs the timer of the old server. Returns undefined if there was none, or its folder is not on this machine. */
export async function resumeSchedule(
  { data, config, createdAt, lost }: Restored,
  install = installBackupTimer,
) {
  const schedule = await readSchedule(data).catch(withoutFault)
  if (schedule === undefined) return undefined
  const { folder, period, keep, hasContent, isEncrypted } = schedule
  // The path is untrusted and goes into a systemd unit. Commands are never taken from the archive.
  if (!isAbsolute(folder) || /\p{Cc}/u.test(folder)) return undefined
  if (!(await fs.stat(folder).catch(() => undefined))?.isDirectory()) return undefined
  try {
    const last = resultOf(lost, Date.parse(createdAt) || 0, schedule)
    await install(
      { data, config, folder, period, keep, hasContent, ...(isEncrypted && { isEncrypted }) },
      last,
    )
    return { folder, period, keep }
  } catch (error) {
    if (!isFault(error)) throw error
    printWarning(`the backup timer cannot be installed: ${error.message}`)
    return undefined
  }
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

async function placeDropIns(stage: string): Promise<string[]> {
  const placed: string[] = []
  for (const name of (await fs.readdir(join(stage, 'service')).catch(unlessMissing)) ?? []) {
    const path = join(service.dropIns, name)
    if (!name.endsWith('.conf') || existsSync(path)) continue
    await writeWhole(path, await readTextFile(join(stage, 'service', name)), { file: 0o600 })
    placed.push(path)
  }
  return placed
}

/** Derives the settings as the set-up does. Returns undefined for an edge of an open network. */
async function deriveForMember(
  unpacked: string,
  state: Omit<ServerState, 'member'>,
  options: RestoreOptions,
) {
  const addresses = (await readNetwork(unpacked).catch(withoutFault))?.addresses
  if (addresses?.builtIn === undefined) return undefined
  const member = await memberIn(unpacked)
  const derived = await deriveSettings({ ...state, member }, options, { suffix: addresses.suffix, edges: [] })
  for (const warning of derived.warnings) printWarning(warning)
  return { derived, addresses }
}

function givenAddresses(
  settings: Settings,
  { address, listen, ipv6 }: RestoreOptions,
): Record<string, string> {
  const changes: Record<string, string> = {}
  const given = { 'edge.address': address, 'edge.listen': listen, 'edge.ipv6': ipv6 }
  for (const [name, value] of Object.entries(given)) if (value !== undefined) changes[name] = value
  // The old server's own addresses would keep the edge from listening.
  for (const name of ['edge.listen', 'edge.ipv6'] as const) {
    const isOld = address !== undefined && address !== settings['edge.address'] && !(name in changes)
    if (isOld && !/^(0\.0\.0\.0|::|,)*$/.test(settings[name])) changes[name] = ''
  }
  return changes
}

/** Moves the files from outside the data folder into it, and returns the settings that change. */
async function placeNamedFiles(
  settings: Settings,
  manifest: Manifest,
  stage: string,
  data: string,
): Promise<Record<string, string>> {
  const changes: Record<string, string> = {}
  for (const [name, value] of pathSettings(settings)) {
    const entries = value.split(',').map(async (entry, i) => {
      const copy = i === 0 ? name : `${name}.${i}`
      const from = join(stage, 'files', copy)
      const to = join(stage, 'data', 'restored', copy)
      if (existsSync(from)) {
        // Another program, such as certbot, may keep the original up to date on this machine too.
        if (await isSameFile(from, entry)) return entry
        await fs.mkdir(join(stage, 'data', 'restored'), { recursive: true })
        await fs.rm(to, { recursive: true, force: true })
        await fs.rename(from, to)
        return join(data, 'restored', copy)
      }
      const inside = relative(manifest.data, resolve(manifest.workingFolder, entry))
      const wasInside = entry.startsWith('/')
        ? !inside.startsWith('..')
        : existsSync(join(stage, 'data', inside))
      return wasInside ? join(data, inside) : entry
    })
    const placed = (await Promise.all(entries)).join()
    if (placed !== value) changes[name] = placed
  }
  return changes
}

function isSameFile(one: string, other: string): Promise<boolean> {
  return Promise.all([fs.readFile(one), fs.readFile(other)]).then(
    ([a, b]) => a.equals(b),
    () => false,
  )
}
