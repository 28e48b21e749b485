// Finds the edges that lack a feature (base/api/features.ts), and says so in the same words everywhere.

import {
  type Announcement,
  type Feature,
  features,
  hasFeature,
  isBefore,
  oldestPeerRelease,
  releaseText,
} from '../base/api/features.ts'
import { Fault, type FaultCode } from '../base/fault.ts'
import { listed } from '../base/text/counted.ts'

/** As `edgeReports` returns them. */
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
