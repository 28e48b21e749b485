// Places on the globe, and what their distance says about a round trip.

/** A circle that contains a host, or nearly all hosts of a group. */
export interface Place {
  readonly latitude: number
  readonly longitude: number
  readonly radiusKm: number
}

const earthRadiusKm = 6371
const radians = Math.PI / 180
/** Light covers 200 km of fibre in a millisecond, and a round trip covers the distance twice. */
export const kmPerMs = 100
/** Cables do not run straight, and routers add delays. */
export const usualDetour = 1.6

/** Returns the great-circle distance of the centres, by the haversine formula. */
export function distanceKm(a: Place, b: Place): number {
  const north = Math.sin(((b.latitude - a.latitude) * radians) / 2)
  const east = Math.sin(((b.longitude - a.longitude) * radians) / 2)
  const haversine = north ** 2 + Math.cos(a.latitude * radians) * Math.cos(b.latitude * radians) * east ** 2
  return 2 * earthRadiusKm * Math.asin(Math.min(1, Math.sqrt(haversine)))
}

/** Returns the usual round trip between the centres. */
export function usualMs(a: Place, b: Place): number {
  return (usualDetour * distanceKm(a, b)) / kmPerMs
}

/** Returns the round trip that no hosts of the two places can beat. */
export function shortestMs(a: Place, b: Place): number {
  return Math.max(0, distanceKm(a, b) - a.radiusKm - b.radiusKm) / kmPerMs
}
