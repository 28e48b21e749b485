// The edges that a site trusts until its owner signs a list: those that were registered when lists were introduced.
//
// The first edge with this file takes them from the registry. Each later one copies them from the others, so that all
// agree on the replicas of a site. A network that had no names then has no such edges.

import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { sample } from '../../base/random.ts'
import { hex } from '../../base/schema.ts'
import { openJsonRequests } from '../../overlay/io/json-requests.ts'
import type { BaseHost } from '../host.ts'

export interface InheritedTrust {
  /** Returns the same set until the other edges have corrected it. */
  keys(): ReadonlySet<string>
  /** Whether the site had its present owner when this edge first started with lists. */
  isOlder(label: string): boolean
}

const keyList = v.array(hex(32))
const savedFile = v.object({
  version: v.literal(1),
  edges: keyList,
  /** Each as `LABEL OWNER`. */
  names: v.array(v.string()),
  isFinal: v.boolean(),
})

export const inheritedFile = 'inherited-trust.json'
const askedMax = 15
const retryMs = 2000
const roundsMax = 30
const idleMs = 3_600_000

export async function openInheritedTrust(
  host: BaseHost,
  onChange: (before: ReadonlySet<string>) => void,
): Promise<InheritedTrust> {
  const { peers, registry, sites } = host
  const file = await host.openStateFile(inheritedFile, {
    parse: json => (v.is(savedFile, json) ? [json] : undefined),
    text: (): string => JSON.stringify({ version: 1, edges: [...keys], names: [...names], isFinal }),
  })
  host.stack.defer(() => file.close())
  const [saved] = file.restored
  const names = new Set(saved?.names ?? Array.from(registry.names(), one => `${one.label} ${one.owner}`))
  const registered = names.size === 0 ? [] : peers.registered().map(({ peerKey }) => peerKey)
  // Today's edges may include strangers, so a lost file trusts nobody until other edges have replaced it.
  const isLost = host.damage.has(inheritedFile)
  const own = new Set(isLost ? registered : (saved?.edges ?? registered))
  let keys: ReadonlySet<string> = isLost ? new Set() : own
  let isFinal = !isLost && (saved?.isFinal ?? keys.size === 0)
  if (saved === undefined) file.write()

  const ask = openJsonRequests(peers.channel, host.log, {
    name: 'inherited-trust',
    request: v.object({}),
    response: v.object({ edges: keyList, isFinal: v.boolean() }),
    bytesMax: 1024 * 1024,
    timeoutMs: 5000,
    answer() {
      host.damage.requireIntact(inheritedFile, 'the edges of older sites')
      return { edges: [...keys], isFinal }
    },
  })
  let rounds = 0
  const compare = async (): Promise<void> => {
    if (isFinal || !peers.registered().some(({ peer }) => peer === peers.self)) return
    const others = peers.members().filter(({ peer }) => peer !== peers.self)
    if (others.length === 0) return
    const asked = sample(host.random, others, askedMax)
    const answers = await Promise.all(asked.map(({ peer }) => ask(peer, {}).catch(withoutFault)))
    const { final = [], open = [] } = Object.groupBy(
      answers.filter(answer => answer !== undefined),
      answer => (answer.isFinal ? 'final' : 'open'),
    )
    // Edges that start together must not outvote those that know.
    const known = agreedKeys(own, final, asked.length - open.length)
    if (isLost && known === undefined) return
    const before = keys
    const next = known ?? agreedKeys(own, open, asked.length) ?? keys
    if (next.symmetricDifference(keys).size > 0) keys = next
    isFinal = known !== undefined || ++rounds === roundsMax
    if (isFinal || keys !== before) file.write()
    if (keys !== before) onChange(before)
    if (isLost) await file.saved().then(() => host.damage.resolve(inheritedFile), withoutFault)
  }
  host.every(() => (isFinal ? idleMs : retryMs), 'comparing the edges of older sites', compare)
  return { keys: () => keys, isOlder: label => names.has(`${label} ${sites.ownerOf(label)}`) }
}

/**
 * Returns the own keys that the most common answer has too. Nobody can add an edge that way. One dishonest edge cannot
 * take over the sites either, because an answer that drops half of the keys needs a majority.
 */
export function agreedKeys(
  own: ReadonlySet<string>,
  answers: readonly { readonly edges: readonly string[] }[],
  askedCount: number,
): ReadonlySet<string> | undefined {
  const kept = answers.map(({ edges }) => own.intersection(new Set(edges)))
  const groups = [...Map.groupBy(kept, keys => [...keys].sort().join()).values()]
  const credible = groups.filter(group => 2 * group.length > askedCount || 2 * group[0]!.size > own.size)
  return credible.sort((a, b) => b.length - a.length || a[0]!.size - b[0]!.size)[0]?.[0]
}
