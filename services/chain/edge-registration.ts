// Keeps the entry of the edge in the EdgeRegistry: creates it at the first start, renews it, updates it when the edge
// has moved, and restores it after a server with a duplicate identity has replaced it and stopped.
//
// An edge without funds or without an endpoint still serves, and retries until it is registered.

import { join } from 'node:path'
import { backoffDelayMs } from '../../base/backoff.ts'
import { toHex } from '../../base/bytes.ts'
import { within } from '../../base/concurrency/within.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { delay, keepAliveClock, realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { removedHint } from '../../registry-contract/built-in/removed-hint.ts'
import type { Rpc } from '../../registry-contract/io/json-rpc.ts'
import type { EdgeAddress, SignByEdge } from '../../registry-contract/io/wallet/edge-transactions.ts'
import {
  type EdgeRegistration,
  registerInProcess,
} from '../../registry-contract/io/wallet/spawn-registration.ts'
import type { WalletKey } from '../../registry-contract/io/wallet/wallet.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import type { EdgeContext } from '../edge-context.ts'
import { entryElsewhere, findRunning } from '../health/duplicate-identity.ts'
import type { Problems } from '../health/problems.ts'
import type { ChainPart } from './chain-part.ts'
import { edgeAddressOf } from './edge-endpoint.ts'
import type { Renewals } from './follow-renewals.ts'
import { isWithdrawn, returnHint } from './io/withdrawal-mark.ts'
import { operatorKey } from './operator-key.ts'
import { EntryRenewal } from './renew-entry.ts'
import { readOriginal } from './restore-mark.ts'

export interface EdgeIdentity {
  readonly publicKey: Uint8Array
  readonly sign: SignByEdge
}

/** How long startup waits for the registration, which then continues in the background. */
const startMs = 30_000
const retryMsMin = 15_000
const retryMsMax = 600_000
/** Faults to retry. None keeps the edge from serving, and most can be fixed while it runs. */
const retried = [
  'chain/unreachable',
  'chain/reverted',
  'wallet/empty',
  'wallet/refused',
  'access/denied',
] as const

/** Registers this edge, or updates its entry, if there is a wallet. Throws Faults of the wallet's file. */
export async function registerEdge(
  context: EdgeContext,
  chain: ChainPart,
  identity: EdgeIdentity,
  problems: Problems,
): Promise<void> {
  const stopped = new AbortController()
  context.stack.defer(async () => stopped.abort())
  const update = (): Promise<void> => updateEntry(context, chain, identity, stopped)
  const { registry } = chain.follower
  const foreignEntry = (): EdgeEntry | undefined => {
    const entry = entryElsewhere(context.settings, registry, identity.publicKey)
    return entry?.address === context.settings['edge.address'] ? undefined : entry
  }
  // The names on disk may have been too old to show a duplicate identity at the start.
  const entry = foreignEntry()
  const hasDuplicate = entry !== undefined && (await findRunning(entry, registry)) === 'answers'
  if (!hasDuplicate) await update()
  watchEntry(context, registry, {
    problems,
    update,
    foreignEntry,
    wasHere: hasDuplicate || entry === undefined,
  })
  if (chain.renewals) startRenewing(context, chain, chain.renewals, identity, problems)
}

function startRenewing(
  context: EdgeContext,
  chain: ChainPart,
  renewals: Renewals,
  identity: EdgeIdentity,
  problems: Problems,
): void {
  const { settings, log, stack } = context
  const endpoint = edgeAddressOf(settings, `0x${toHex(identity.publicKey)}`)
  const renewal = new EntryRenewal({
    entry: () => currentEntry(chain, endpoint),
    chainTime() {
      const { fault, minedAt } = chain.follower.status()
      return fault === undefined ? minedAt : undefined
    },
    renewedAt: entry => renewals.renewedAt(entry),
    async renew({ owner }) {
      const key = await operatorKey({ ...context, log: { warn() {} } }, chain.addresses)
      if (key === undefined) throw new Fault('config/unreadable', 'the edge has no wallet')
      const registration = registrationOf(context, chain, endpoint, key)
      await registerInProcess({ ...registration, owner, isRenewal: true }, identity.sign)
      log.info('the entry of this edge is renewed')
      chain.follower.wake()
    },
    endpoint: () => healthyEndpoint(chain),
    chainId: chain.addresses.chainId,
    problems,
    now: realClock.now,
  })
  const onBug = (err: unknown): void => log.error({ err }, 'renewing the entry failed because of a bug')
  stack.defer(startInterval(watchMs, () => renewal.check(), onBug))
}

const watchMs = 2000
/** Time allowed for a replacement server to start. */
const restoreMs = 20_000
const restoreMsMax = 3_600_000

interface EntryWatch {
  readonly problems: Problems
  readonly update: () => Promise<void>
  /** Returns the entry of this edge's key if it names another address. */
  readonly foreignEntry: () => EdgeEntry | undefined
  /** Whether the entry has named this address. After a move it is stale until the edge reads its own transaction. */
  readonly wasHere: boolean
}

/** Reports an entry that was this edge's and now names another address, and restores it when nothing runs there. */
function watchEntry(
  { log, stack }: EdgeContext,
  registry: Registry,
  { problems, update, foreignEntry, wasHere }: EntryWatch,
): void {
  let restoreAt: number | undefined
  // The pause grows, so that two servers with one identity do not spend their funds on replacing the entry.
  let restores = 0
  const check = async (): Promise<void> => {
    const entry = foreignEntry()
    if (entry === undefined) {
      wasHere = true
      restoreAt = undefined
      problems.set('twin', undefined)
    }
    if (entry === undefined || !wasHere) return
    problems.set('twin', `another server with the identity of this edge has registered ${entry.address}`)
    if (restoreAt === undefined || (await findRunning(entry, registry)))
      restoreAt = realClock.now() + backoffDelayMs(restoreMs, restores, restoreMsMax)
    if (realClock.now() < restoreAt) return
    log.warn({ address: entry.address }, 'nothing runs at the registered address: restoring the entry')
    restores++
    restoreAt = undefined
    await update()
  }
  stack.defer(
    startInterval(watchMs, check, error => log.error({ what: String(error) }, 'restoring the entry failed')),
  )
}

async function updateEntry(
  context: EdgeContext,
  chain: ChainPart,
  identity: EdgeIdentity,
  stopped: AbortController,
): Promise<void> {
  const { log } = context
  const endpoint = edgeAddressOf(context.settings, `0x${toHex(identity.publicKey)}`)
  if (currentEntry(chain, endpoint)) return
  const key = await operatorKey(context, chain.addresses)
  if (key === undefined) return
  // A test restore must not take the entry of its original, unless it has the only copy of the registry.
  const mustWait = async (): Promise<boolean> =>
    (!chain.builtIn || chain.follower.registry.edges().some(({ peerKey }) => peerKey !== endpoint.peerKey)) &&
    (await readOriginal(context.folder)) !== undefined
  const waits = await mustWait()
  const registered = (async () => {
    while (!stopped.signal.aborted && (await mustWait())) await delay(watchMs, stopped.signal)
    for (let failures = 0; !stopped.signal.aborted; failures++) {
      try {
        if (currentEntry(chain, endpoint)) return
        const owner = await registerInProcess(registrationOf(context, chain, endpoint, key), identity.sign)
        return log.info({ owner }, 'this edge is registered')
      } catch (error) {
        // A later attempt would stake the withdrawn funds again, for another unbonding period.
        if (isFault(error, 'chain/edge-left')) return log.warn({ hint: error.hint }, error.message)
        if (chain.addresses.format === 1 && isFault(error, 'input/invalid')) return log.warn(error.message)
        if (!retried.some(code => isFault(error, code))) throw error
        const { message: what, hint } = error as Fault
        // An edge of a private network has no other usual reason to be without an entry.
        const isRefused = chain.builtIn && !isFault(error, 'chain/unreachable')
        // After a restore, the operator waits for this entry, which can be made only after the failover.
        if (chain.builtIn && !isRefused) failures = 0
        const retryMs = backoffDelayMs(retryMsMin, failures, retryMsMax)
        log.error(
          { what, hint: isRefused ? removedHint : hint, againInS: retryMs / 1000 },
          'this edge is not registered, so DNS does not list it',
        )
        await delay(retryMs, stopped.signal)
      }
      // A copy that was cut off reaches the chain and its original at the same time.
      const { registry } = chain.follower
      const entry = entryElsewhere(context.settings, registry, identity.publicKey)
      while (
        entry &&
        entry.address !== endpoint.address &&
        !stopped.signal.aborted &&
        (await findRunning(entry, registry))
      )
        await delay(watchMs, stopped.signal)
    }
  })()
  if (!waits) await within(keepAliveClock, startMs, registered)
  registered.catch(error => log.error({ what: String(error) }, 'registering this edge failed'))
}

/** Returns the entry of this edge if it has this endpoint. */
function currentEntry({ follower }: ChainPart, endpoint: Required<EdgeAddress>): EdgeEntry | undefined {
  const entry = follower.registry.edges().find(edge => edge.peerKey === endpoint.peerKey)
  return Object.entries(endpoint).every(([key, value]) => entry?.[key as keyof EdgeAddress] === value)
    ? entry
    : undefined
}

function registrationOf(
  { settings, folder }: EdgeContext,
  chain: ChainPart,
  endpoint: EdgeAddress,
  key: WalletKey,
): EdgeRegistration {
  const { addresses } = chain
  const { url } = healthyEndpoint(chain)
  const stake = BigInt(settings['chain.stakeInxt']) * 10n ** 18n
  const owner = settings['chain.owner'] === '' ? undefined : settings['chain.owner'].toLowerCase()
  // The built-in chain refuses a transaction or confirms it, and keeps none waiting.
  const sentFolder = chain.builtIn ? undefined : join(folder, 'transactions')
  return {
    url,
    chainId: addresses.chainId,
    key,
    addresses,
    place: endpoint,
    owner,
    stake,
    sentFolder,
    withdrawnHint: isWithdrawn(folder) ? returnHint(folder) : undefined,
  }
}

/** Returns the first endpoint that agrees with the others. */
function healthyEndpoint({ endpoints, follower }: ChainPart): Rpc {
  const good = follower.status().endpoints.filter(({ state }) => state === 'good')
  return endpoints.find(({ host }) => good.some(one => one.host === host)) ?? endpoints[0]!
}
