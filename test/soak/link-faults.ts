// Faults of the way to a server that runs well: a broken route, and a link that a crowd fills.

import { readFileSync } from 'node:fs'
import { delay } from '../../base/io/clock.ts'
import { breakRoute, throttle } from '../bed/link-faults.ts'
import { until } from '../harness/processes.ts'
import { loadPage } from '../harness/visitor.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import { visitors } from './network.ts'
import { requireServed } from './served.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { alone, away, suffer } from './suffer.ts'

const rules = { route: 42, link: 43 }
const noticeMs = 90_000
const linkKbitPerS = 4000
const downloadsPerVisitor = 4

export const linkFaults: Steps = {
  'broken route': alone(3, async soak => {
    const { edges, bed } = soak.network
    if (edges.length < 3) return impossible
    const a = soak.pick(edges)!
    const b = soak.pick(edges.filter(edge => edge !== a))!
    // A second fault may strike the relay.
    const trouble = { ...away(a, b), isCutOff: true }
    return suffer(soak, `the route between ${a} and ${b} breaks`, trouble, async () => {
      const mend = breakRoute(bed, a.machine, b.machine)
      return () => requireRelay(soak, [a, b]).finally(mend)
    })
  }),
  'full link': alone(2, async soak => {
    const server = soak.pick(soak.network.edges)!
    const [host] = soak.pick([...soak.reader.hosts].filter(([, { kind }]) => kind === 'files')) ?? []
    // An edge notices a full link by its pings to two others.
    if (host === undefined || soak.network.edges.length < 3) return impossible
    return suffer(soak, `a crowd fills the link of ${server}`, away(server), async () => {
      const loggedBytes = readFileSync(server.logFile).length
      const widen = throttle(soak.network.bed, server.machine, linkKbitPerS)
      const over = new AbortController()
      const crowd = downloadUntil(soak, server, host, over.signal)
      const isNoticed = async () =>
        readFileSync(server.logFile).includes('the network link was full', loggedBytes) || undefined
      return async () => {
        await until(`${server} notices its full link`, noticeMs, isNoticed)
          .catch(({ message }: Error) => Promise.reject(new Violation(rules.link, message)))
          .finally(() => over.abort())
        widen()
        await crowd
        server.crowdedAt = performance.now()
      }
    })
  }),
}

async function requireRelay(soak: Soak, ends: readonly Host[]): Promise<void> {
  for (const end of ends)
    await until(`${end} reports its broken route`, noticeMs, async () =>
      (await end.status()).problems?.find(({ kind }) => kind === 'route'),
    ).catch(({ message }: Error) => Promise.reject(new Violation(rules.route, message)))
  await soak.act('write a row')
  await soak.act('publish')
  const changed = [...soak.team.facts.values()].filter(({ isTouched }) => isTouched)
  await requireServed(soak.network.edges, changed, rules.route)
}

async function downloadUntil(soak: Soak, { address }: Host, host: string, over: AbortSignal): Promise<void> {
  const file = { address, host, path: '/data.bin', scheme: 'https', ca: soak.network.world.issuer } as const
  const download = async (localAddress: string): Promise<void> => {
    while (!over.aborted)
      await loadPage({ ...file, localAddress, signal: AbortSignal.any([over]) }).catch(() => delay(500))
  }
  await Promise.all(visitors.flatMap(visitor => Array(downloadsPerVisitor).fill(visitor)).map(download))
}
