// The checks of the edge on this machine: its machine, its services, and the network as it sees it.

import { join } from 'node:path'
import { toHex } from '../../../base/bytes.ts'
import { isFault, withoutFault } from '../../../base/fault.ts'
import { ignoreProxy } from '../../../base/io/https-proxy.ts'
import type { CheckResult } from '../../../client/checks/check-result.ts'
import { checkWithSites } from '../../../client/checks/check-site.ts'
import { patience, tryChain, viewpointOf } from '../../../client/checks/open-for-checks.ts'
import { affecting, asWarning, causedBy, isAmong, unknown } from '../../../client/checks/verdict.ts'
import { findEdges } from '../../../client/io/find-network.ts'
import { type EdgeOptions, edgeAccount, edgeSettings } from '../../../client/server/edge-settings.ts'
import { publicPorts } from '../../../config/public-ports.ts'
import { readIdentity } from '../../../overlay/io/identity.ts'
import { isEdgeUrls } from '../../../registry-contract/built-in/edge-urls.ts'
import { readRole } from '../../../registry-contract/built-in/io/role-file.ts'
import { readWalletAddress } from '../../../registry-contract/io/wallet/wallet-file.ts'
import { readSuccessor, replacedBy } from '../../../services/partners/epochs/epoch-file.ts'
import { promptFor } from '../../open-chain.ts'
import { checkWebServer, webServerCheck } from '../../web-server/check-web-server.ts'
import { checkBackups, checkPartnerBackups } from '../backups/check-backups.ts'
import { MachineCheck, processCheck } from './check-machine.ts'
import { checkEdgeServices } from './check-services.ts'
import { checkUnit } from './check-unit.ts'

type ServerOptions = EdgeOptions & { readonly roots?: string | undefined }

/** Faults in these checks stop changes. Those of the funds stop neither, and all others stop visitors. */
const checksOfChanges = ['endpoint', 'changes', 'split', 'disk']

const notStarted = unknown(
  'readers',
  'edge',
  'the edge has not started yet',
  'Start it, and run this command again.',
)

export async function checkServer(options: ServerOptions): Promise<CheckResult[]> {
  // The checks would advise leading visitors back to this server.
  const { data: folder } = await edgeSettings(options)
  const successor = await readSuccessor(folder).catch(withoutFault)
  if (successor !== undefined) throw replacedBy(successor, folder)
  await using stack = new AsyncDisposableStack()
  const { data, settings, machine, hasStarted, checkServices, ...opened } = await openServer(options, stack)
  const [ofMachine, webServer, services, network] = await Promise.all([
    machine.run(),
    checkWebServer(settings),
    checkServices(),
    hasStarted ? checkWithSites(opened) : undefined,
  ])
  const own = [
    ...ofMachine,
    ...(await checkUnit(data)),
    ...webServer,
    ...services,
    ...(hasStarted ? [] : [notStarted]),
  ]
  // In a private network, other edges make up for this one. Elsewhere, an operator is responsible for it alone.
  if (network !== undefined && isEdgeUrls(opened.network.rpc)) {
    const cause = own.find(
      ({ name, state }) => ['address', processCheck, webServerCheck].includes(name) && state === 'failed',
    )
    const additional = own.filter(one => one !== cause && !isAmong(network, one, settings['edge.address']))
    const checks = [...network, ...additional.map(asWarning)]
    const role = await readRole(join(data, 'chain', 'role.json')).catch(withoutFault)
    const isOnlyServer = (role?.peers.length || opened.network.edges.length) <= 1
    const backups = [
      ...(await checkBackups(data, isOnlyServer, Date.now())),
      ...(await checkPartnerBackups({ ...options, data, json: true }, Date.now())),
    ]
    return [...(cause === undefined ? checks : causedBy(cause, checks)), ...backups]
  }
  // The check of the network has read the parent zone just now, and knows what must change there.
  const kept = own.filter(
    one => one.name !== 'delegation' || !isAmong(network ?? [], one, settings['edge.address']),
  )
  return [
    ...kept.map(one =>
      one.name === 'funds' ? one : affecting(checksOfChanges.includes(one.name) ? 'changes' : 'readers', one),
    ),
    ...(network ?? []).filter(({ what }) => !kept.some(one => one.what === what)),
  ]
}

/** Checks only the machine. Faults: config/invalid, config/unreadable. */
export async function checkSettings(options: EdgeOptions): Promise<CheckResult[]> {
  await using stack = new AsyncDisposableStack()
  return await (await openServer(options, stack)).machine.run()
}

async function openServer(options: ServerOptions, stack: AsyncDisposableStack) {
  ignoreProxy()
  const { data, settings } = await edgeSettings(options)
  const viewpoint = viewpointOf(settings, options.roots)
  const account = { ...edgeAccount(data, settings), patience }
  const address = settings['edge.address']
  const own = {
    number: 1,
    address,
    dnsPort: settings['dns.port'],
    ...publicPorts(settings),
    overlayPort: settings['overlay.port'],
    pid: 0,
  }
  // A running edge knows the others without the chain.
  const [chain, network] = await Promise.all([
    tryChain({ ...account, askPassphrase: promptFor(account) }, stack),
    findEdges({ ...account, knownEdges: [own] }),
  ])
  const operator = await readWalletAddress(account.wallet)
    .then(async found => found ?? (isFault(chain) ? undefined : (await chain.openWallet()).address))
    .catch(withoutFault)
  const identity = await readIdentity(join(data, 'identity.pem'))
  const machine = new MachineCheck({
    settings,
    folder: data,
    chain,
    operator,
    peerKey: identity && `0x${toHex(identity.publicKey)}`,
    others: network.edges.filter(edge => edge.address !== address),
  })
  const checkServices = () => checkEdgeServices(settings, data, isFault(chain) ? undefined : chain.addresses)
  return {
    data,
    settings,
    machine,
    checkServices,
    hasStarted: identity !== undefined,
    network,
    chain,
    viewpoint,
  }
}
