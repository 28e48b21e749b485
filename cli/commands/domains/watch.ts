// `inxt domain claim --watch`: waits until the domain shows the site, and prints what is missing after each change.

import type { RegisteredEdge } from '../../../base/api/edge.ts'
import { delay } from '../../../base/io/clock.ts'
import { answersFor, delegationOf, evaluateOn, findParent } from '../../../client/domains/domain-lookup.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import type { ClaimEntry } from '../../../registry-contract/names/domain-claims.ts'
import type { NameServer } from '../../../registry-contract/names/name-servers.ts'
import { resultText } from '../../../resolver/delegation/explain-domain-problem.ts'
import type { Terminal } from '../../terminal.ts'

export interface WatchedDomain {
  readonly chain: OpenChain
  readonly claim: ClaimEntry
  /** Name servers to enter at the registrar. Empty if a TXT record confirms the claim. */
  readonly servers: readonly NameServer[]
  readonly edges: readonly RegisteredEdge[]
  readonly roots: readonly string[]
}

/** A person needs minutes at the registrar, and parents change their zones at intervals. */
const pauseMs = { first: 2000, max: 30_000 }

export async function watchDomain(
  { chain, claim, servers, edges, roots }: WatchedDomain,
  terminal: Terminal,
): Promise<void> {
  let printed = ''
  for (let pause = pauseMs.first; ; pause = Math.min(1.5 * pause, pauseMs.max)) {
    if (servers.length === 0) {
      if (await answersFor(edges, claim.name)) break
      if (pause === pauseMs.first)
        terminal.line('  Waiting for the TXT record. Ctrl-C stops waiting; the claim stays.')
      await delay(pause)
      continue
    }
    const finding = await findParent(chain, claim.name, roots)
    const result = await evaluateOn(chain, [claim], finding)
    if (result.kind === 'served' && (await answersFor(edges, claim.name))) break
    const now = new Set(delegationOf(finding).hosts.map(({ host }) => host.slice(0, -1)))
    const what =
      result.kind === 'served' ? 'is delegated; the edges notice it within a minute' : resultText(result)
    const text = `${what}${[...now].join()}`
    if (text !== printed) {
      terminal.line(`\n  ${claim.name} ${what}\n`)
      const wanted = servers.map(({ host }) => [host, now.has(host) ? 'entered' : 'missing'])
      const others = [...now].filter(host => !servers.some(server => server.host === host))
      terminal.table(
        ['name server', 'at the parent'],
        [...wanted, ...others.map(host => [host, 'of others'])],
      )
      terminal.line('  Waiting for the registrar. Ctrl-C stops waiting; the claim stays.')
    }
    printed = text
    await delay(pause)
  }
  terminal.line(`\n  ${terminal.paint('green', '✔')} ${claim.name} shows the site\n`)
}
