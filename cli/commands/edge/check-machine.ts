// Checks whether a machine and its settings can serve as an edge: for `inxt edge init`, before the first start, and for
// `inxt doctor`, at any time.
//
// Each check returns what is wrong and what to do about it. While the edge runs, it holds its ports; then its own
// status and the reports of other edges replace the trial listeners.

import { mkdir } from 'node:fs/promises'
import { isIPv4 } from 'node:net'
import { networkInterfaces } from 'node:os'
import { type EdgeStatus, edgeApi, type PortsResponse, type ProblemKind } from '../../../base/api/edge.ts'
import { readResponse } from '../../../base/api/response.ts'
import type { QueryOf } from '../../../base/api/route.ts'
import { targetOf } from '../../../base/api/route.ts'
import { type Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { createHttpClient } from '../../../base/io/http-client.ts'
import { addOnHint, missingAddOns } from '../../../base/io/native-addon.ts'
import { isPrivateAddress } from '../../../base/ip-address.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { type CheckResult, failed, ok, warning } from '../../../client/check-result.ts'
import { checkRunning, openHint } from '../../../client/check-running-edge.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { spareBytes } from '../../../content/io/disk-space.ts'
import { listenAddresses } from '../../../daemon/edge-context.ts'
import { compareClocks } from '../../../daemon/health/compare-clocks.ts'
import { clockErrorText } from '../../../overlay/health/clock-vote.ts'
import { isEdgeUrls } from '../../../registry-contract/built-in/edge-urls.ts'
import { isPrivateNetwork } from '../../../registry-contract/deployment/known-chains.ts'
import { createChain } from '../../../registry-contract/io/chain-endpoint.ts'
import { nodesFrom } from '../../../registry-contract/io/request-proof.ts'
import { createReader } from '../../../registry-contract/io/wallet/contract-reader.ts'
import {
  createEdgeTransactions,
  type EdgeState,
} from '../../../registry-contract/io/wallet/edge-transactions.ts'
import { estimateCommit, estimateGas, guessGas } from '../../../registry-contract/io/wallet/fees.ts'
import { firstAnswer } from '../../../registry-contract/sync/first-answer.ts'
import { openSandbox } from '../../../services/functions/io/sandbox.ts'
import { diskProblem } from '../../../services/hosting/io/loop-disk.ts'
import { containerProblem } from '../../../services/hosting/io/podman.ts'
import { delegationOf, delegationResult } from './check-delegation.ts'
import { registerGas } from './register.ts'
import { openTrialListeners } from './trial-listeners.ts'

export interface CheckContext {
  readonly settings: Settings
  readonly folder: string
  /** It is the Fault if the chain could not be opened. */
  readonly chain: OpenChain | Fault
  /** This is the address of the operator's wallet, if there is one. */
  readonly operator: string | undefined
  /** The edge has no key before its first start. */
  readonly peerKey: string | undefined
  /** Other edges, any of which can check ports. */
  readonly others: readonly { readonly address: string; readonly httpPort: number }[]
}

type ChainContext = CheckContext & { readonly chain: OpenChain }

/** Other machines cannot reach it from outside its network. */
function isLocalAddress(address: string): boolean {
  return isPrivateAddress(address) || /^(127\.|169\.254\.)/.test(address)
}

function checkAddress({ settings }: CheckContext): CheckResult {
  const name = 'address'
  const address = settings['edge.address']
  const local = Object.values(networkInterfaces()).flatMap(
    entries => entries?.map(entry => entry.address) ?? [],
  )
  const missing = listenAddresses(settings).find(
    one => one !== '0.0.0.0' && one !== '::' && !local.includes(one),
  )
  if (missing !== undefined && !missing.startsWith('127.')) {
    const hint = `Behind address translation, set edge.listen to one of ${local.join(', ')}, or to 0.0.0.0.`
    return failed(name, `this machine does not have the address ${missing}`, hint)
  }
  if (!isLocalAddress(address)) return ok(name, address)
  return warning(
    name,
    `${address} is a private address`,
    'Only machines of the same network reach this edge.',
  )
}

/** Only a clock that is behind the chain can be detected, because the newest block of an idle chain is old. */
const behindChainMsMax = 60_000

async function checkClock({ chain, others }: CheckContext): Promise<CheckResult> {
  const name = 'clock'
  const hint = 'Start a time service.'
  const errorMs = await compareClocks(others, isFault(chain) ? [] : chain.endpoints)
  if (errorMs) return failed(name, clockErrorText(errorMs), hint)
  const behindMs = isFault(chain) ? 0 : (await chain.reader.now()) * 1000 - Date.now()
  if (behindMs > behindChainMsMax)
    return failed(name, `the clock is ${Math.round(behindMs / 1000)} s behind the chain`, hint)
  return ok(name, new Date().toISOString().slice(0, 19).replace('T', ' '))
}

async function checkDisk({ settings, folder }: CheckContext): Promise<CheckResult> {
  const name = 'disk'
  await mkdir(folder, { recursive: true })
  const free = await spareBytes(folder)
  const gib = (bytes: number): string => `${(bytes / 1024 ** 3).toFixed(1)} GiB`
  if (free <= 0)
    return failed(name, `the disk of ${folder} is full`, 'Free some space: an edge keeps a reserve.')
  const wanted = settings['store.bytesMax']
  if (free >= wanted) return ok(name, `${gib(free)} free`)
  const hint = `The edge stores less than store.bytesMax (${gib(wanted)}). This is not an error.`
  return warning(name, `${gib(free)} free`, hint)
}

async function checkEndpoint({ chain, settings }: ChainContext): Promise<CheckResult> {
  const name = 'endpoint'
  const { address, blockNumber } = chain.addresses.contracts.NameRegistry
  const hosts = chain.endpoints.map(({ host }) => host).join(', ')
  if (chain.addresses.format === 1) return ok(name, hosts)
  const [hasHistory, proof] = await Promise.all([
    createChain(chain.rpc).hasLogs(blockNumber, address).catch(withoutFault),
    firstAnswer(chain.endpoints, rpc => nodesFrom(rpc, address, 'latest')([new Uint8Array(32)])).catch(
      withoutFault,
    ),
  ])
  if (!hasHistory && (proof === undefined || settings['chain.snapshots'] === '')) {
    const what = `${chain.rpc.host} has no events of block ${blockNumber}`
    const hint =
      'Use an endpoint that keeps all receipts, or one with eth_getProof and name edges in chain.snapshots.'
    return failed(name, what, hint)
  }
  if (proof === undefined) {
    const hint =
      'Add an endpoint that offers it. This edge cannot publish proofs of names or use chain.snapshots.'
    return warning(name, `no eth_getProof at ${hosts}`, hint)
  }
  if (chain.endpoints.length > 1) return ok(name, hosts)
  return warning(
    name,
    `only ${hosts}`,
    'With three endpoints of different providers, none of them can deceive the edge.',
  )
}

/** Checks the stake of an edge that has an entry in the registry. */
export function checkStake({ stake, withdrawableAt }: EdgeState): CheckResult {
  const inxt = `${amountText(stake, 'down')} INXT`
  if (withdrawableAt !== 0) {
    const day = new Date(withdrawableAt).toISOString().slice(0, 10)
    const hint = '`inxt edge leave --undo` returns it to the registry; without --undo it returns the stake.'
    return failed('funds', `the edge has left; its stake of ${inxt} is due on ${day}`, hint)
  }
  if (stake > 0n) return ok('funds', `registered with ${inxt}`)
  const hint = 'Somebody else may have its keys. Find the cause, then start an edge in a new folder.'
  return failed('funds', 'the stake of this edge was taken', hint)
}

async function checkFunds({ chain, operator, peerKey, settings }: ChainContext): Promise<CheckResult> {
  const name = 'funds'
  if (operator === undefined)
    return failed(
      name,
      'there is no wallet',
      'An edge without a wallet is not registered, and DNS does not name it.',
    )
  const { addresses, rpc } = chain
  const reader = createReader({ rpc, chainId: addresses.chainId, address: operator })
  const owner = settings['chain.owner'].toLowerCase() || operator
  // Only the views of the operator are used, which need no key.
  const registry = createEdgeTransactions({ wallet: reader as never, addresses, owner })
  const [{ eth, inxt }, price, commitGas, stakeMin, state] = await Promise.all([
    chain.balancesOf(operator),
    rpc.call('eth_gasPrice', []),
    estimateCommit(call => estimateGas(rpc, chain.reader.address, call), addresses),
    registry.stakeMin(),
    peerKey === undefined ? undefined : registry.edgeState(peerKey),
  ])
  const gas = BigInt(String(price)) * BigInt(guessGas(1.2 * registerGas, commitGas))
  const balance = `${amountText(inxt, 'down')} INXT, ${amountText(eth, 'down')} ETH`
  if (state?.owner !== undefined) return checkStake(state)
  const missing = [
    ...(inxt < stakeMin && owner === operator ? [`${amountText(stakeMin)} INXT for the stake`] : []),
    ...(eth < gas ? [`${amountText(gas)} ETH for the fee`] : []),
  ]
  if (missing.length === 0) return ok(name, `${operator} has ${balance}`)
  const faucet = `On a test network, run \`inxt wallet fund ${operator}\`.`
  const hint = `Send ${missing.join(' and ')} to ${operator}. ${faucet}`
  return failed(name, `${operator} has ${balance}`, hint)
}

interface PortNumbers {
  readonly tcp: readonly number[]
  readonly dns: number
}

function portsOf(settings: Settings): PortNumbers {
  const tcp = [settings['http.port'], settings['http.tlsPort'], settings['overlay.port']]
  return { tcp: tcp.filter(port => port !== 0), dns: settings['dns.port'] }
}

const takenHint =
  'Stop the program that uses it, which `ss -lnptu` names, or let it listen at another address.'
const resolvedHint =
  ' For systemd-resolved, set DNSStubListener=no in ' +
  '/etc/systemd/resolved.conf, link /etc/resolv.conf to /run/systemd/resolve/resolv.conf, and restart it.'

const askedMax = 5
const answerMs = 10_000

/** The first answer of another edge. The request leaves from the address to be checked. */
async function askForPorts(
  settings: Settings,
  others: CheckContext['others'],
  query: QueryOf<typeof edgeApi.ports>,
): Promise<PortsResponse | undefined> {
  const localAddress = listenAddresses(settings).find(address => isIPv4(address) && address !== '0.0.0.0')
  const client = createHttpClient({ connectionsMax: 1, localAddress })
  const ask = async ({ address, httpPort }: CheckContext['others'][number]): Promise<PortsResponse> => {
    const url = `http://${address}:${httpPort}${targetOf(edgeApi.ports, { query })}`
    const { status, body } = await client.request(url, { bytesMax: 10_000, totalMs: answerMs })
    return readResponse(edgeApi.ports, address, status, `${body}`)
  }
  try {
    return await Promise.any(others.slice(0, askedMax).map(ask))
  } catch {
    return undefined
  } finally {
    client.close()
  }
}

/** Listens at the ports of the edge, and has another edge connect to them. */
export async function checkPorts({
  settings,
  others,
}: Pick<CheckContext, 'settings' | 'others'>): Promise<CheckResult[]> {
  const { tcp, dns } = portsOf(settings)
  const trial = await openTrialListeners(listenAddresses(settings), tcp, dns).catch(error => {
    if (isFault(error)) return error
    throw error
  })
  if (isFault(trial)) {
    const isTaken = trial.code === 'net/port-taken'
    return [
      failed(
        'ports',
        trial.message,
        isTaken ? takenHint + (trial.message.includes(':53: ') ? resolvedHint : '') : trial.hint,
      ),
    ]
  }
  await using _ = trial
  const all = [dns, ...tcp].join(', ')
  const local = ok('ports', `${all} are free`)
  if (others.length === 0)
    return [
      local,
      warning('reachability', 'not checked: there is no other edge yet', 'Run `inxt doctor` later.'),
    ]
  const answer = await askForPorts(settings, others, { tcp, dns: [dns] })
  if (answer === undefined) {
    const hint = 'Check that this machine can open connections to other edges.'
    return [local, failed('reachability', 'no other edge answers', hint)]
  }
  const closed = [
    ...Object.entries(answer.dns).flatMap(([port, isOpen]) => (isOpen ? [] : [`${port} (DNS, UDP and TCP)`])),
    ...Object.entries(answer.tcp).flatMap(([port, isOpen]) => (isOpen ? [] : [port])),
  ]
  if (closed.length > 0)
    return [local, failed('reachability', `other edges cannot reach port ${closed.join(', ')}`, openHint)]
  const seen = answer.address.replace(/^::ffff:/, '')
  if (seen === settings['edge.address']) return [local, ok('reachability', `another edge reaches ${all}`)]
  const hint = `Set edge.address to ${seen}, unless the edge announces another address on purpose.`
  return [local, warning('reachability', `other edges see this machine as ${seen}`, hint)]
}

async function checkFunctions({ settings }: CheckContext): Promise<CheckResult> {
  const name = 'functions'
  if (settings['functions.run'] === 'off') return ok(name, 'switched off by functions.run')
  try {
    await openSandbox()
    return ok(name, 'run in a sandbox')
  } catch (error) {
    if (isFault(error, 'function/unavailable'))
      return warning(name, `do not run: ${error.message}`, error.hint)
    throw error
  }
}

async function checkHosting({ settings }: CheckContext): Promise<CheckResult> {
  const name = 'applications'
  if (settings['hosting.run'] === 'off') return ok(name, 'switched off by hosting.run')
  if (settings['hosting.engine'] === 'kubernetes') {
    const { checkCluster } = await import('../../../services/hosting/io/check-cluster.ts')
    const { what, isGood } = await checkCluster(settings)
    return isGood
      ? ok(name, what)
      : warning(name, what, 'Follow docs/operating/kubernetes.md, or set hosting.run to off.')
  }
  const problem = await containerProblem()
  if (problem !== undefined)
    return warning(name, `do not run: ${problem}`, 'Install podman and runc, or set hosting.run to off.')
  const [volumes, layers] = await Promise.all([diskProblem('btrfs'), diskProblem('ext4')])
  const lacks = [
    volumes && `those with volumes are refused, because ${volumes}`,
    layers && `what they write is only measured every ten seconds, because ${layers}`,
  ].filter(Boolean)
  if (lacks.length === 0) return ok(name, 'run in containers, with volumes and quotas')
  return warning(
    name,
    lacks.join('; '),
    'Install btrfs-progs and e2fsprogs, and let the edge use /dev/loop-control.',
  )
}

/** A running edge may be another installation than this command. */
function checkAddOns(status: EdgeStatus | undefined): CheckResult {
  const missing = status?.missingAddOns ?? missingAddOns()
  if (missing.length === 0) return ok('add-ons', 'UDP in batches, sendfile')
  return warning('add-ons', `missing: ${printableText(missing.join(', '))}`, addOnHint)
}

async function checkChain(context: CheckContext): Promise<CheckResult[]> {
  const { chain } = context
  if (isFault(chain, 'chain/unreachable'))
    return [
      failed('endpoint', chain.message, 'Check chain.rpc. An edge serves the names that it knows meanwhile.'),
    ]
  if (isFault(chain)) return [failed('endpoint', chain.message, chain.hint)]
  if (isPrivateNetwork(chain.addresses)) return [ok('endpoint', 'the built-in chain answers')]
  return [
    await attempt('endpoint', () => checkEndpoint({ ...context, chain })),
    await attempt('funds', () => checkFunds({ ...context, chain })),
  ]
}

async function attempt(name: string, check: () => Promise<CheckResult>): Promise<CheckResult> {
  try {
    return await check()
  } catch (error) {
    if (isFault(error)) return failed(name, error.message, error.hint)
    throw error
  }
}

/** Runs all checks, in the order in which an operator would fix their problems. */
export async function checkEdge(context: CheckContext): Promise<CheckResult[]> {
  const { settings } = context
  const own = { address: settings['edge.address'], httpPort: settings['http.port'] }
  const status = await callEdge(own, edgeApi.status, { timeoutMs: 2000 }).catch(() => undefined)
  const suffix = settings['edge.suffix']
  const delegation = status && (await delegationOf(suffix, own, settings['domains.roots']))
  const isReported = (kind: ProblemKind) => status?.problems?.some(problem => problem.kind === kind)
  return [
    checkAddress(context),
    ...(status === undefined
      ? await checkPorts(context)
      : checkRunning(status, isEdgeUrls(context.settings['chain.rpc']))),
    ...(isReported('clock') ? [] : [await attempt('clock', () => checkClock(context))]),
    ...(isReported('disk') ? [] : [await attempt('disk', () => checkDisk(context))]),
    ...(delegation === undefined ? [] : [delegationResult(suffix, delegation)]),
    ...(await checkChain(context)),
    checkAddOns(status),
    await checkFunctions(context),
    await checkHosting(context),
  ]
}
