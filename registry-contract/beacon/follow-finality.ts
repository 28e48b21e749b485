// Follows the newest final block with a light client. One honest beacon node is enough.
//
// Every message is verified before it is used. For missing steps the nodes are queried one after the other: a bootstrap
// once, one update for each period that was missed, then the newest finality update. The newest update is requested
// from all nodes, because a node that withholds it looks like one that does not have it yet. If no node answers, the
// last known block stays valid; its timestamp shows its age. Beacon API: "getLightClientBootstrap",
// "getLightClientUpdatesByRange", "getLightClientFinalityUpdate".

import { fromHex } from '../../base/bytes.ts'
import { assert, Fault, isFault } from '../../base/fault.ts'
import { printableText } from '../../base/text/printable-text.ts'
import type { HeaderWarning } from '../sync/header-sources.ts'
import { type BeaconNetwork, slotAt } from './beacon-networks.ts'
import { readBootstrap, readUpdate } from './decode-messages.ts'
import { createLightClient, type LightClient, periodOf } from './light-client.ts'

/** The unverified responses of a beacon node. Methods may throw Faults. */
export interface BeaconEndpoint {
  readonly host: string
  bootstrap(root: string): Promise<unknown>
  updates(period: number, count: number): Promise<unknown>
  finality(): Promise<unknown>
}

export interface FinalityOptions {
  readonly network: BeaconNetwork
  /** Trust anchor: root of a beacon block from the last week, as 0x and 64 digits. */
  readonly checkpoint: string
  readonly endpoints: readonly BeaconEndpoint[]
  readonly onWarning?: HeaderWarning
}

export interface Finality {
  /**
   * Returns the hash of the execution block that the newest final beacon block commits to. Throws `chain/unreachable`
   * if there is none yet.
   */
  finalHash(now: number): Promise<string>
  /** Returns a checkpoint for the next start, or undefined before the first answer. */
  checkpoint(): string | undefined
}

/** Minimum interval between requests of the same kind: one slot. A new block is final every 32 slots. */
const refreshMs = 12_000
/**
 * Weak subjectivity period, after which validators may have exited and can sign another history without penalty. The
 * Glamsterdam fork halves it (EIP-8061).
 */
const trustedMs = 7 * 24 * 3_600_000
/** At about 60 KB of JSON each. */
const updatesMax = 16

const advice = 'set chain.checkpoint to a newer one from a source that you trust'
const days = (ms: number): string => `${Math.floor(ms / 86_400_000)} days`

/**
 * The Beacon API wraps every answer in `{version, data}`. Fault `proof/invalid` if the node is on a fork that the
 * schedule has at another time: all its messages would seem to have invalid signatures.
 */
function dataOf({ config }: BeaconNetwork, answer: unknown): unknown {
  const { version, data } = (answer ?? {}) as { version?: unknown; data?: Record<string, unknown> }
  const header = (data?.['attested_header'] ?? data?.['header']) as
    | { beacon?: { slot?: unknown } }
    | undefined
  const slot = Number(header?.beacon?.slot)
  if (typeof version !== 'string' || !Number.isSafeInteger(slot)) return data
  const expected = config.getForkName(slot)
  if (version === expected) return data
  const what = `The beacon node has the fork ${printableText(version.slice(0, 20))} at slot ${slot}, not ${expected}.`
  // Only the message reaches the log, so it contains the remedy.
  const remedy = 'Update inxt, or set the start of the fork in chain.forks (resolver: --fork).'
  throw new Fault('proof/invalid', `${what} ${remedy}`)
}

export function createFinality(options: FinalityOptions): Finality {
  const { network, endpoints } = options
  const trustedRoot = fromHex(options.checkpoint)
  assert(trustedRoot?.length === 32, `checkpoint ${options.checkpoint}`)
  let client: LightClient | undefined
  let askedAt = -Infinity
  let asking: Promise<void> | undefined

  /** Runs `request`, and turns a Fault into a warning. */
  const attempt = async <Value>(host: string, request: () => Promise<Value>): Promise<Value | undefined> => {
    try {
      return await request()
    } catch (error) {
      if (!isFault(error)) throw error
      options.onWarning?.(host, error.message)
      return undefined
    }
  }

  const begin = async (slot: number): Promise<LightClient> => {
    for (const endpoint of endpoints) {
      const begun = await attempt(endpoint.host, async () => {
        const answer = await endpoint.bootstrap(options.checkpoint)
        return createLightClient(
          network.config,
          trustedRoot,
          readBootstrap(network.config, dataOf(network, answer)),
        )
      })
      if (!begun) continue
      const oldMs = (slot - begun.finalized().slot) * network.config.SLOT_DURATION_MS
      if (oldMs > trustedMs)
        options.onWarning?.(endpoint.host, `the checkpoint is ${days(oldMs)} old: ${advice}`)
      return begun
    }
    throw new Fault('chain/unreachable', `No beacon node knows the checkpoint ${options.checkpoint}.`)
  }

  /** Applies the valid updates of one range, up to the first invalid one. */
  const advance = async (client: LightClient, endpoint: BeaconEndpoint, slot: number): Promise<void> => {
    const count = Math.min(updatesMax, periodOf(slot) - client.period() + 1)
    const answer = await endpoint.updates(client.period(), count)
    if (!Array.isArray(answer) || answer.length > count)
      throw new Fault('bytes/malformed', 'The beacon node did not answer with a list of updates.')
    for (const one of answer) client.apply(readUpdate(network.config, 'update', dataOf(network, one)), slot)
  }

  /** Fetches the committees up to the present period, while any node has the next one. */
  const catchUp = async (client: LightClient, slot: number): Promise<void> => {
    for (const endpoint of endpoints) {
      let before = -1
      while (client.period() < periodOf(slot) && client.period() > before) {
        before = client.period()
        await attempt(endpoint.host, () => advance(client, endpoint, slot))
      }
    }
  }

  const newest = async (client: LightClient, slot: number): Promise<void> => {
    const requestFrom = (endpoint: BeaconEndpoint) =>
      attempt(endpoint.host, async () => {
        const answer = await endpoint.finality()
        client.apply(readUpdate(network.config, 'finality', dataOf(network, answer)), slot)
      })
    await Promise.all(endpoints.map(requestFrom))
  }

  const refresh = async (now: number): Promise<void> => {
    const slot = slotAt(network, now)
    client ??= await begin(slot)
    await catchUp(client, slot)
    await newest(client, slot)
    askedAt = now
  }

  return {
    async finalHash(now) {
      if (now - askedAt >= refreshMs) {
        asking ??= refresh(now).finally(() => {
          asking = undefined
        })
        await asking
      }
      return client!.finalized().executionHash
    },
    checkpoint: () => client?.finalized().root,
  }
}
