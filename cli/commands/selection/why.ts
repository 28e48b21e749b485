// `inxt why`: which edges DNS returns for a client, and why not others.

import type { WhyResponse } from '../../../base/api/edge.ts'
import { placeOfCountry } from '../../../base/geography/countries.ts'
import { findEdges, type NetworkOptions } from '../../../client/io/find-network.ts'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import { explainAnswer } from '../../../client/selection/explain-answer.ts'
import { edgeByOption } from '../../edge-option.ts'
import { createTerminal, printJson, type Terminal } from '../../terminal.ts'
import { printCountrySource } from '../usage/country-source.ts'

interface WhyOptions extends NetworkOptions {
  json: boolean
  client?: string
  country?: string
  edge?: string
}

type Candidate = WhyResponse['candidates'][number]

/** Faults: input/invalid for the name or the client, net/unreachable if no edge answers. */
export async function why(typed: string, options: WhyOptions): Promise<void> {
  const { client, country, json } = options
  const { edges, suffix } = await findEdges(options)
  const host = typed.includes('://') ? (URL.parse(typed)?.hostname ?? typed) : typed
  const name = host.replace(/\.localhost$/, `.${suffix}`)
  const asked = options.edge === undefined ? edges : [edgeByOption(edges, options.edge)]
  const { edge, answer } = await explainAnswer({ network: { edges: asked }, name, client, country })
  if (json) return printJson({ edge: edge.address, ...answer })
  print(createTerminal(), edge, answer)
  if (answer.area !== undefined) await printCountrySource({ edges: [edge] })
}

const largeCountryKm = 1000

const sources: Readonly<Record<string, string>> = {
  map: 'The client map of this edge assigns this subnet to specific edges.',
  measurements: 'Edges are ranked by round-trip time from this area, measured or else estimated.',
  geography: 'No edge has measured this area yet, so edges are ranked by geographic distance.',
  'distance from this edge':
    'The location of the clients or the edges is unknown, so edges are ranked by distance from this edge.',
} as const

function print(terminal: Terminal, edge: NetworkEdge, answer: WhyResponse): void {
  const { name, client, area, source, addresses, candidates } = answer
  const where = area === undefined || area === client ? client : `${client} (${area})`
  terminal.line(`\n  Edge ${edge.number} (${edge.address}) answers queries for ${name} from ${where} with:`)
  terminal.line(`  ${addresses.length === 0 ? terminal.paint('yellow', 'no address') : addresses.join(', ')}`)
  terminal.line(`\n  ${sources[source] ?? source}\n`)
  const hasEvidence = candidates.some(({ reputation }) => reputation.evidence.length > 0)
  const distance = source === 'distance from this edge' ? 'from this edge' : 'from the client'
  terminal.table(
    ['edge', 'in answer', 'why', distance, 'load', 'reputation', ...(hasEvidence ? ['evidence'] : [])],
    candidates.map(candidate => [
      candidate.address,
      candidate.isChosen ? terminal.paint('green', 'yes') : 'no',
      candidate.isTried ? `${candidate.reason}, tried in a few answers` : candidate.reason,
      distanceText(candidate),
      candidate.load === null ? '' : `${Math.round(100 * candidate.load)} %`,
      candidate.reputation.score.toFixed(2),
      evidenceText(candidate),
    ]),
  )
  for (const { address } of candidates.filter(({ isBehind }) => isBehind))
    terminal.line(
      `\n  The Ethereum endpoints of ${address} fail or lag, so it depends on other edges for names.`,
    )
  if ((placeOfCountry(client)?.radiusKm ?? 0) > largeCountryKm)
    terminal.line(
      `\n  With a city-level database, other regions of ${client} may get other edges. Try --client.`,
    )
  if (answer.namesFrom === 'records')
    terminal.line('  This answer uses names from the P-Grid, with block headers that other edges attest.')
  terminal.line()
}

function distanceText({ rttMs, isMeasured }: Candidate): string {
  if (rttMs === null) return 'unknown'
  return `${rttMs.toFixed(1)} ms${isMeasured ? ', measured' : ', estimated'}`
}

function evidenceText({ reputation: { evidence } }: Candidate): string {
  return evidence
    .map(({ kind, count, at }) => `${count} × ${kind}, ${durationText(Math.max(0, Date.now() - at))} ago`)
    .join('; ')
}
