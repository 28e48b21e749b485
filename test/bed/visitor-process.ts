// A visitor in one city: asks the DNS servers near it for a site, as a stub resolver does, and loads a page from one of
// the addresses in the answer. Like a browser, it takes the next address if one does not respond.
//
//     node test/bed/visitor-process.ts TASK      a VisitorTask as JSON
//
// Prints a line of JSON for each page.

import { createHash } from 'node:crypto'
import type { Resolver } from 'node:dns/promises'
import { setInterval } from 'node:timers/promises'
import { loadPage, stubResolver } from '../harness/visitor.ts'

export interface VisitorTask {
  /** The nearest server comes first. */
  readonly servers: readonly string[]
  readonly everyMs: number
  readonly sites: readonly { readonly name: string; readonly sha256: string }[]
}

export interface PageLoad {
  /** Milliseconds since the epoch. */
  readonly at: number
  /** The DNS answer had these addresses, in this order. */
  readonly named: readonly string[]
  /** Addresses that failed before one sent the page. */
  readonly failed: readonly string[]
  /** `lost` if no address sent the page, `wrong` if its bytes differed. */
  readonly result: 'good' | 'wrong' | 'lost'
}

async function visit(resolver: Resolver, { name, sha256 }: VisitorTask['sites'][number]): Promise<PageLoad> {
  const at = Date.now()
  const named = await resolver.resolve4(name).catch(() => [])
  const failed: string[] = []
  for (const address of named) {
    const page = await loadPage({ address, host: name, path: '/page.html', timeout: 3000 }).catch(
      () => undefined,
    )
    if (page?.status === 200) {
      const isWhole = createHash('sha256').update(page.body).digest('hex') === sha256
      return { at, named, failed, result: isWhole ? 'good' : 'wrong' }
    }
    failed.push(address)
  }
  return { at, named, failed, result: 'lost' }
}

if (import.meta.main) {
  const { servers, everyMs, sites } = JSON.parse(process.argv[2]!) as VisitorTask
  const resolver = stubResolver(servers, { timeout: 1000, tries: 3 })
  let turn = 0
  for await (const _ of setInterval(everyMs))
    void visit(resolver, sites[turn++ % sites.length]!).then(page => console.log(JSON.stringify(page)))
}
