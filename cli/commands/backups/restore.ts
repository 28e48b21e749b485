// `inxt edge restore`: brings an edge back from an archive or from a partner, on a machine without an edge.

import { stat } from 'node:fs/promises'
import { isAbsolute, resolve } from 'node:path'
import { inTurn } from '../../../base/concurrency/in-turn.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { fileLimits, readTextFile } from '../../../base/io/file.ts'
import { lockOwner } from '../../../base/io/folder-lock.ts'
import { retry } from '../../../base/io/poll.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { provenEdges } from '../../../client/edges/registry-from-edges.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { readNetwork } from '../../../client/network/network-profile.ts'
import { edgeAccount } from '../../../client/server/edge-settings.ts'
import { publicEdgeAddress } from '../../../config/public-ports.ts'
import { recordDestination } from '../../../services/backups/io/destinations.ts'
import { refusedCopy } from '../../../services/backups/io/restored-copy.ts'
import { readSchedule, resultOf } from '../../../services/backups/io/schedule.ts'
import { openScratchFolder } from '../../../services/backups/io/scratch-folder.ts'
import { readOriginal, writeRestoreMark } from '../../../services/chain/restore-mark.ts'
import { recoveryKeyOf, seedsIn } from '../../../services/partners/backups/recovery-key.ts'
import { openWire } from '../../../services/partners/io/open-wire.ts'
import { newerAtPartners } from '../../../services/recovery/io/restored-copies.ts'
import type { Unpacked } from '../../../services/recovery/io/unpack-backup.ts'
import { askYesOrNo } from '../../cost-confirmation.ts'
import { openChainFor } from '../../open-chain.ts'
import { promptSecret } from '../../passphrase-prompt.ts'
import { isAttended, markFailed } from '../../standard-streams.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { installSandbox } from '../edge/install-engine.ts'
import { disableUnits } from '../edge/remove-service.ts'
import { rememberNetwork } from '../edge/server-files.ts'
import { eachPart } from '../edge/server-parts.ts'
import { readSettingsFile } from '../edge/settings-file.ts'
import {
  giveToService,
  prepareService,
  rootDropIns,
  type ServicePaths,
  startService,
} from '../edge/systemd-service.ts'
import { findRecordChanges, printRecordChanges } from '../network/record-changes.ts'
import { installBackupTimer } from './backup-timer.ts'
import { downloadBackup } from './download-backup.ts'
import { claimRole, requireOriginalGone, requireSuccessorGone } from './find-original.ts'
import {
  olderStateWarning,
  oldServerWarning,
  printRestore,
  type Recovery,
  warnOfMissingVersions,
  warnOfTestRestore,
} from './print-restore.ts'
import {
  isServiceFolder,
  pathsOf,
  type Restored,
  type RestoreOptions,
  restoreFiles,
  type Source,
  stageFor,
} from './restore-files.ts'
import { confirmMissingEngine, findMissingEngine } from './restored-stores.ts'
import { savedPartners } from './saved-partners.ts'

interface CommandOptions extends RestoreOptions {
  weakenProtection?: boolean
  start: boolean
  json: boolean
}

export async function edgeRestore(file: string | undefined, options: CommandOptions): Promise<void> {
  const { partner, key, skip } = options
  if (partner === undefined ? skip !== undefined : file !== undefined)
    throw new Fault('input/invalid', '--partner and --skip choose a backup at a partner, and take no file.')
  if ((file ?? partner) === undefined) return confirmCopy(options)
  const paths = pathsOf(options)
  const stage = stageFor(file, options)
  const seeds = (partner ?? key) === undefined ? undefined : await readSeeds(key)
  if (partner !== undefined && !skip && !(await stage.readPlan()) && (await runsWithKey(paths.data, seeds!)))
    return reportRunning(paths, options.json)
  const source: Source =
    file === undefined
      ? partnerSource(partner!, seeds!, options)
      : use => use({ file, keys: seeds?.map(recoveryKeyOf), confirm: one => confirmFile(one, options) })
  const restored = await restoreFiles(stage, options, source)
  if (partner !== undefined)
    await recordDestination(paths.data, undefined, restored.without.length === 0, {
      offDiskAt: Date.parse(restored.createdAt),
    })
  await startAndReport(restored, options)
  await stage.remove()
}

async function readSeeds(file: string | undefined): Promise<string[]> {
  if (file === undefined && !process.stdin.isTTY)
    throw new Fault('input/invalid', 'There is no terminal to ask for the recovery key.', {
      hint: 'Put the key into a file, and add --key FILE.',
    })
  // An error about the file would quote the key.
  if (file !== undefined && /AGE-SECRET-KEY-1/i.test(file))
    throw new Fault('input/invalid', '--key must name a file that contains the recovery key.')
  return seedsIn(
    await (file === undefined ? promptSecret('Recovery key: ') : readTextFile(file, fileLimits.secret)),
  )
}

function partnerSource(partner: string, seeds: readonly string[], options: CommandOptions): Source {
  const { skip = 0 } = options
  return async use => {
    using scratch = await openScratchFolder()
    const { file, ...later } = await inTurn(seeds, seed => downloadBackup({ partner, seed, skip }, scratch), {
      // A partner denies an unknown key, and calls a replaced one invalid.
      isPassedOver: error => isFault(error, 'access/denied') || isFault(error, 'input/invalid'),
      nobody: new Fault('input/invalid', 'the recovery key is missing'),
    })
    const atPartner = { ...later, isNewestBackup: skip === 0 }
    const confirm = (unpacked: Unpacked) => {
      printDoubts(unpacked)
      return confirmOlderState(unpacked, options)
    }
    return await use({ file, keys: seeds.map(recoveryKeyOf), atPartner, confirm })
  }
}

function printDoubts({ doubts = [] }: Unpacked): void {
  for (const doubt of doubts) printWarning(printableText(doubt))
}

async function confirmFile(unpacked: Unpacked, options: CommandOptions): Promise<void> {
  printDoubts(unpacked)
  // The notes on zones and sites are left for the report, so that they do not hide the advice.
  if (partnerMayHaveMore(unpacked)) await confirmOlderState({ ...unpacked, partnerNotes: [] }, options)
}

function partnerMayHaveMore({ lostChanges, doubts = [] }: Unpacked): boolean {
  return lostChanges !== undefined || doubts.length > 0
}

/** A script needs the option only to start the service, because nothing is served before that. */
async function confirmOlderState(unpacked: Unpacked, options: CommandOptions): Promise<void> {
  const { createdAt, stateAt, lostChanges, partnerNotes } = unpacked
  if (stateAt !== undefined && lostChanges === undefined) return
  printWarning(olderStateWarning(stateAt ?? createdAt))
  for (const note of [lostChanges, ...partnerNotes]) if (note) printWarning(printableText(note))
  if (options.weakenProtection) return
  const starts = options.start && isServiceFolder(pathsOf(options).data)
  if (isAttended() ? await askYesOrNo('  Continue?') : !starts) return
  throw new Fault('input/declined', 'Nothing was restored.', {
    hint: 'Answer y, or run the command with --weaken-protection.',
  })
}

async function runsWithKey(data: string, seeds: readonly string[]): Promise<boolean> {
  if ((await lockOwner(data)) === undefined) return false
  return (await savedPartners(data)).active.some(({ seed }) => seeds.includes(seed))
}

async function reportRunning(paths: ServicePaths, json: boolean): Promise<void> {
  const recovery = await findRecovery(paths)
  await using stack = new AsyncDisposableStack()
  const wire = openWire({
    settings: (await readSettingsFile(paths.config)).settings,
    folder: paths.data,
    stack,
  })
  const partnerNotes = await newerAtPartners(wire, await savedPartners(paths.data))
  if (json) return printJson({ data: paths.data, isStarted: true, partnerNotes, recovery })
  const terminal = createTerminal()
  terminal.line(`\n  The edge in ${paths.data} runs already, so no backup was unpacked.`)
  terminal.line(
    "  To replace its data with the partner's, stop it, move that folder away, and repeat this command.",
  )
  if (recovery !== undefined) printRecordChanges(terminal, recovery.suffix, recovery.records)
  for (const note of partnerNotes) terminal.line(`  ${printableText(note)}`)
}

/** Returns undefined after a warning, because the report of the restore must not be lost. */
async function findRecovery({ data, config }: ServicePaths): Promise<Recovery | undefined> {
  const find = async () => {
    const { settings } = await readSettingsFile(config)
    await using chain = await openChainFor(edgeAccount(data, settings))
    const edges = await provenEdges(chain)
    if (!edges.some(({ addresses }) => addresses.includes(settings['edge.address'])))
      throw new Fault('net/unreachable', 'the edge has not registered its new address yet')
    const records = await findRecordChanges(chain, edges, settings)
    return { suffix: chain.addresses.suffix, records }
  }
  try {
    return await retry({ withinMs: 120_000, pauseMs: 2000 }, find, isFault)
  } catch (error) {
    if (!isFault(error)) throw error
    printWarning(
      `the records of the parent zone are not known, so run \`sudo inxt doctor\`: ${error.message}`,
    )
    markFailed()
    return undefined
  }
}

async function startAndReport(restored: Restored, options: CommandOptions): Promise<void> {
  const { data, config } = restored
  const isService = isServiceFolder(data)
  const network = await readNetwork(data).catch(withoutFault)
  if (isService) {
    await prepareService(restored)
    const { settings } = await readSettingsFile(config)
    await installSandbox(settings)
    await eachPart(part => part.afterRestore?.(restored, settings))
    if ((await rootDropIns()).length === 0) giveToService(restored)
    if (network?.addresses !== undefined)
      await rememberNetwork({ ...network, addresses: network.addresses }, true)
  }
  const isStarted = isService && options.start && (await startRestored(restored))
  // The timer of a test restore would delete archives of the real server.
  const schedule = isStarted ? await resumeSchedule(restored) : undefined
  const scheduleCommand = schedule === undefined ? restored.scheduleCommand : undefined
  const isOnlyServer = network?.addresses?.builtIn !== undefined && restored.otherEdges.length === 0
  const isConfirmed = (await readOriginal(data)) === undefined
  // With other servers, the new address may have to wait for a takeover. A test restore never registers it.
  const hasAddress = isStarted && isOnlyServer && isConfirmed
  const recovery = hasAddress ? await findRecovery(restored) : undefined
  const report = { ...restored, scheduleCommand, schedule, isStarted, recovery }
  if (options.json) printJson(report)
  else await printRestore(report)
  const hasWarned = options.partner !== undefined || partnerMayHaveMore(restored)
  if (isOnlyServer && !hasWarned) printWarning(olderStateWarning(restored.createdAt))
  if (isOnlyServer && isConfirmed && options.partner === undefined) printWarning(oldServerWarning)
  warnOfMissingVersions(restored)
  await warnOfTestRestore(restored)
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
  const { settings } = await readSettingsFile(pathsOf(options).config)
  const own = isRunning ? settings['edge.address'] : undefined
  const address = await requireSuccessorGone(data, settings, own)
  if (original !== undefined) {
    await requireOriginalGone(data, original, own)
    await confirmMissingEngine(await findMissingEngine(data, settings))
    await writeRestoreMark(data, undefined)
  }
  await claimRole(data, address === undefined ? [] : [{ ...publicEdgeAddress(settings), address }])
  if (options.json) return printJson({ data, isStarted: isRunning })
  const next = isRunning ? '' : ' Start it, in a private network with `sudo inxt edge join`.'
  createTerminal().line(`\n  The edge in ${data} replaces its original.${next}\n`)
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
  if (!(await stat(folder).catch(() => undefined))?.isDirectory()) return undefined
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
