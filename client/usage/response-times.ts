// The median, the 95th percentile and the parts of the time from a request's arrival at the edge to its first byte.

import { bucketMax, msOfBucket } from '../../services/usage/api/waits.ts'

export interface ResponseTimes extends Readonly<Record<'requests' | 'medianMs' | 'p95Ms', number>> {
  /** A country, the address of an edge, or an hour in UTC, such as `2026-12-23 13:00`. */
  readonly value: string
  /** Average time on the way between edges, of the requests that went through another edge. */
  readonly edgesMs: number | undefined
  /** Average wait for the origin or function, including its queue, of the requests that needed one. */
  readonly originMs: number | undefined
}

/** Each key of `sums` is a value and a key of `Waits`. The value with most requests is first. */
export function responseTimesOf(sums: ReadonlyMap<string, number>): ResponseTimes[] {
  const times = [...sums.keys()].flatMap(key => {
    const value = /^(.+) all$/.exec(key)?.[1]
    if (value === undefined) return []
    const sum = (part: string | number): number => sums.get(`${value} ${part}`) ?? 0
    const requests = sum('all')
    const [medianMs, p95Ms] = [requests / 2, requests / 20].map(slowerMax => {
      let [bucket, slower] = [bucketMax, sum(bucketMax)]
      while (bucket > 0 && slower <= slowerMax) slower += sum(--bucket)
      return msOfBucket(bucket)
    }) as [number, number]
    const average = (part: string) => (sum(part) > 0 ? sum(`${part}-ms`) / sum(part) : undefined)
    return { value, requests, medianMs, p95Ms, edgesMs: average('edges'), originMs: average('origin') }
  })
  return times.sort((a, b) => b.requests - a.requests)
}
