// Checks whether a machine and its settings can serve as an edge: for `inxt edge init`, before the first start, and for
// `inxt doctor`, at any time.
//
// Each check returns what is wrong and what to do about it. While the edge runs, it holds its ports; then its own
// status and the reports of other edges replace the test listeners.

import { mkdir } from 'node:fs/promises'
import { isIPv4 } from 'node:net'
import { type EdgeStatus, edgeApi, type ProblemKind } from '../../../base/api/edge.ts'
import { sizeText } from '../../../base/bytes.ts'
import { type Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { tryWrite } from '../../../base/io/disk-check.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { errorCodeOf } from '../../../base/io/file.ts'
import { lockOwner } from '../../../base/io/folder-lock.ts'
import { isMissingIpv6 } from '../../../base/io/missing-address.ts'
import { addOnHint, missingAddOns } from '../../../base/io/native-addon.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { amountText } from '../../../base/text/token-amount.ts'
import { frozenEndpoint } from '../../../client/checks/chain-progress.ts'
import {
  type CheckResult,
  type Checks,
  failed,
  notApplicable,
  notChecked,
  nothingFound,
  ok,
  orElse,
  warning,
} from '../../../client/checks/check-result.ts'
import { checkRunning } from '../../../client/checks/check-running-edge.ts'
import { isLeftOut } from '../../../client/checks/named-edges.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { featureSetting } from '../../../config/all-settings.ts'
import { contentSettings } from '../../../config/content-settings.ts'
import { listenAddresses, ownEndpoint } from '../../../config/listen-addresses.ts'
import { spareBytes } from '../../../content/io/disk-space.ts'
import { findFaultyFiles } from '../../../daemon/setting-files/setting-files.ts'
import { clockErrorText } from '../../../overlay/health/clock-vote.ts'
import { isEdgeUrls } from '../../../registry-contract/built-in/edge-urls.ts'
import { isPrivateNetwork } from '../../../registry-contract/deployment/known-chains.ts'
import { createChain } from '../../../registry-contract/io/chain-endpoint.ts'
import { nodesFrom } from '../../../registry-contract/io/request-proof.ts'
import type { EdgeState } from '../../../registry-contract/io/wallet/edge-transactions.ts'
import { billGas, claimGas } from '../../../registry-contract/payments/funds.ts'
import { firstAnswer } from '../../../registry-contract/sync/first-answer.ts'
import { isWithdrawn, requireNotWithdrawn } from '../../../services/chain/io/withdrawal-mark.ts'
import { lostIpv6Hint } from '../../../services/health/problems.ts'
import { compareClocks } from '../../../services/monitoring/io/compare-clocks.ts'
import { reachabilityApi } from '../../../services/reachability/api.ts'
import { checkCongestion } from './check-congestion.ts'
import { checkFirewall } from './check-firewall.ts'
import { checkPorts } from './check-ports.ts'
import { checkSandbox } from './check-sandbox.ts'
import { balanceText, missingText, readEdgeFunds } from './edge-funds.ts'
import { isLocalAddress, movedHint, ownAddresses } from './own-addresses.ts'
import { eachPart } from './server-parts.ts'

export interface CheckedEdge {
  readonly settings: Settings
  readonly folder: string
  /** Open chain, or the Fault from opening it. */
  readonly chain: OpenChain | Fault
  /** Address of the operator's wallet, if any. */
  readonly operator: string | undefined
  /** Undefined before the edge's first start. */
  readonly peerKey: string | undefined
  /** Any of these edges can check ports. */
  readonly others: readonly EdgeEndpoint[]
}

/** Only a clock that is behind the chain can be detected, because the newest block of an idle chain is old. */
const behindChainMsMax = 60_000

export const processCheck = 'process'

export class MachineCheck {
  readonly #edge: CheckedEdge
  /** Set by the check of the funds. */
  #isUnbonding = false

  constructor(edge: CheckedEdge) {
    this.#edge = edge
  }

  /** Runs all checks, in the order in which an operator would fix their problems. */
  async run(): Promise<CheckResult[]> {
    const { settings } = this.#edge
    const own = ownEndpoint(settings)
    const status = await callEdge(own, edgeApi.status, { timeoutMs: 3000 }).catch(() => undefined)
    const isReported = (kind: ProblemKind) => status?.problems?.some(problem => problem.kind === kind)
    const checks = [
      await this.#checkAddress(),
      ...(status === undefined
        ? [...(await checkFiles(settings)), ...(await this.checkSilentEdge())]
        : checkRunning(status, isEdgeUrls(settings['chain.rpc']), await this.#isLeftOut(status.address))),
      ...(await checkFirewall(settings)),
      ...(isReported('clock') ? [] : await this.checkClock()),
      ...(isReported('disk') ? [] : [await attempt('disk', () => this.#checkDisk(status))]),
      ...(await this.#checkChain(status)),
      checkAddOns(status),
      ...(await checkCongestion(status)),
      ...(await checkSandbox(settings, status)),
      ...(await eachPart(part => part.checks?.(settings, this.#edge.folder, status))).flat(),
    ]
    // The funds check already explains why DNS omits an edge that has left.
    const hasLeft = this.#isUnbonding || isWithdrawn(this.#edge.folder)
    const isExplained = hasLeft && checks.some(({ name, state }) => name === 'funds' && state === 'failed')
    return isExplained ? checks.filter(({ name }) => name !== 'reachability') : checks
  }

  /** Tries the ports only if no edge runs, because one that is starting has them or is about to open them. */
  async checkSilentEdge(): Promise<readonly CheckResult[]> {
    const { settings, others, folder } = this.#edge
    // Other users may not read the lock.
    const pid = await lockOwner(folder).catch(() => undefined)
    if (pid === undefined) return checkPorts(settings, others)
    const hint =
      'The edge may still be starting: run this command again in a minute. Otherwise, read its log, and restart it.'
    return [failed(processCheck, `process ${pid} uses ${folder}, but the edge does not answer`, hint)]
  }

  async #isLeftOut(address: string): Promise<boolean> {
    const ask = (edge: EdgeEndpoint) =>
      callEdge(edge, edgeApi.status, { timeoutMs: 2000 }).catch(() => undefined)
    return isLeftOut(address, await Promise.all(this.#edge.others.slice(0, 7).map(ask)))
  }

  async #checkAddress(): Promise<CheckResult> {
    const { settings, others, peerKey } = this.#edge
    const name = 'address'
    const address = settings['edge.address']
    const local = ownAddresses()
    const isMember = peerKey !== undefined && isEdgeUrls(settings['chain.rpc'])
    const missing = listenAddresses(settings).find(
      one => one !== '0.0.0.0' && !one.includes(':') && !local.includes(one),
    )
    if (missing !== undefined && !missing.startsWith('127.')) {
      const hint = isMember
        ? movedHint
        : `Correct edge.address. Behind NAT, set edge.listen to ${[...local.filter(isIPv4), '0.0.0.0'].join(' or ')}.`
      return failed(name, `this machine does not have the address ${missing}`, hint)
    }
    // Behind NAT, only other machines know the public address.
    const isTranslated = !local.includes(address) && !address.startsWith('127.')
    const ask = async (edge: EdgeEndpoint): Promise<string> =>
      (await callEdge(edge, reachabilityApi.ports, { timeoutMs: 2000 })).address.replace(/^::ffff:/, '')
    const seen = isTranslated
      ? await Promise.any(others.slice(0, 3).map(ask)).catch(() => undefined)
      : address
    if (seen !== undefined && seen !== address && !local.includes(seen)) {
      const what = `other edges see this machine at ${printableText(seen)}, and not at ${address}`
      return warning(name, what, isMember ? movedHint : 'If its address has changed, correct edge.address.')
    }
    for (const one of listenAddresses(settings))
      if (await isMissingIpv6(one))
        return warning(name, `this machine does not have the address ${one}`, lostIpv6Hint(isMember))
    if (seen === undefined && others.length > 0) return notChecked(name, `no other edge confirms ${address}`)
    if (!isLocalAddress(address)) return ok(name, address)
    return warning(
      name,
      `${address} is a private address`,
      'Only machines of the same network reach this edge.',
    )
  }

  async checkClock(): Promise<Checks> {
    const { chain, others } = this.#edge
    // The only server of a private network makes the blocks itself, so no other clock exists.
    if (others.length === 0 && !isFault(chain) && chain.addresses.builtIn) return notApplicable
    return [await attempt('clock', () => this.#compareClock())]
  }

  async #compareClock(): Promise<CheckResult> {
    const { chain, others } = this.#edge
    const name = 'clock'
    const hint = 'Start a time service.'
    const errorMs = await compareClocks(others, isFault(chain) ? [] : chain.endpoints)
    if (errorMs) return failed(name, clockErrorText(errorMs), hint)
    // The blocks of a private network have the time of its sequencer, which may have been wrong.
    const behindMs =
      isFault(chain) || chain.addresses.builtIn ? 0 : (await chain.reader.now()) * 1000 - Date.now()
    if (behindMs > behindChainMsMax)
      return failed(name, `the clock is ${Math.round(behindMs / 1000)} s behind the chain`, hint)
    if (errorMs === undefined && (others.length > 0 || isFault(chain)))
      return notChecked(name, 'no other edge tells its time')
    return ok(name, new Date().toISOString().slice(0, 19).replace('T', ' '))
  }

  async #checkDisk(status: EdgeStatus | undefined): Promise<CheckResult> {
    const { settings, folder } = this.#edge
    const name = 'disk'
    await mkdir(folder, { recursive: true })
    const free = await spareBytes(folder)
    if (free <= 0)
      return failed(name, `the disk of ${folder} is full`, 'Free some space: an edge keeps a reserve.')
    const fault = await tryWrite(folder)
    // The edge may run as another user.
    if (fault !== undefined && errorCodeOf(fault) !== 'EACCES')
      return failed(name, `the disk of ${folder} cannot be written (${fault.message})`, fault.hint)
    const wanted = settings['store.bytesMax']
    const unusedBytes = wanted - (status?.content.bytes ?? 0)
    // A limit that follows from the size of the disk says nothing about the space that sites need.
    if (free >= Math.min(unusedBytes, contentSettings['store.bytesMax'].default))
      return ok(name, `${sizeText(free)} free`)
    const hint = `The disk may be full before sites reach store.bytesMax (${sizeText(wanted)}).`
    return warning(name, `${sizeText(free)} free`, `${hint} Free some space if they need more.`)
  }

  async #checkEndpoint(chain: OpenChain, status: EdgeStatus | undefined): Promise<CheckResult> {
    const { settings } = this.#edge
    const name = 'endpoint'
    const { address, blockNumber } = chain.addresses.contracts.NameRegistry
    const hosts = chain.endpoints.map(({ host }) => host).join(', ')
    const frozen = await frozenEndpoint(chain, status === undefined ? [] : [status])
    if (frozen !== undefined)
      return (chain.endpoints.length > 1 ? warning : failed)(name, frozen.what, frozen.hint)
    if (chain.addresses.format === 1) return ok(name, hosts)
    const [hasHistory, proof] = await Promise.all([
      createChain(chain.rpc).hasLogs(blockNumber, address).catch(withoutFault),
      firstAnswer(chain.endpoints, rpc => nodesFrom(rpc, address, 'latest')([new Uint8Array(32)])).catch(
        withoutFault,
      ),
    ])
    // An edge that has a registry knows other edges from which to get missed blocks.
    const knowsEdges = settings['chain.snapshots'] !== '' || (status?.chain.height ?? -1) >= 0
    if (!hasHistory && (proof === undefined || !knowsEdges)) {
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

  async checkFunds(chain: OpenChain): Promise<CheckResult> {
    const { operator, peerKey, settings } = this.#edge
    const name = 'funds'
    if (operator === undefined)
      return failed(
        name,
        'there is no wallet',
        'An edge without a wallet is not registered, and DNS does not list it.',
      )
    const funds = await readEdgeFunds(chain, settings, operator, peerKey)
    const { eth, entry } = funds
    if (entry !== undefined) {
      this.#isUnbonding = entry.withdrawableAt !== 0
      const stake = checkStake(entry)
      const fee = funds.feeFor(Number(claimGas + billGas))
      if (stake.state !== 'ok' || eth >= fee) return stake
      const hint = `Send ETH to ${operator}. A transaction costs about ${amountText(fee)} ETH.`
      const what = `the wallet has ${amountText(eth, 'down')} ETH, so the edge cannot`
      return !featureSetting(settings, 'payments.prices')
        ? warning(name, `${what} register a new address`, hint)
        : failed(name, `${what} collect its earnings`, hint)
    }
    requireNotWithdrawn(this.#edge.folder)
    const [what, missing] = [`${operator} has ${balanceText(funds)}`, missingText(funds)]
    return missing === '' ? ok(name, what) : failed(name, what, `Send ${missing} to ${operator}.`)
  }

  async #checkChain(status: EdgeStatus | undefined): Promise<Checks> {
    const { chain, settings } = this.#edge
    if (isFault(chain)) {
      if (isEdgeUrls(settings['chain.rpc'])) return [failed('endpoint', chain.message, chain.hint)]
      const silentHint = 'Check chain.rpc. An edge serves the names that it knows meanwhile.'
      const hint = chain.code === 'chain/unreachable' ? silentHint : chain.hint
      return [failed('endpoint', chain.message, hint), notChecked('funds', 'it needs the chain')]
    }
    if (isPrivateNetwork(chain.addresses)) return [ok('endpoint', 'the built-in chain answers')]
    return [
      await attempt('endpoint', () => this.#checkEndpoint(chain, status)),
      await attempt('funds', () => this.checkFunds(chain)),
    ]
  }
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
  return failed('funds', 'the stake of this edge was slashed', hint)
}

/** A running edge reports its faulty files itself. */
async function checkFiles(settings: Settings): Promise<Checks> {
  const hint = 'Correct the file. The edge may not start without it.'
  const results = (await findFaultyFiles(settings)).map(({ what, preventsStart }) =>
    (preventsStart ? failed : warning)('file', printableText(what), hint),
  )
  return orElse(results, nothingFound)
}

/** A running edge may be another installation than this command. */
function checkAddOns(status: EdgeStatus | undefined): CheckResult {
  const missing = status?.missingAddOns ?? missingAddOns()
  if (missing.length === 0) return ok('add-ons', 'UDP in batches, sendfile')
  return warning('add-ons', `missing: ${printableText(missing.join(', '))}`, addOnHint)
}

async function attempt(name: string, check: () => Promise<CheckResult>): Promise<CheckResult> {
  try {
    return await check()
  } catch (error) {
    if (isFault(error)) return failed(name, error.message, error.hint)
    throw error
  }
}
