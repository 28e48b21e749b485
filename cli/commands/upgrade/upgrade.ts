// `inxt edge upgrade`: installs a release beside the present one, and switches the service to it. The edge saves its
// data and tests itself (first-start.ts). The Debian package runs this command too.

import { existsSync } from 'node:fs'
import { lstat, mkdir, realpath, rename } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { isSystemError, makeFolder, unlessMissing, unwritten } from '../../../base/io/file.ts'
import { lockFolder } from '../../../base/io/folder-lock.ts'
import { ignoreProxy } from '../../../base/io/https-proxy.ts'
import { isInContainer } from '../../../base/io/in-container.ts'
import { poll } from '../../../base/io/poll.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { offerEdgeSecret } from '../../../client/server/offer-edge-secret.ts'
import { ownEndpoint } from '../../../config/listen-addresses.ts'
import { formatOfFolder } from '../../../services/io/folder-format.ts'
import { printJson, printWarning, resultTerminal, type Terminal } from '../../terminal.ts'
import { eachPart } from '../edge/server-parts.ts'
import { readSettingsFile } from '../edge/settings-file.ts'
import { logHint, releaseLink, succeeds } from '../edge/systemd-service.ts'
import { servicePaths } from '../resolver/installed-paths.ts'
import { launcherIn } from './assemble-release.ts'
import { awaitHealth } from './compare-health.ts'
import { EdgePages } from './compare-pages.ts'
import {
  changedFiles,
  edgeUnit,
  findService,
  type InstalledService,
  installFiles,
  refuseIfPackaged,
  stateForUpgrade,
} from './installed-service.ts'
import { healthRoute, isEarlierRelease, requireCurrentPeers, requireWayBack } from './release-order.ts'
import {
  addRelease,
  executableOf,
  type Release,
  removeUnusedReleases,
  setLink,
  targetOf,
} from './releases.ts'
import { propertyOf, runProgram, systemctl } from './run-program.ts'
import { switchRelease } from './switch-release.ts'
import { hasSavedSince, hasServed, readFailure, readNote, upgradePaths } from './upgrade-note.ts'
import { upgradeResolver } from './upgrade-resolver.ts'
import { announceSwitch, lockedByUpgrade, newerDataFault, type SkippedSteps } from './upgrade-rules.ts'
import { visitsToEdge } from './visits-to-edge.ts'

interface UpgradeOptions extends SkippedSteps {
  backupFolder?: string
  json: boolean
}

const outcomes = {
  absent: 'No edge is set up as a service on this machine.',
  stopped: `The edge is stopped. Start it with \`sudo systemctl enable --now ${edgeUnit}\`.`,
  unchanged: 'The edge runs it already.',
  restarted: 'The edge runs it.',
}

const firstSteps = `  To create a network for your sites and domains, run \`sudo inxt network create\`.
  To add this server to a network, run \`sudo inxt edge join\` with an invitation.
  To set up a resolver for your household, run \`sudo inxt resolver install --household\`.`

interface Upgraded {
  readonly service: keyof typeof outcomes
  /** An archive for `inxt edge restore`. */
  readonly backup?: string | undefined
  /** The folder for `inxt edge restore --before-upgrade`. */
  readonly savedData?: string | undefined
}

const previousLink = join(dirname(releaseLink), 'previous')
const usualBackupFolder = '/var/backups/inxt'
const commandLink = '/usr/local/bin/inxt'

export async function edgeUpgrade(file: string, options: UpgradeOptions): Promise<void> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    throw new Fault('config/invalid', 'only root can upgrade a server', {
      hint: isInContainer()
        ? 'To upgrade a container, change the tag of its image. With Compose, that is INXT_VERSION in .env.'
        : 'Run the command with sudo.',
    })
  // The umask of the caller must not lock the service out.
  process.umask(0o022)
  const terminal = resultTerminal(options)
  await using stack = new AsyncDisposableStack()
  stack.defer(await lockFolder(lockedByUpgrade))
  try {
    const service = await findService()
    await mkdir(dirname(releaseLink), { recursive: true })
    const home = await realpath(dirname(releaseLink))
    terminal.line()
    const release = await terminal.step('the release is unpacked', () => addRelease(file, home))
    stack.defer(() => tidyUp(home, release).catch(({ message }: Error) => printWarning(message)))
    await requireWayBack(release.version, service?.data)
    let upgraded: Upgraded = { service: 'absent' }
    if (service === undefined) await linkRelease(release.folder)
    else upgraded = await upgradeService(release, service, options, terminal)
    const isResolverRestarted = await upgradeResolver(release)
    if (options.json) return printJson({ ...release, ...upgraded, isResolverRestarted })
    terminal.line(`\n  inxt ${release.version} is installed. ${outcomes[upgraded.service]}`)
    if (isResolverRestarted) terminal.line('  The resolver was restarted.')
    else if (service === undefined && !existsSync(servicePaths.unit)) terminal.line(firstSteps)
    if (upgraded.backup) terminal.line(`  The backup ${upgraded.backup} contains the keys of this edge.`)
    if (upgraded.savedData) terminal.line(`  The earlier data is saved in ${upgraded.savedData}.`)
    terminal.line()
  } catch (error) {
    throw isSystemError(error) ? unwritten(error.path ?? releaseLink, error) : error
  }
}

async function linkRelease(folder: string): Promise<void> {
  const current = await targetOf(releaseLink)
  if (current === folder) return
  await setLink(previousLink, current)
  await setLink(releaseLink, folder)
}

/** Links `inxt` to the service's release. An earlier release's set-up would write its own path into the unit. */
async function tidyUp(home: string, release: Release): Promise<void> {
  if ((await targetOf(releaseLink)) === release.folder) {
    await mkdir(dirname(commandLink), { recursive: true })
    if ((await lstat(commandLink).catch(unlessMissing))?.isSymbolicLink() === false)
      printWarning(`${commandLink} is not a link, so it stays. Let it run ${launcherIn(releaseLink)}`)
    else await setLink(commandLink, launcherIn(releaseLink))
  }
  await removeUnusedReleases(home)
}

async function upgradeService(
  release: Release,
  service: InstalledService,
  options: UpgradeOptions,
  { step }: Terminal,
): Promise<Upgraded> {
  ignoreProxy()
  const format = await formatOfFolder(service.data)
  if (release.dataFormat < format) throw newerDataFault(release.version, service.data)
  if (isEarlierRelease(release.version)) refuseIfPackaged(release.version)
  const { settings } = await readSettingsFile(service.config)
  const own = ownEndpoint(settings)
  offerEdgeSecret(service.data, settings)
  const readStatus = () => callEdge(own, healthRoute).catch(withoutFault)
  const state = await stateForUpgrade()
  // A busy edge may miss a request, and without its status any new release that starts would count as healthy.
  const before = await poll({ withinMs: state === 'active' ? 60_000 : 0, pauseMs: 1000 }, readStatus)
  const current = await targetOf(releaseLink)
  const previous = await targetOf(previousLink)
  const files = await changedFiles(release.folder, service)
  const isStopped = state === 'inactive'
  const isSelected = current === release.folder && Object.keys(files.after).length === 0
  if (isSelected && isStopped) return { service: 'stopped' }
  const running = await executableOf(await propertyOf(edgeUnit, 'MainPID'))
  if (isSelected && before && running.startsWith(`${release.folder}/`)) {
    await eachPart(part => part.whenUpToDate?.(settings, service.data))
    return { service: 'unchanged' }
  }

  // The operator of an open network's edge cannot upgrade the others.
  if (before?.chain.sequencer !== undefined && !isEarlierRelease(release.version))
    await requireCurrentPeers(own, before.address)
  const note = await readNote(service.data)
  // The last backup that an earlier release can restore must outlast the next upgrade.
  const backUpTo = async (folder: string): Promise<string> => {
    const file = resolve(folder, `before-upgrade-${format}.tar.gz`)
    await step('the edge is backed up', () => backUp(file, service, release))
    return file
  }
  let backup: string | undefined
  if (!options.skipBackup && options.backupFolder !== undefined) backup = await backUpTo(options.backupFolder)
  // Scripts read the field `backup`. A small disk may have no room for that archive, and the upgrade needs none.
  else if (!options.skipBackup && options.json)
    backup = await backUpTo(usualBackupFolder).catch(
      ({ message }: Error) => void printWarning(`no backup was written: ${message}`),
    )

  const checks = before ? (await eachPart(part => part.beforeUpgrade?.(settings, service.data))).flat() : []
  const pages =
    before && !options.skipTrial
      ? await step('pages are fetched for the smoke test', async () =>
          EdgePages.load(await visitsToEdge(own, service.data, settings), {
            hasApplications: checks.length > 0,
            onWarning: printWarning,
          }),
        )
      : undefined
  const hostsApplications = (): boolean => succeeds('systemctl', 'is-active', 'inxt-hosting')
  const hostedBefore = hostsApplications()
  let hasStarted = false
  const restart = async (): Promise<void> => {
    await systemctl('reset-failed', edgeUnit, 'inxt-hosting').catch(withoutFault)
    await systemctl('restart', edgeUnit).catch(async error => {
      const failure = await readFailure(service.data)
      const isRolledBack = (await targetOf(releaseLink)) !== release.folder
      if (isRolledBack || failure?.release !== release.version) throw error
      throw new Fault('edge/not-upgraded', printableText(failure.what), { hint: logHint })
    })
    hasStarted = true
    const failure =
      (await awaitHealth(before, readStatus)) ??
      (hostedBefore && !hostsApplications() ? 'the service inxt-hosting is not running' : undefined)
    if (failure === undefined) return
    throw new Fault('edge/not-upgraded', failure, { meaning: 'The edge is not healthy.', hint: logHint })
  }
  const select = async (which: 'new' | 'earlier'): Promise<void> => {
    if (which === 'new') return linkRelease(release.folder).then(() => installFiles(files.after))
    await installFiles(files.before)
    await setLink(releaseLink, current)
    await setLink(previousLink, previous)
  }
  outliveTerminal()
  await using _announced = await announceSwitch(options)
  await step(isStopped ? 'the service uses it' : 'the edge restarts and is healthy', () => {
    if (isStopped) return select('new')
    // An earlier attempt has switched already, so there is nothing to go back to.
    if (isSelected) return restart().then(() => pages?.requireWorking())
    return switchRelease({
      select,
      restart,
      pages,
      stop: async () => void (await systemctl('stop', edgeUnit)),
      // An edge also starts if it cannot write the mark of the format.
      isConverted: async () =>
        release.dataFormat > format && (hasStarted || (await formatOfFolder(service.data)) > format),
    })
  })
  // A failed check causes no rollback, because the pages have passed the smoke test.
  for (const { title, run } of checks) await step(title, () => run(release.version))
  if (isStopped) return { service: 'stopped', backup }
  const isSaved = hasSavedSince(note, await readNote(service.data))
  if (!isSaved && !isSelected && !options.skipBackup && note && !hasServed(note, release.version))
    printWarning(`the edge could not save its data from before the upgrade. ${logHint}`)
  return { service: 'restarted', backup, savedData: isSaved ? upgradePaths(service.data).saved : undefined }
}

/** The installed program writes the backup, because it may be unable to restore that of a later release. */
async function backUp(
  file: string,
  { program, data, config }: InstalledService,
  release: Release,
): Promise<void> {
  await makeFolder(dirname(file), 0o700)
  // Going back is an upgrade too, and must not replace the backup from before a bad release.
  await rename(file, `${file}.older`).catch(unlessMissing)
  const args = program.every(existsSync) ? program : [launcherIn(release.folder)]
  await runProgram([...args, 'edge', 'backup', file, '--data', data, '--config', config]).catch(
    ({ message }: Fault) => {
      throw new Fault('edge/not-upgraded', message, {
        meaning: 'The edge and its data are unchanged.',
        hint: 'Choose another disk, or leave out --backup-folder: the edge saves all but the files of sites by itself.',
      })
    },
  )
}

/** A lost SSH connection must not leave a failed release in place. */
function outliveTerminal(): void {
  for (const signal of ['SIGHUP', 'SIGINT'])
    process
      .removeAllListeners(signal)
      .on(signal, () => printWarning('the upgrade continues until it has a result'))
  for (const stream of [process.stdout, process.stderr])
    stream.removeAllListeners('error').on('error', () => {})
}
