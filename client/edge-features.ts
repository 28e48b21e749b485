// Finds the edges that lack a feature (base/api/features.ts), and says so in the same words everywhere.

import * as v from 'valibot'
import { edgeApi } from '../base/api/edge.ts'
import {
  type Announcement,
  type Feature,
  features,
  hasFeature,
  isBefore,
  oldestPeerRelease,
  releaseText,
} from '../base/api/features.ts'
import { Fault, type FaultCode, withoutFault } from '../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../base/io/edge-client.ts'
import { listed } from '../base/text/counted.ts'

/** As `readFeatures` and `edgeReports` return them. */
type Reports = readonly {
  readonly edge: { readonly address: string }
  readonly status: Announcement | undefined
}[]

export interface MissingFeature {
  readonly addresses: readonly string[]
  /** Such as `192.0.2.1 runs release 0.4.0, which lacks rules`. */
  readonly what: string
  readonly hint: string
}

const announcement = { ...edgeApi.status, response: v.pick(edgeApi.status.response, ['version', 'features']) }

/** Asks all edges at the same time. The status of one that does not answer is undefined. */
export function readFeatures(edges: readonly EdgeEndpoint[], timeoutMs = 3000): Promise<Reports> {
  return Promise.all(
    edges.map(async edge => ({
      edge,
      status: await callEdge(edge, announcement, { timeoutMs }).catch(withoutFault),
    })),
  )
}

/** Returns undefined if every edge that answered has the feature. An edge that did not answer is not counted. */
export function missingFeature(reports: Reports, feature: Feature): MissingFeature | undefined {
  const lacking = reports.flatMap(({ edge, status }) =>
    status === undefined || hasFeature(status, feature) ? [] : { address: edge.address, status },
  )
  if (lacking.length === 0) return undefined
  const { release, phrase } = features[feature]
  const sentences = [...Map.groupBy(lacking, ({ status }) => releaseText(status))].map(([text, edges]) => {
    const who = listed(edges.map(({ address }) => address))
    return `${who} ${edges.length === 1 ? 'runs' : 'run'} ${text}, which lacks ${phrase}`
  })
  const upgrade = `Upgrade ${lacking.length === 1 ? 'that edge' : 'these edges'} to release ${release} or later`
  const needsSteps = lacking.some(({ status }) => isBefore(status.version, oldestPeerRelease))
  return {
    addresses: lacking.map(({ address }) => address),
    what: sentences.join('; '),
    hint: needsSteps ? `${upgrade}, one release at a time.` : `${upgrade}.`,
  }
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
  const missing = missingFeature(reports, feature)
  if (missing === undefined) return
  const { code = 'edge/failed', meaning, override } = refusal
  const hint = override === undefined ? missing.hint : `${missing.hint} Or accept that with ${override}.`
  throw new Fault(code, missing.what, { meaning, hint })
}

/** `effect` is a sentence that says what goes wrong at an edge without the feature. */
export async function warnOfMissingFeature(
  request: {
    readonly network: { readonly edges: readonly EdgeEndpoint[] }
    onWarning?: ((text: string) => void) | undefined
  },
  feature: Feature,
  effect: string,
): Promise<void> {
  if (request.onWarning === undefined) return
  const missing = missingFeature(await readFeatures(request.network.edges), feature)
  if (missing !== undefined) request.onWarning(`${missing.what}. ${effect} ${missing.hint}`)
}

/** Names the edges that are too old to be in one network with an edge of this release. */
export function unsupportedEdges(reports: Reports): { what: string; hint: string }[] {
  return reports.flatMap(({ edge, status }) =>
    status !== undefined && isBefore(status.version, oldestPeerRelease)
      ? {
          what: `${edge.address} runs ${releaseText(status)}, which cannot share data with edges of this release`,
          hint: `Upgrade all edges to release ${oldestPeerRelease} first, one release at a time.`,
        }
      : [],
  )
}
