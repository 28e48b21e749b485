// Finds out by DNS queries which edges work as name servers of the suffix.

import { edgeApi } from '../../base/api/edge.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { addressText } from '../../base/ip-address.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { oldestDistinct } from '../../registry-contract/payments/choose-edges.ts'
import { types } from '../../resolver/wire/codes.ts'
import { hostOf, serversMax } from '../checks/delegation.ts'
import { byAge, type Candidate, serversWanted } from './choose-name-servers.ts'
import { hasAuthority, probeZone, queryAt } from './probe-zone.ts'

export interface ProbedZone {
  readonly suffix: string
  /** RDATA of the parent's DS set. */
  readonly ds: readonly Uint8Array[]
}

const timeoutMs = 3000
/** Edges probed at once. Newer ones are probed only if too few of these answer. */
const batchSize = 200
const peerCount = 3

async function ask(address: string, name: string, type: number, dnssecOk = false) {
  const answer = await queryAt({ address, port: 53 }, dnssecOk)(name, type).catch(withoutFault)
  return hasAuthority(answer) ? answer : undefined
}

/** Whether a validating resolver accepts the address of the suffix. Undefined if the server gives no answer. */
async function validates({ suffix, ds }: ProbedZone, address: string): Promise<boolean | undefined> {
  const isSigned = ds.length > 0
  const [probe, apex] = await Promise.all([
    probeZone(queryAt({ address, port: 53 }, isSigned), suffix, isSigned).catch(withoutFault),
    ask(address, suffix, types.A, isSigned),
  ])
  if (probe === undefined || probe.state === 'lame' || apex === undefined) return undefined
  if (!isSigned) return true
  const { checkSignatures } = await import('../checks/dnssec.ts')
  return probe.keys && checkSignatures(suffix, ds, [probe.keys, apex], Date.now() / 1000).state !== 'failed'
}

/** Whether a validating resolver would get answers for the suffix from this address. */
export async function answersFor(zone: ProbedZone, address: string): Promise<boolean> {
  // The next tenant of an address may run a parking server, which answers for every name.
  const [isValid, missing] = await Promise.all([
    validates(zone, address),
    ask(address, `missing.ns.${zone.suffix}`, types.A),
  ])
  return isValid === true && missing?.answers.length === 0
}

/** No route or endpoint causes this fault, and other edges do not notice it. */
async function signsWrongly(zone: ProbedZone, address: string): Promise<boolean> {
  return zone.ds.length > 0 && (await validates(zone, address)) === false
}

async function listsHost(server: string, host: string, address: string | undefined): Promise<boolean> {
  const { answers = [] } = (await ask(server, host, types.A)) ?? {}
  return answers.some(({ data }) => data.kind === 'address' && addressText(data.bytes) === address)
}

/** Whether at least half of `judges` have `server` among their live name servers. */
export async function isVouchedFor(
  zone: ProbedZone,
  { host, addresses: [address] }: NameServer,
  judges: readonly NameServer[],
): Promise<boolean> {
  const vouching = await filter(judges, judge => listsHost(judge.addresses[0]!, host, address))
  return vouching.length >= Math.max(1, judges.length / 2) && !(await signsWrongly(zone, address!))
}

export interface Probes {
  answers(edge: Candidate): Promise<boolean>
  provesKey(edge: Candidate): Promise<boolean>
  /** Whether the edge at `server` has `edge` among its live name servers. */
  lists(server: string, edge: Candidate): Promise<boolean>
}

export function probesOf(zone: ProbedZone): Probes {
  return {
    answers: edge => answersFor(zone, edge.address),
    provesKey: async edge => !!(await callEdge(edge, edgeApi.status, { timeoutMs }).catch(withoutFault)),
    lists: (server, edge) => listsHost(server, hostOf(zone.suffix, edge), edge.address),
  }
}

/**
 * Returns the candidates that answer, and that one of the oldest others lists as live. One is enough, and new entries
 * do not judge long-serving ones, so that they cannot push these out.
 */
export async function workingEdges(
  { answers, provesKey, lists }: Probes,
  candidates: readonly Candidate[],
  isDelegated: (edge: Candidate) => boolean,
): Promise<Candidate[]> {
  const queue = candidates.toSorted((a, b) => Number(isDelegated(b)) - Number(isDelegated(a)) || byAge(a, b))
  // Whoever rents the address of an abandoned entry must not inherit its age.
  const isPresent = async (edge: Candidate): Promise<boolean> =>
    (await answers(edge)) && (!edge.isLapsed || (await provesKey(edge)))
  const answering: Candidate[] = []
  while (queue.length > 0 && answering.length < serversWanted)
    answering.push(...(await filter(queue.splice(0, batchSize), isPresent)))
  answering.sort(byAge)
  const isListedBy = async (peers: readonly Candidate[], edge: Candidate): Promise<boolean> =>
    (await filter(peers, peer => lists(peer.address, edge))).length > 0
  const listed = await filter(answering, async edge => {
    const peers = answering.filter(
      peer => peer.address !== edge.address && (peer.isLongServing || !edge.isLongServing),
    )
    const oldest = peers.length > 0 ? peers.slice(0, peerCount) : [edge]
    if (await isListedBy(oldest, edge)) return true
    // The oldest few may belong to one stranger, who denies all others.
    const further = oldestDistinct(peers, serversMax).filter(peer => !oldest.includes(peer))
    return await isListedBy(further, edge)
  })
  return listed.length > 0 ? listed : filter(answering, edge => lists(edge.address, edge))
}

export async function filter<T>(items: readonly T[], test: (item: T) => Promise<boolean>): Promise<T[]> {
  const passes = await Promise.all(items.map(test))
  return items.filter((_, i) => passes[i])
}
