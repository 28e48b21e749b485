// A registry for tests, shared with host tables over real links.

import type { TestContext } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { linkPair } from '../../base/io/threads/testing-link.ts'
import { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import type { DomainSites } from '../../services/domains/domain-sites.ts'
import type { SiteRecord } from './host-protocol.ts'
import { HostTable } from './host-table.ts'
import { SharedHosts } from './share-hosts.ts'

interface Name extends Pick<SiteRecord, 'found' | 'tenure' | 'expiresAt'> {
  readonly pending?: Promise<void> | undefined
}

export const firstVersion = { root: 'first', sequence: 1 }
const usual: Name = { found: firstVersion, tenure: 'first owner', expiresAt: Number.MAX_SAFE_INTEGER }

export function testHosts(t: TestContext, labels: readonly string[], sitesMax = 1000) {
  const group = new ThreadGroup()
  const names = new Map(labels.map(label => [label, usual]))
  const domains = new Map<string, DomainSites>()
  const facts = { isTeam: false, isStale: false, tunnelHosts: [] }
  const lookups: string[] = []
  const shared = new SharedHosts(group, {
    sites: {
      find: label => names.get(label)?.found ?? 'unknown',
      pending: label => names.get(label)?.pending,
    },
    labels: () => names.keys(),
    termOf(label) {
      lookups.push(label)
      const { tenure, expiresAt } = names.get(label) ?? usual
      return { tenure, expiresAt }
    },
    domains: () => new Map(domains),
    facts: () => ({ ...facts }),
    edgeAddresses: () => [],
    clock: realClock,
    sitesMax,
  })
  t.after(() => shared[Symbol.dispose]())
  const change = (label: string, changes: Partial<Name>): void => {
    names.set(label, { ...(names.get(label) ?? usual), ...changes })
    shared.namesChanged([label])
  }
  const addThread = async () => {
    const { main, thread } = linkPair(t)
    group.add(main)
    return { link: thread, table: await HostTable.open(thread) }
  }
  return { group, shared, names, domains, facts, lookups, change, addThread }
}
