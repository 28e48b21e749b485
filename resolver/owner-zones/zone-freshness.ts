// Compares the signatures of a served zone with the clock. The edge logs each change of the result once.

import type { Validity } from '../dnssec/rrsig.ts'
import { type Freshness, lifetimeOf } from '../dnssec/validate-zone.ts'

/** `early`: signatures begin in the future, so this clock or the signer's is wrong. */
export type ZoneFreshness = Freshness | 'early'

export const freshnessTexts: Record<Exclude<ZoneFreshness, 'fresh'>, string> = {
  warning: "a third of the lifetime of a zone's signatures is left",
  alarm: "a tenth of the lifetime of a zone's signatures is left",
  expired: 'signatures of a zone have expired, so validating resolvers reject it',
  early: 'signatures of a zone are not valid yet; check the clock',
}

/** An unsigned zone is `fresh` and has no `endsAt`, which is in ms since the epoch. */
export function freshnessOf(
  spans: readonly Validity[],
  nowS: number,
): { freshness: ZoneFreshness; endsAt: number | undefined } {
  if (spans.length === 0) return { freshness: 'fresh', endsAt: undefined }
  const { freshness, endsAtS } = lifetimeOf(spans, nowS)
  const isEarly = spans.some(({ inceptionAtS }) => ((inceptionAtS - nowS) | 0) > 0)
  return { freshness: isEarly ? 'early' : freshness, endsAt: endsAtS * 1000 }
}
