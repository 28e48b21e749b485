// Finds the edges whose place cannot be true, given the round trips between edges. Databases often put the address of a
// cloud server in the country of its provider.
//
// A round trip contradicts two places if it is faster than light, or slower than the worst detours. That does not say
// which of the two is wrong, so the edge that fits the others worst is removed, until the rest agrees.

import {
  distanceKm,
  kmPerMs,
  type Place,
  shortestMs,
  usualDetour,
  usualMs,
} from '../../base/geography/globe.ts'

export interface ClaimedPlace {
  readonly place: Place
  /** Whether the operator has stated the place, which is then more credible than that of an address. */
  readonly isStated: boolean
}

export interface Link<Peer> {
  readonly ends: readonly [Peer, Peer]
  readonly rttMs: number
}

interface Fit {
  readonly isTooFast: boolean
  readonly isTooSlow: boolean
  /** 0 for the usual round trip of the distance. */
  readonly misfit: number
}

/** Packets from Johannesburg to São Paulo go through London, which takes 4.5 times as long as light. */
const detourMax = 4.5
const delayMsMax = 20
/** Single routes can be slower still, so slow ones count only if they are this share of an edge's routes. */
const slowShareMin = 0.25
/** Keeps the ratios of short round trips small. */
const baseMs = 20

export function contradictedPlaces<Peer>(
  claims: ReadonlyMap<Peer, ClaimedPlace>,
  links: readonly Link<Peer>[],
): Set<Peer> {
  const contradicted = new Set<Peer>()
  let sides = links.flatMap(({ ends, rttMs }) => {
    const [a, b] = ends.map(peer => claims.get(peer)?.place)
    return a && b ? ends.map(peer => ({ peer, ends, ...fitOf(a, b, rttMs) })) : []
  })
  for (;;) {
    const suspects = [...Map.groupBy(sides, ({ peer }) => peer)]
      .map(([peer, fits]) => ({ peer, ...evidenceOf(fits, claims.get(peer)!) }))
      .filter(({ wrongCount }) => wrongCount > 0)
    const [worst] = suspects.sort(byEvidence)
    if (worst === undefined) return contradicted
    // Two edges alone have the same evidence, and then neither place is used.
    for (const suspect of suspects) if (byEvidence(suspect, worst) === 0) contradicted.add(suspect.peer)
    sides = sides.filter(({ ends }) => !ends.some(peer => contradicted.has(peer)))
  }
}

/** Whether the round trips of an edge to others allow it to be in `place`. */
export function fitsOthers(place: Place, others: readonly (readonly [Place, rttMs: number])[]): boolean {
  const fits = others.map(([other, rttMs]) => fitOf(place, other, rttMs))
  return evidenceOf(fits, { place, isStated: false }).wrongCount === 0
}

function fitOf(a: Place, b: Place, rttMs: number): Fit {
  const longestMs =
    delayMsMax + (detourMax * distanceKm(a, b) + usualDetour * (a.radiusKm + b.radiusKm)) / kmPerMs
  return {
    isTooFast: rttMs < shortestMs(a, b),
    isTooSlow: rttMs > longestMs,
    misfit: Math.abs(Math.log((baseMs + rttMs) / (baseMs + usualMs(a, b)))),
  }
}

function evidenceOf(fits: readonly Fit[], { isStated }: ClaimedPlace) {
  const fastCount = fits.filter(({ isTooFast }) => isTooFast).length
  const slowCount = fits.filter(({ isTooSlow }) => isTooSlow).length
  // The operator has no remedy if a true statement is doubted, so that takes most routes, and several.
  const slowMin = isStated ? Math.max(2, (fits.length + 1) / 2) : slowShareMin * fits.length
  return {
    wrongCount: fastCount + (slowCount >= slowMin ? slowCount : 0),
    isStated,
    misfit: fits.reduce((sum, { misfit }) => sum + misfit, 0) / fits.length,
  }
}

type Evidence = ReturnType<typeof evidenceOf>

/** Sorts the least credible place first. */
function byEvidence(a: Evidence, b: Evidence): number {
  return b.wrongCount - a.wrongCount || Number(a.isStated) - Number(b.isStated) || b.misfit - a.misfit
}
