// The latest requests of the sites whose owners follow them. Nothing is recorded otherwise, and nothing reaches a disk.

import type { LoggedRequest, RequestLogResponse } from '../../base/api/proxy.ts'
import { Fault } from '../../base/fault.ts'
import { addressText, parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import type { RequestLog } from '../../edge/pipeline/log-requests.ts'
import type { IngressRequest, IngressResponse } from '../../edge/semantics/message.ts'
import type { Host } from '../host.ts'
import { describeRequest, requestedHost } from './describe-request.ts'

/** A site is recorded for this long after each read. */
const followedMs = 15_000
const sitesMax = 100
/** A command reads each second. All sites together take at most 200 MB. */
const requestsMax = 2000

/** Tells the reader threads which sites are followed. */
type Announce = (tenures: Map<string, string>) => Promise<unknown>

interface Followed {
  readonly tenure: string
  readonly requests: LoggedRequest[]
  /** Requests are numbered from here on. It is a time, so that the numbers rise over a restart. */
  readonly first: number
  count: number
  cancel: () => void
}

export class FollowedRequests implements RequestLog {
  readonly #host: Host
  readonly #sites = new Map<string, Followed>()
  #announce: Announce | undefined

  constructor(host: Host) {
    this.#host = host
  }

  get isFollowed(): boolean {
    return this.#sites.size > 0
  }

  begin(request: IngressRequest): ((response: IngressResponse) => void) | undefined {
    const { sites, clock, date } = this.#host
    const label = sites.labelOf(requestedHost(request)) ?? ''
    const followed = this.#sites.get(label)
    if (followed === undefined) return undefined
    const describe = describeRequest(request, date(), clock.now)
    return response => this.add(label, followed.tenure, describe(response))
  }

  add(label: string, tenure: string, request: LoggedRequest): void {
    const followed = this.#sites.get(label)
    if (followed?.tenure === tenure) followed.requests[followed.count++ % requestsMax] = request
  }

  /** Returns the tenures of the followed sites, by label. */
  tenures(): Map<string, string> {
    return new Map([...this.#sites].map(([label, { tenure }]) => [label, tenure]))
  }

  announceWith(announce: Announce): void {
    this.#announce = announce
  }

  /** Resolves when every thread records the site, and has sent its lines so far. Throws like `read`. */
  async follow(label: string): Promise<void> {
    this.#follow(label)
    await this.#announce?.(this.tenures())
  }

  /** Fault net/limited if too many sites are followed. */
  read(label: string, after: number | undefined, addresses: 'short' | 'full'): RequestLogResponse {
    const { requests, first, count } = this.#follow(label)
    const last = first + count
    const wanted = last - Math.min(last, Math.max(first, after ?? last))
    const kept = Math.min(wanted, requestsMax)
    const latest = Array.from({ length: kept }, (_, i) => requests[(count - kept + i) % requestsMax]!)
    const shown =
      addresses === 'full' ? latest : latest.map(one => ({ ...one, client: shortened(one.client) }))
    return { last, dropped: wanted - kept, requests: shown }
  }

  #follow(label: string): Followed {
    const { tenures, clock, date } = this.#host
    const tenure = tenures.keyOf(label)
    const before = this.#sites.get(label)
    if (before === undefined && this.#sites.size >= sitesMax)
      throw new Fault(
        'net/limited',
        `the requests of ${sitesMax} sites are being followed at this edge already`,
      )
    before?.cancel()
    const followed =
      before?.tenure === tenure
        ? before
        : { tenure, requests: [], first: 1000 * Math.round(date()), count: 0, cancel() {} }
    followed.cancel = clock.after(followedMs, () => {
      this.#sites.delete(label)
      void this.#announce?.(this.tenures())
    })
    this.#sites.set(label, followed)
    return followed
  }
}

function shortened(address: string): string {
  const ipv4 = parseIpv4(address)
  if (ipv4 !== undefined) return `${addressText(ipv4.fill(0, 3))}/24`
  const ipv6 = parseIpv6(address)
  return ipv6 === undefined ? '' : `${addressText(ipv6.fill(0, 6))}/48`
}
