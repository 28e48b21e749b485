// Finds the edges that are too old or lack a feature (base/api/features.ts), and says so in the same words.

import * as v from 'valibot'
import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import {
  type Announcement,
  type Feature,
  features,
  hasFeature,
  isOutdated,
  oldestPeerRelease,
  releaseText,
} from '../../base/api/features.ts'
import { Fault, type FaultCode, withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { listed } from '../../base/text/counted.ts'

/** As `readFeatures` and `edgeReports` return them. */
type Reports = readonly {
  readonly edge: { readonly address: string }
  readonly status: Announcement | undefined
}[]

export interface MissingFeature {
  readonly addresses: readonly string[]
  /** Such as `192.0.2.1 runs release 0.8.0, which lacks home edges`. */
  readonly what: string
  readonly hint: string
}

const announcement = {
  ...edgeApi.status,
  response: v.pick(edgeApi.status.response, ['version', 'features', 'peerFeatures']),
}

/** Asks all edges at the same time. The status of one that does not answer is undefined. */
export function readFeatures(edges: readonly EdgeEndpoint[], timeoutMs = 3000) {
  return Promise.all(
    edges.map(async edge => ({
      edge,
      status: await callEdge(edge, announcement, { timeoutMs }).catch(withoutFault),
    })),
  )
}

/** Works like `readFeatures`, but an edge that does not answer gets the latest status that the others remember. */
export async function recallFeatures(edges: readonly EdgeEndpoint[]): Promise<Reports> {
  const reports = await readFeatures(edges)
  const remembered = reports.flatMap(({ status }) => status?.peerFeatures ?? [])
  remembered.sort((a, b) => b.startedAt - a.startedAt)
  return reports.map(({ edge, status }) => ({
    edge,
    status: status ?? remembered.find(({ address }) => address === edge.address),
  }))
}

/** Returns undefined if every edge that answered has the feature. An edge that did not answer is not counted. */
export function missingFeature(reports: Reports, feature: Feature): MissingFeature | undefined {
  const { release, phrase } = features[feature]
  const found = describe(reports, status => !hasFeature(status, feature), `lacks ${phrase}`)
  if (found === undefined) return undefined
  const hint = `Upgrade ${found.addresses.length === 1 ? 'that edge' : 'these edges'} to release ${release} or later.`
  return { ...found, hint: outdatedEdges(reports)?.hint ?? hint }
}

/** Names the edges that are too old to work with this release. An edge that did not answer is not counted. */
export function outdatedEdges(reports: Reports): MissingFeature | undefined {
  const found = describe(reports, ({ version }) => isOutdated(version), 'is too old for this release')
  const hint = `Upgrade all edges to release ${oldestPeerRelease} first, one release at a time.`
  return found && { ...found, hint }
}

/** On an open network, the edge of another operator stops a protection only if it would ignore that. */
export function ignoresRules({ status }: { readonly status: EdgeStatus | undefined }): boolean {
  return status !== undefined && !status.content.enforcesRules
}

function describe(reports: Reports, isMeant: (status: Announcement) => boolean, predicate: string) {
  const meant = reports.flatMap(({ edge, status }) =>
    status !== undefined && isMeant(status) ? { address: edge.address, status } : [],
  )
  if (meant.length === 0) return undefined
  const sentences = [...Map.groupBy(meant, ({ status }) => releaseText(status))].map(([text, edges]) => {
    const who = listed(edges.map(({ address }) => address))
    return `${who} ${edges.length === 1 ? 'runs' : 'run'} ${text}, which ${predicate}`
  })
  return { addresses: meant.map(({ address }) => address), what: sentences.join('; ') }
}

interface Refusal {
  /** Defaults to `edge/failed`. */
  readonly code?: FaultCode
  /** What would go wrong at these edges, and what has been changed so far. */
  readonly meaning?: string
  /** The option with which the user accepts that. */
  readonly override?: string
}

/** Throws a Fault that names the edges without the feature, their release, and the release that brought it. */
export function requireFeature(reports: Reports, feature: Feature, refusal: Refusal = {}): void {
  refuse(missingFeature(reports, feature), refusal)
}

/** Throws a Fault that names the edges that are too old, and the release to install first. */
export function refuseOutdated(reports: Reports, refusal: Refusal = {}): void {
  refuse(outdatedEdges(reports), { meaning: 'Nothing was changed.', ...refusal })
}

/** Throws as `refuseOutdated`. An offline edge counts with the release that the others remember. */
export async function requireCurrentEdges(edges: readonly EdgeEndpoint[], refusal?: Refusal): Promise<void> {
  refuseOutdated(await recallFeatures(edges), refusal)
}

function refuse(missing: MissingFeature | undefined, refusal: Refusal): void {
  if (missing === undefined) return
  const { code = 'edge/failed', meaning, override } = refusal
  const hint = override === undefined ? missing.hint : `${missing.hint} Or accept that with ${override}.`
  throw new Fault(code, missing.what, { meaning, hint })
}

/** Warns where a refusal would do more harm, as for a revocation. `effect` says what may go wrong at these edges. */
export async function warnOfOutdatedEdges(
  request: {
    readonly network: { readonly edges: readonly EdgeEndpoint[] }
    onWarning?: ((text: string) => void) | undefined
  },
  effect: string,
): Promise<void> {
  if (request.onWarning === undefined) return
  const missing = outdatedEdges(await readFeatures(request.network.edges))
  if (missing !== undefined) request.onWarning(`${missing.what}. ${effect} ${missing.hint}`)
}

/** Works like `outdatedEdges`, with one entry for each edge. */
export function unsupportedEdges(reports: Reports): MissingFeature[] {
  return reports.flatMap(report => outdatedEdges([report]) ?? [])
}
