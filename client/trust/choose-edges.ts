// Turns the edges that an owner names, or agrees to, into keys of the registry.

import type { RegisteredEdge } from '../../base/api/edge.ts'
import { UnknownRouteFault } from '../../base/api/response.ts'
import { isPeerKey } from '../../base/edge-list.ts'
import { asFault, Fault, isFault } from '../../base/fault.ts'
import { callEdge, endpointOf } from '../../base/io/edge-client.ts'
import { counted } from '../../base/text/counted.ts'
import { trustApi, trustedEdgesMax } from '../../services/trust/api.ts'
import { parseAdmission } from '../domains/give-secrets.ts'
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
  const edges = named === 'all' ? await todaysEdges(chain, name) : await namedEdges(chain, name, named)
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

function readLists(edges: readonly RegisteredEdge[], name: string) {
  const call = { params: { name }, timeoutMs: 3000 }
  return Promise.all(edges.map(edge => callEdge(endpointOf(edge), trustApi.read, call).catch(asFault)))
}

/** An edge without lists would pass secrets on to all others. One that is down is not counted. Fault edge/failed. */
export async function requireLists(edges: readonly RegisteredEdge[], name: string): Promise<void> {
  for (const answer of await readLists(edges, name)) if (answer instanceof UnknownRouteFault) throw answer
}

/** Leaves out the edges that do not show that they take lists. */
async function todaysEdges(chain: OpenChain, name: string): Promise<RegisteredEdge[]> {
  const registered = await countedEdges(chain)
  // An edge of a devnet may be stopped for an experiment.
  if (registered.length > 0 && registered.every(isOnThisMachine)) return [...registered]
  const answers = await readLists(registered, name)
  const able = registered.filter((_, i) => !isFault(answers[i]))
  const keys = await RegisteredKeys.read(chain, [...new Set(able.map(({ addresses }) => addresses[0]!))])
  const proven = able.filter(({ addresses, peerKey }) => keys.keyAt(addresses[0]!) === peerKey)
  if (proven.length > 0) return proven
  const unknown = answers.find(answer => answer instanceof UnknownRouteFault)
  throw unknown ?? new Fault('net/unreachable', 'no registered edge answers')
}

async function namedEdges(
  chain: OpenChain,
  name: string,
  named: readonly string[],
): Promise<RegisteredEdge[]> {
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
  await requireLists(edges, name)
  return [...new Set(edges)]
}
