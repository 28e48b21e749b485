// `inxt edge uninstall`: leaves the network, and removes the edge with its keys and its data from this machine.

import { existsSync } from 'node:fs'
import { readdir, rm, rmdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { lockOwner } from '../../../base/io/folder-lock.ts'
import { poll } from '../../../base/io/poll.ts'
import { OnlyCopyFault } from '../../../client/content/hand-over-copies.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { forgetNetworksOf } from '../../../client/io/network-list.ts'
import { edgeAccount } from '../../../client/server/edge-settings.ts'
import { ownEdgeFile } from '../../../client/server/own-edge-file.ts'
import { service, withUsualPaths } from '../../../client/server/usual-paths.ts'
import { listMembers } from '../../../client/team/members.ts'
import { requireOtherCopies } from '../../../client/team/only-copies.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { ownEndpoint } from '../../../config/listen-addresses.ts'
import { publicEdgeAddress } from '../../../config/public-ports.ts'
import { originAddress } from '../../../config/web-server.ts'
import { readAccess } from '../../../registry-contract/built-in/public-methods.ts'
import { peerKeyOf } from '../../../registry-contract/built-in/signatures.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { readAddresses } from '../../../registry-contract/io/deployment/read-contract-addresses.ts'
import { edgesOn } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { isEdgeFile } from '../../../services/backups/data-files.ts'
import { readOriginal } from '../../../services/chain/restore-mark.ts'
import { ownerFile, runtimeFolderOf, serviceFolder, tenuresIn } from '../../../services/io/hosting-places.ts'
import { askYesOrNo, requireConsent } from '../../cost-confirmation.ts'
import { openChainFor } from '../../open-chain.ts'
import { printerFor } from '../../request-for.ts'
import { canAsk } from '../../standard-streams.ts'
import { createTerminal, printJson, printWarning, resultTerminal } from '../../terminal.ts'
import { findOriginal, requireNoCopy } from '../backups/find-original.ts'
import { findRecordChanges, printRecordChanges, type RecordChanges } from '../network/record-changes.ts'
import { removeOwnEdge } from '../network/remove.ts'
import { requireNotSequencer } from './leave.ts'
import { isServiceOf, removeUnits, removeUser } from './remove-service.ts'
import { keyFileIn } from './server-files.ts'
import { eachPart } from './server-parts.ts'
import { readSettingsFile } from './settings-file.ts'

interface UninstallOptions {
  data: string
  config?: string
  yes: boolean
  discardCopies: boolean
  json: boolean
}

interface OwnEdge {
  readonly data: string
  readonly settings: Settings
  readonly addresses: Addresses | undefined
}

/** An edge hands data over and drains its connections, for as long as its unit allows. */
const stopMs = 240_000
const valuables = ['operator.json', 'chain', 'blocks', 'values.sqlite', 'stores.sqlite', 'hosting']

export async function edgeUninstall(options: UninstallOptions): Promise<void> {
  const data = resolve(options.data)
  const isService = await isServiceOf(data)
  if (isService && process.getuid?.() !== 0)
    throw new Fault('config/invalid', 'only root can remove the service', {
      hint: 'Run the command with sudo.',
    })
  if (!isService) await identityIn(data)
  const found = withUsualPaths({ ...options, data, preset: 'internet', set: [] }).config
  const config = resolve(found ?? (isService ? service.config : join(data, 'edge.json')))
  const { settings } = await readSettingsFile(config)
  const addresses = await readAddresses(settings['chain.addresses'] || join(data, 'contracts.json'))
  const parts = isService ? `the service inxt-edge, the user ${service.user}, ` : ''
  const hasRuntime = (await runtimeFolderOf(join(data, 'hosting'))) === serviceFolder
  const folders = hasRuntime ? `${data} and ${serviceFolder}` : data
  createTerminal(process.stderr).line(
    `\n  This deletes ${parts}${config} and the edge's files in ${folders}.\n`,
  )
  if (settings['origin.privateNetworks'].split(',').includes(`${originAddress}/32`))
    printWarning(
      `the sites of the web server at ${originAddress} will be down until it has ports 80 and 443 again ` +
        '(for nginx: `sudo sh /etc/nginx/without-inxt.sh`)',
    )
  await requireConsent(options.yes)
  // A set-up that stopped early has left nothing that could be an only copy.
  const isUnused = addresses === undefined && !valuables.some(name => existsSync(join(data, name)))
  const edge = { data, settings, addresses }
  const copyOf = isUnused ? undefined : await confirmedCopyOf(edge, options)
  const records = isUnused || copyOf !== undefined ? undefined : await leaveOrAsk(edge, options)
  const terminal = resultTerminal(options)
  const units = await terminal.step('the edge has stopped', async () => {
    const paths = isService ? await removeUnits() : []
    await stopProcess(data)
    await eachPart(part => part.remove?.(data))
    return paths
  })
  const kept = await terminal.step('its files are deleted', async () => {
    await forgetNetworksOf(keyFileIn(data))
    if (!config.startsWith(`${data}/`)) await rm(config, { force: true })
    if (config === service.config) await rm(ownEdgeFile, { force: true })
    if (hasRuntime) await deleteServiceFolder()
    const others = await deleteData(data, config)
    if (isService) await removeUser()
    return others
  })
  if (options.json)
    return printJson({ data, config, units, kept, copyOf, hasLeft: records !== undefined, ...records })
  if (kept.length > 0) terminal.line(`\n  These are not the edge's, and stay in ${data}: ${kept.join(', ')}`)
  if (records !== undefined) printRecordChanges(terminal, addresses!.suffix, records)
  else if (copyOf !== undefined)
    terminal.line(`\n  This was a copy of the edge at ${copyOf}, which stays in the network.`)
  else if (addresses?.builtIn !== undefined) {
    terminal.line(
      `\n  If the network has other edges, run \`sudo inxt network remove ${settings['edge.address']}\` on one.` +
        `\n  If not, remove the name servers of ${addresses.suffix} from its parent zone, and those of its domains.`,
    )
  }
  terminal.line()
}

/** Returns the address of the original if the folder is a copy, and may be deleted. Fault input/declined. */
async function confirmedCopyOf(
  { data, settings }: OwnEdge,
  options: UninstallOptions,
): Promise<string | undefined> {
  const original = await readOriginal(data)
  const own = publicEdgeAddress(settings)
  // A cloned disk has no restore mark. It is recognised by an edge elsewhere that answers with the same identity.
  const isStopped = (await lockOwner(data)) === undefined
  const running = isStopped ? await findOriginal(data, original ?? own).catch(withoutFault) : undefined
  const address = running ?? original?.address
  if (address !== undefined) {
    const doubt = new Fault(
      'state/copied',
      `${data} is a copy of the edge at ${address}, and may have the only copy of data or keys`,
      {
        hint: 'Deleting it does not change the network.',
      },
    )
    await requireDiscarding(doubt, options)
  }
  return address
}

/** Returns undefined if the edge could not leave, and the operator agreed to lose the data stored only here. */
async function leaveOrAsk(edge: OwnEdge, options: UninstallOptions): Promise<RecordChanges | undefined> {
  if ((await tenuresIn(edge.data)).length > 0) {
    const doubt = new Fault('content/missing', 'this server may have the only copy of a volume', {
      hint: 'Make a backup with `sudo inxt edge backup FILE`.',
    })
    await requireDiscarding(doubt, options)
  }
  try {
    return await leave(edge, options)
  } catch (error) {
    if (!isFault(error) || error.code === 'input/declined') throw error
    await requireDiscarding(error, options)
    return undefined
  }
}

/** --yes does not answer this question, because the loss cannot be undone. */
async function requireDiscarding(cause: Fault, { discardCopies }: UninstallOptions): Promise<void> {
  if (discardCopies) return printWarning(cause.message)
  const { hint } = cause
  if (canAsk()) {
    createTerminal(process.stderr).line(`\n  ${cause.message}\n  ${hint}\n`)
    if (await askYesOrNo('  Data stored only on this server would be lost permanently. Delete it anyway?'))
      return
  }
  throw new Fault('input/declined', cause.message, {
    meaning: 'Data stored only on this server would be lost permanently. Nothing was deleted.',
    hint: cause instanceof OnlyCopyFault ? hint : `${hint} --discard-copies deletes it anyway.`,
  })
}

async function leave(
  { data, settings, addresses }: OwnEdge,
  options: UninstallOptions,
): Promise<RecordChanges> {
  if (addresses === undefined) {
    throw new Fault('config/unreadable', `the network of ${data} is unknown, so its edge cannot leave`, {
      hint: 'Specify the settings file of the edge with --config, and check chain.addresses there.',
    })
  }
  if (addresses.builtIn === undefined) {
    throw new Fault('input/invalid', `${data} may have the only key to a stake or to earnings`, {
      hint: 'Withdraw them with `sudo inxt edge leave`, and move them out of operator.json with `inxt wallet send`.',
    })
  }
  const peerKey = peerKeyOf((await identityIn(data)).key)
  await using chain = await openChainFor(edgeAccount(data, settings))
  const edges = await edgesOn(chain.rpc, addresses)
  await requireNoCopy(
    data,
    settings['edge.address'],
    edges.find(edge => edge.peerKey === peerKey)?.addresses[0],
  )
  const others = edges.filter(edge => edge.peerKey !== peerKey)
  if (others.length === 0) {
    const what = `this is the only edge of ${addresses.suffix}, with all its sites, records, secrets and stores`
    throw new Fault('content/missing', what, { hint: 'Make a backup with `sudo inxt edge backup FILE`.' })
  }
  // A removed server may no longer compare its copies with those of the others.
  if (others.length === edges.length && (await readAccess(chain.rpc)) === 'denied')
    return await findRecordChanges(chain, others, settings)
  const wallet = await chain.openWallet()
  await requireNotSequencer(chain, wallet)
  // Hands the copies over even with --discard-copies, which may have been given only for a volume.
  const own = ownEndpoint(settings)
  await requireOtherCopies(chain, { peerKey, own }, printerFor(options)).catch(error => {
    if (!isFault(error)) throw error
    return requireDiscarding(error, options)
  })
  const { members } = await listMembers(chain)
  if (members.some(({ account }) => account.toLowerCase() === wallet.address.toLowerCase()))
    await resultTerminal(options).step(`this edge has left ${addresses.suffix}`, () =>
      removeOwnEdge({ chain, wallet, settings }, options),
    )
  return await findRecordChanges(chain, others, settings)
}

/** Stops an edge that runs without the service. Fault state/locked. */
async function stopProcess(data: string): Promise<void> {
  const pid = await lockOwner(data)
  if (pid === undefined) return
  process.kill(pid, 'SIGTERM')
  if (await poll({ withinMs: stopMs, pauseMs: 200 }, async () => (await lockOwner(data)) === undefined))
    return
  throw new Fault('state/locked', `${data} is in use by process ${pid}`)
}

/** Deletes the owner file last, so that an interrupted command can continue. The folder may be a mount point. */
async function deleteServiceFolder(): Promise<void> {
  const paths = (await readdir(serviceFolder)).map(name => join(serviceFolder, name))
  for (const path of [...paths.filter(one => one !== ownerFile), ownerFile])
    await rm(path, { recursive: true, force: true })
  await rmdir(serviceFolder).catch(() => {})
}

/** Returns the names that stay. The folder may have files of the operator, and may be a mount point. */
export async function deleteData(data: string, config: string): Promise<string[]> {
  const names = await readdir(data).catch(() => [])
  const isOwn = (name: string): boolean => isEdgeFile(name) || join(data, name) === config
  // The identity is deleted last, so that an interrupted command can continue.
  const own = names.filter(isOwn).sort((a, b) => Number(a === 'identity.pem') - Number(b === 'identity.pem'))
  for (const name of own) await rm(join(data, name), { recursive: true, force: true })
  await rmdir(data).catch(() => {})
  return names.filter(name => !isOwn(name))
}
