// Turns the edges that an owner names, or agrees to, into keys of the registry.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { hasFeature } from '../../base/api/features.ts'
import { isPeerKey } from '../../base/edge-list.ts'
import { Fault } from '../../base/fault.ts'
import { endpointOf } from '../../base/io/edge-client.ts'
import { counted } from '../../base/text/counted.ts'
import { trustedEdgesMax } from '../../services/trust/api.ts'
import { parseAdmission } from '../domains/give-secrets.ts'
import { readFeatures, requireFeature } from '../edges/edge-features.ts'
import { RegisteredKeys } from '../edges/registered-keys.ts'
import { countedEdges } from '../edges/registry-from-edges.ts'
import type { Ask, ConsentQuestion } from '../operations/question.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

export interface TrustChoice {
  /** The edges that a site of an open network trusts: IPv4 addresses or keys with commas, or `all` for today's. */
  readonly edges?: string | undefined
  readonly ask?: Ask<ConsentQuestion> | undefined
}

const describeEdge = ({ addresses, owner }: RegisteredEdge): string => `${addresses[0]} (operator ${owner})`

const isOnThisMachine = ({ addresses }: RegisteredEdge): boolean => addresses[0]?.startsWith('127.') === true

/** Without `edges`, proposes today's. Faults: input/invalid, input/declined, edge/failed, net/unreachable, chain/*. */
export async function chooseEdges(chain: OpenChain, name: string, choice: TrustChoice): Promise<string[]> {
  const named = choice.edges === undefined ? 'all' : parseAdmission(choice.edges)
  const edges = named === 'all' ? await todaysEdges(chain) : await namedEdges(chain, named)
  if (edges.length > trustedEdgesMax)
    throw new Fault('input/invalid', `${name} can trust ${trustedEdgesMax} edges, not ${edges.length}`, {
      hint: 'Name fewer with --edges ADDRESS,ADDRESS. `inxt status` lists the edges.',
    })
  if (choice.edges === undefined && !edges.every(isOnThisMachine)) await requireConsent(name, edges, choice)
  return edges.map(({ peerKey }) => peerKey).sort()
}

async function requireConsent(name: string, edges: readonly RegisteredEdge[], { ask }: TrustChoice) {
  const meaning =
    'Their operators can read its secrets, code, stored data and protected files, and get the keys of its domains.'
  const details = [`${name} needs edges that you trust. ${meaning}`, ...edges.map(describeEdge)]
  const text = `Trust ${counted(edges.length, 'edge')}, and none that joins later?`
  if (await ask?.({ kind: 'consent', details, text, needsPerson: true })) return
  const addresses = edges.map(({ addresses }) => addresses[0]).join(',')
  throw new Fault('input/declined', `${name} needs a list of trusted edges`, {
    meaning: `${meaning} Nothing was changed.`,
    hint:
      `Name them with --edges: some of ${addresses}, or all for these. ` +
      `If this command lacks the option, first run \`inxt trust ${name} --edges LIST\`.`,
  })
}

/** An edge without lists would pass secrets on to all others, so it is left out. */
async function todaysEdges(chain: OpenChain): Promise<RegisteredEdge[]> {
  const registered = await countedEdges(chain)
  // An edge of a devnet may be stopped for an experiment.
  if (registered.length > 0 && registered.every(isOnThisMachine)) return [...registered]
  const reports = await readFeatures(registered.map(endpointOf))
  const able = registered.filter((_, i) => hasFeature(reports[i]!.status ?? { version: '' }, 'trusted-edges'))
  const keys = await RegisteredKeys.read(chain, [...new Set(able.map(({ addresses }) => addresses[0]!))])
  const proven = able.filter(({ addresses, peerKey }) => keys.keyAt(addresses[0]!) === peerKey)
  if (proven.length > 0) return proven
  requireFeature(reports, 'trusted-edges')
  throw new Fault('net/unreachable', 'no registered edge answers')
}

async function namedEdges(chain: OpenChain, named: readonly string[]): Promise<RegisteredEdge[]> {
  const addresses = named.filter(item => !isPeerKey(item))
  const keys = await RegisteredKeys.read(chain, addresses)
  const edges = named.map(item => {
    const edge = keys.entryOf(isPeerKey(item) ? item : (keys.keyAt(item) ?? ''))
    if (edge !== undefined) return edge
    const what = isPeerKey(item)
      ? `no edge is registered with ${item}`
      : `no registered edge answers at ${item}`
    throw new Fault('input/invalid', what, {
      hint: '`inxt status` lists the edges. Name one that is down by its key.',
    })
  })
  const meaning = 'It would pass the secrets of the site on to all other edges.'
  requireFeature(await readFeatures(edges.map(endpointOf)), 'trusted-edges', { meaning })
  return [...new Set(edges)]
}
