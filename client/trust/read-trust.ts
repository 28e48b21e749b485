// Reads which edges a site of an open network trusts, without believing any single edge.

import { setTimeout } from 'node:timers/promises'
import { UnknownRouteFault } from '../../base/api/response.ts'
import type { ResponseOf } from '../../base/api/route.ts'
import { Fault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { isPlausibleTime } from '../../base/ordered-time.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import type { Scope } from '../../registry-contract/signed/access-rules.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { type TrustList, trustApi, trustText } from '../../services/trust/api.ts'
import { readRights, type SiteRights, scopesOf } from '../access/rights.ts'
import { graceMs, withGrace } from '../domains/ask-with-grace.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export interface Trust {
  readonly keys: readonly string[]
  /** When the list was signed, in ms since the epoch. Undefined for the edges that an older site has inherited. */
  readonly at: number | undefined
}

export class DisputedTrustFault extends Fault {
  /** What a new list replaces: the edges of all lists, and their latest time. */
  readonly replaced: Trust

  constructor(name: string, lists: readonly TrustList[]) {
    super('edge/failed', `the edges disagree about which of them ${name} trusts`, {
      meaning: 'Some have a list whose signer does not have the right to it today.',
      hint: `Sign the list again: inxt trust ${name} --edges LIST`,
    })
    const times = lists.map(({ at }) => at).filter(at => isPlausibleTime(at, Date.now()))
    this.replaced = { keys: [...new Set(lists.flatMap(({ edges }) => edges))], at: Math.max(0, ...times) }
  }
}

type Answer = ResponseOf<typeof trustApi.read>

const askedMax = 8
const timeoutMs = 5000

/** Returns undefined if the owner has yet to choose. Faults: edge/failed, net/unreachable, chain/*. */
export async function readTrust(
  chain: OpenChain,
  edges: readonly EdgeEndpoint[],
  name: string,
): Promise<Trust | undefined> {
  const rights = await readRights(chain, name)
  if (rights.isFree) return undefined
  const channel = await PrivateEdges.open(chain)
  const network = networkIdOf(chain.addresses)
  const answers: Answer[] = []
  let unknown: Fault | undefined
  const hasProof = ({ list }: Answer): boolean =>
    list !== undefined && isSigned(list, name, network) && rights.refusal(list.by, 'trust') === undefined
  await withGrace(
    edges.slice(0, askedMax),
    // Otherwise the nearest edge could decide alone, by answering first.
    signal => setTimeout(answers.some(hasProof) ? graceMs : timeoutMs, undefined, { signal }).catch(() => {}),
    async (edge, signal) => {
      const call = { params: { name }, timeoutMs, signal }
      const answer = await callEdge(channel.encrypted(edge), trustApi.read, call).catch(error => {
        if (error instanceof UnknownRouteFault) unknown = error
        throw error
      })
      answers.push(answer)
    },
  )
  const { delegate } = rights.record
  const scopes = answers.some(({ list }) => list?.by === delegate)
    ? await scopesOf(chain, name, delegate)
    : []
  if (answers.length > 0) return trustIn(answers, name, network, rights, scopes)
  throw unknown ?? new Fault('net/unreachable', `no edge says which edges ${name} trusts`)
}

const isSigned = (list: TrustList, name: string, network: string): boolean =>
  signerOfText(trustText(network, name, list), list.signature) === list.by

/**
 * A signature proves a list while its signer has the right. Anything else counts only as far as all edges agree, so
 * one honest answer keeps an edge from adding itself. `scopes` are those of the deploy key. Fault edge/failed.
 */
export function trustIn(
  answers: readonly Answer[],
  name: string,
  network: string,
  { record, refusal }: Pick<SiteRights, 'refusal'> & { readonly record: { readonly owner: string } },
  scopes: readonly Scope[] = [],
): Trust | undefined {
  const isProven = (list: TrustList): boolean =>
    refusal(list.by, 'trust', scopes) === undefined ||
    answers.every(other => other.list?.signature === list.signature)
  const lists = answers
    .flatMap(({ list }) => list ?? [])
    .filter(list => list.owner === record.owner.toLowerCase() && isSigned(list, name, network))
  const latest = lists.toSorted((a, b) => b.at - a.at).find(isProven)
  const holdersOf = ({ signature }: TrustList): number =>
    lists.filter(one => one.signature === signature).length
  // A removed edge may show the list from before its removal, and the signer of the next one may have left since.
  const isOutvoted = latest && lists.some(one => one.at > latest.at && holdersOf(one) > holdersOf(latest))
  if (latest !== undefined && !isOutvoted) return { keys: latest.edges, at: latest.at }
  // Taken for a site without a list, it would get all of today's edges from the next script with `--edges all`.
  if (lists.length > 0) throw new DisputedTrustFault(name, lists)
  const keys = answers[0]?.inherited?.filter(key =>
    answers.every(({ inherited }) => inherited?.includes(key)),
  )
  return keys?.length ? { keys, at: undefined } : undefined
}
