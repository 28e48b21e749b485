// Explains a DNS answer: which edges a client gets for a site, and why not others.
//
// The addresses come from the responder itself, so they include what an owner signed. Round trips are those of a whole
// area, so nothing is said about a single client (docs/design/steering.md).

import type { WhyResponse } from '../../base/api/edge.ts'
import type { SelectionReason } from '../../base/api/selection-reasons.ts'
import { Fault } from '../../base/fault.ts'
import { placeOfCountry } from '../../base/geography/countries.ts'
import { addressText, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import type { Faults } from '../../overlay/health/verdicts.ts'
import type { Withdrawals } from '../../overlay/health/withdrawals.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { Respond } from '../../resolver/authoritative/responder.ts'
import { flat } from '../../resolver/selection/allowance.ts'
import { noArea } from '../../resolver/selection/areas.ts'
import { networkBitsOf } from '../../resolver/selection/client-network.ts'
import { type ClientPrefix, networkOf, prefixText } from '../../resolver/selection/client-subnet.ts'
import { types } from '../../resolver/wire/codes.ts'
import { optionCodes, optRecord } from '../../resolver/wire/edns.ts'
import { decodeMessage, encodeMessage, rcodeOf } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import type { LiveEdge } from '../live-edges.ts'
import { shareOf } from '../reputation/edge-scores.ts'
import type { EdgeReputation } from '../reputation/reputation.ts'
import type { ClientDescription } from './choose-edges.ts'
import { steadinessOf } from './named-edges.ts'
import type { EdgeSelector } from './select-edges.ts'

type Candidate = WhyResponse['candidates'][number]

export interface WhyOptions {
  /** Domain appended to a name without a dot. */
  readonly suffix: string
  readonly respond: Respond
  readonly clients: Pick<EdgeSelector, 'explain' | 'loads'>
  /** The three functions return the edges that serve, those that are alive, and all registered ones. */
  readonly serving: () => readonly LiveEdge[]
  readonly members: () => readonly LiveEdge[]
  readonly registered: () => readonly LiveEdge[]
  readonly namedFor: (label: string) => readonly LiveEdge[]
  readonly faultsOf: (peer: PeerId) => Faults
  readonly withdrawals: Pick<Withdrawals, 'of'>
  readonly reputationOf: (peer: PeerId) => EdgeReputation
}

/** The limit applies to the edges that DNS could choose, and again to those that were left out before. */
const candidatesMax = 32
/** An edge gets fewer clients above this load (resolver/selection/edge-capacity.ts). */
const overloaded = 0.8

/** A `country` takes the place of `client`. Throws Fault `input/invalid` for an invalid name, address or country. */
export function explainAnswer(
  options: WhyOptions,
  name: string,
  client: string,
  country?: string,
): WhyResponse {
  if (country !== undefined && placeOfCountry(country) === undefined)
    throw new Fault('input/invalid', `"${country.slice(0, 60)}" is not the code of a country`, {
      hint: 'Use the two letters of ISO 3166-1, such as JP or GB.',
    })
  const octets = parseIpv4(client) ?? parseIpv6(client)
  if (octets === undefined) throw new Fault('input/invalid', `"${client.slice(0, 60)}" is not an IP address`)
  const network = networkOf(octets, networkBitsOf(octets))
  const host = name.includes('.') ? name : `${name}.${options.suffix}`
  const description = options.clients.explain(country ?? network, () =>
    addressesFor(options.respond, host, network),
  )
  const addresses = description.answer
  const serving = options.serving()
  const isNamed = ({ address, ipv6 }: LiveEdge): boolean =>
    addresses.includes(address) || addresses.includes(ipv6)
  const distance = ({ peer }: LiveEdge): number =>
    description.distanceTo(peer).rttMs ?? Number.POSITIVE_INFINITY
  const chosenFrom = [...serving]
    .sort((a, b) => Number(isNamed(b)) - Number(isNamed(a)) || distance(a) - distance(b))
    .slice(0, candidatesMax)
    .sort((a, b) => distance(a) - distance(b))
  const label = host.slice(0, -1 - options.suffix.length)
  const admitted = new Set(options.namedFor(label).map(({ peer }) => peer))
  const steadiness = (edge: LiveEdge): number =>
    admitted.size > 1 ? steadinessOf(edge, options.withdrawals) : 1
  const reasonServing = (edge: LiveEdge): SelectionReason => {
    if (!admitted.has(edge.peer)) return reasonNotAdmitted(edge, label, options)
    if (isNamed(edge) || steadiness(edge) === 1)
      return reasonOf(edge, description, options, serving.filter(isNamed))
    if (edge.isSilent) return 'suspected'
    return steadiness(edge) === 0 ? 'waiting after repeated failures' : 'returning after a failure'
  }
  const peers = new Set(serving.map(({ peer }) => peer))
  const leftOut = options.registered().filter(({ peer }) => !peers.has(peer))
  const alive = new Set(options.members().map(({ peer }) => peer))
  const candidateOf = (edge: LiveEdge, reason: SelectionReason): Candidate => {
    const { rttMs = null, isMeasured } = description.distanceTo(edge.peer)
    const load = options.clients.loads.loadOf(edge.peer)?.load
    const isChosen = isNamed(edge)
    const reputation = options.reputationOf(edge.peer)
    return {
      address: edge.address,
      peer: edge.peer,
      isChosen,
      reason,
      ...(description.choice.tried?.includes(edge) && { isTried: true }),
      share: admitted.has(edge.peer) ? shareOf(reputation.score) * steadiness(edge) : 0,
      reputation,
      rttMs: rttMs && round(rttMs, 10),
      isMeasured,
      ...(options.withdrawals.of(edge.peer)?.hasOldRights && { isBehind: true }),
      load: load === undefined ? null : round(load, 100),
    }
  }
  const reasonLeftOut = ({ peer }: LiveEdge): SelectionReason => {
    if (!alive.has(peer)) return 'not alive'
    if (options.reputationOf(peer).excluded) return 'excluded for its reputation'
    const { closed, failing } = options.faultsOf(peer)
    if (closed.length > 0) return 'ports closed'
    if (failing.length > 0) return 'fails its probes'
    const { hasWrongClock, hasOldChain, lacksZones } = options.withdrawals.of(peer) ?? {}
    if (hasWrongClock) return 'wrong clock'
    return hasOldChain && !lacksZones ? 'behind the chain' : 'starting'
  }
  return {
    name: host,
    client: country ?? prefixText(network),
    ...(description.area !== noArea && { area: description.area }),
    source: sourceOf(description, serving),
    addresses,
    candidates: [
      ...chosenFrom.map(edge => candidateOf(edge, reasonServing(edge))),
      ...leftOut.slice(0, candidatesMax).map(edge => candidateOf(edge, reasonLeftOut(edge))),
    ],
  }
}

function reasonNotAdmitted(
  { peer }: LiveEdge,
  label: string,
  { withdrawals, faultsOf }: WhyOptions,
): SelectionReason {
  const withdrawal = withdrawals.of(peer)
  if (withdrawal?.deniedSites.includes(label)) return 'refused by its operator'
  if (withdrawal?.unpaidSites?.includes(label)) return 'not paid by the owner'
  if (withdrawal?.incompleteSites.includes(label)) return 'cannot serve all of the site'
  if (faultsOf(peer).sites.includes(label)) return 'fails or is stale for the site'
  return 'not admitted by the owner'
}

function sourceOf(
  { choice, area, distanceTo }: ClientDescription,
  edges: readonly LiveEdge[],
): WhyResponse['source'] {
  if (choice.source === 'map') return 'map'
  if (area === noArea) return 'distance from this edge'
  return edges.some(({ peer }) => distanceTo(peer).isMeasured) ? 'measurements' : 'geography'
}

function round(value: number, parts: number): number {
  return Math.round(parts * value) / parts
}

function reasonOf(
  edge: LiveEdge,
  { choice }: ClientDescription,
  { clients, reputationOf }: WhyOptions,
  named: readonly LiveEdge[],
): SelectionReason {
  const { preferred } = choice
  const isPreferred = preferred.includes(edge)
  if (named.includes(edge)) {
    if (!isPreferred) return 'fallback'
    return choice.source === 'map' ? 'operator map' : choice.source === 'plan' ? 'shares load' : 'nearest'
  }
  const state = clients.loads.loadOf(edge.peer)
  if ((state?.load ?? 0) > overloaded) return 'overloaded'
  if (choice.source === 'plan' && state?.price?.max === flat.max) return 'saves its traffic allowance'
  if (!isPreferred) return 'farther'
  if (shareOf(reputationOf(edge.peer).score) < 1) return 'smaller share for its reputation'
  // An answer has edges of later bands only after all of the first one, unless the owner did not sign them.
  return named.some(other => !preferred.includes(other)) ? 'not signed by the owner' : 'takes turns'
}

/** Queries as a resolver would for this client. The result is empty without such a site, or without an edge. */
function addressesFor(respond: Respond, host: string, { octets, bits }: ClientPrefix): string[] {
  const family = octets.length === 4 ? 1 : 2
  const subnet = Uint8Array.of(0, family, bits, 0, ...octets.subarray(0, bits / 8))
  const options = [{ code: optionCodes.subnet, bytes: subnet }]
  const edns = { udpBytesMax: 4096, version: 0, dnssecOk: false, rcodeHigh: 0, options }
  const query = encodeMessage({
    id: 0,
    flags: 0,
    questions: [{ name: parseName(host), type: types.A, class: 1 }],
    answers: [],
    authorities: [],
    additionals: [optRecord(edns)],
  })
  const packet = respond(query, { address: '127.0.0.1', port: 53 }, 'tcp')
  const answer = packet && decodeMessage(packet)
  if (answer === undefined || rcodeOf(answer) === 5)
    throw new Fault('input/invalid', `this edge does not serve ${host}`)
  if (rcodeOf(answer) === 3)
    throw new Fault('input/invalid', `there is no site ${host}`, {
      hint: 'Check the spelling. `inxt publish` creates a site.',
    })
  return answer.answers.flatMap(({ type, data }) =>
    type === types.A && data.kind === 'address' ? [addressText(data.bytes)] : [],
  )
}
