// Health checks of the owners' own servers. They work as those of services do (services/health-reports.ts):
// three edges check each server, and tell all others which of theirs fail.

import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { memoize } from '../../base/memoize.ts'
import { openJsonRequests } from '../../overlay/io/json-requests.ts'
import { checkPattern } from '../../resolver/changes/change.ts'
import type { Server } from '../../resolver/changes/zone-records.ts'
import { createObservers, FailureReports, healthiest } from '../health-reports.ts'
import type { BaseHost } from '../host.ts'
import { type Checks, type ChecksOptions, createChecks } from '../run-health-checks.ts'

const request = v.object({ failing: v.array(v.string()) })
/** An observer repeats its report every ten seconds while a server fails. */
const reportMs = 30_000

const idOf = ({ address, entry }: Server): string => `${address} ${entry.check}`

export class ServerHealth {
  readonly #reports = new FailureReports()
  readonly #checks: Checks
  readonly #observersOf: (id: string) => readonly string[]
  readonly #now: () => number
  #sequence = 0

  /** `servers` returns all servers with a check. `permits` says whether this edge may connect to an address. */
  constructor(
    host: BaseHost,
    servers: () => readonly Server[],
    permits: (address: string) => boolean,
    probe: ChecksOptions['probe'],
  ) {
    const self = host.peers.self
    this.#now = host.clock.now
    const observers = createObservers()
    const peers = memoize(host.peers.members, members => members.map(({ peer }) => peer))
    this.#observersOf = id => observers(id, peers())
    const tell = openJsonRequests(host.peers.channel, host.log, {
      name: 'domain-health',
      request,
      response: v.object({}),
      bytesMax: 1024 * 1024,
      timeoutMs: 3000,
      answer: ({ failing }, from) => {
        this.#report(from, new Set(failing))
        return {}
      },
    })
    this.#checks = createChecks({
      observed: () =>
        servers()
          .filter(server => this.#observersOf(idOf(server)).includes(self))
          .flatMap(checkOf),
      permits,
      probe,
      now: this.#now,
      onReport: failing => {
        this.#report(self, failing)
        for (const peer of peers())
          if (peer !== self) void tell(peer, { failing: [...failing] }).catch(withoutFault)
      },
    })
  }

  round(): void {
    this.#reports.expire(this.#now())
    this.#checks.round()
  }

  readonly healthy = <T extends Server>(servers: readonly T[]): readonly T[] => {
    const observers = (server: T): readonly string[] =>
      server.entry.check ? this.#observersOf(idOf(server)) : []
    return healthiest(
      servers,
      server => this.#reports.count(idOf(server), observers(server)),
      server => observers(server).length,
    )
  }

  #report(observer: string, failing: ReadonlySet<string>): void {
    this.#reports.apply({
      observer,
      failing,
      sequence: ++this.#sequence,
      expiresAt: this.#now() + reportMs,
    })
  }
}

function checkOf(server: Server) {
  const [, tcp, http, path = '/'] = checkPattern.exec(server.entry.check!)!
  const port = Number(tcp ?? http)
  if (port < 1 || port > 65_535) return []
  return {
    id: idOf(server),
    hosts: [server.address],
    port,
    check: tcp === undefined ? `http:${path}` : 'tcp',
  }
}
