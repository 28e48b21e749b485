// The present problems of this edge. The log names each one when it begins and ends; status, metrics, `inxt doctor`
// and notifications show the list.

import { type EdgeProblem, type ProblemKind, problemSubjectsMax } from '../../base/api/edge.ts'
import type { Fault } from '../../base/fault.ts'
import { repairHint } from '../../base/io/damaged-files.ts'
import type { Log } from '../../base/io/log.ts'
import type { SiteFailure } from './api/health.ts'
import type { Finding } from './warnings.ts'

interface Kind {
  readonly effect: string
  readonly hint: string
  readonly end: string
  /** Visits and changes still work, unless `set` says otherwise. */
  readonly isWarning?: true
}

const texts: Record<ProblemKind, Kind> = {
  clock: {
    effect: 'DNS does not list this edge, and it refuses to read and write values',
    hint: 'Start a time service. The edge recovers automatically when its clock is correct.',
    end: 'the clock is correct again',
  },
  jump: {
    effect:
      'if the new time is wrong, commands are refused, DNSSEC can fail, and keys and values expire at the wrong time',
    hint: 'Run `timedatectl` on this server. If the time is correct, this warning ends within an hour.',
    end: 'the clock has run steadily for an hour',
    isWarning: true,
  },
  disk: {
    effect: 'this edge serves visitors, but cannot store new sites and values',
    hint: 'Free some space. The edge recovers automatically.',
    end: 'the disk accepts writes again',
  },
  twin: {
    effect: 'DNS does not list this edge',
    hint: 'Stop one of the two. If this one remains, it restores its entry within a minute.',
    end: 'the registry lists this edge again',
  },
  changes: {
    effect: 'all sites are served, but changes wait',
    hint: '`inxt network members` shows the sequencer and the other edges.',
    end: 'changes can be made again',
  },
  split: {
    effect: 'edges disagree about names and members',
    hint: '`inxt network repair` on the losing side shows what it would discard.',
    end: 'the edges have the same chain again',
  },
  stale: {
    effect: 'this edge cannot serve the files that it lacks, and leaves DNS for the site',
    hint: 'Check that this machine can open connections to other edges. If none has the files, publish them again.',
    end: 'the current versions of all sites can be fetched again',
    isWarning: true,
  },
  endpoint: {
    effect: 'this edge accepts no uploads, keys or passwords',
    hint: 'Check the endpoints in chain.rpc and their quota. The edge recovers automatically.',
    end: 'the Ethereum endpoints have caught up',
    isWarning: true,
  },
  stalled: {
    effect: 'this edge serves the names that it knows, and its endpoints deliver no changes',
    hint: 'Unless the chain itself has stopped, add an endpoint of another provider to chain.rpc.',
    end: 'the Ethereum endpoints deliver new blocks again',
    isWarning: true,
  },
  edge: {
    effect: 'visitors depend on the remaining edges',
    hint: 'Check that the server runs and can be reached. `inxt network members` shows all edges.',
    end: 'all edges answer again',
    isWarning: true,
  },
  route: {
    effect: 'these edges talk through a third one, which is slower',
    hint: 'Check the firewalls of both servers, and run `mtr` between them. The direct route returns automatically.',
    end: 'no route between edges is relayed any more',
    isWarning: true,
  },
  space: {
    effect: 'a full disk cannot store new sites and values',
    hint: 'Free some space, or enlarge the disk.',
    end: 'the disk has enough free space again',
    isWarning: true,
  },
  limit: {
    effect: 'requests beyond a limit are refused, and stored data is kept',
    hint: 'docs/reference/limits.md explains each limit.',
    end: 'usage is below all limits again',
    isWarning: true,
  },
  link: {
    effect: 'DNS sends the excess to other edges, if there are any',
    hint: 'If this recurs, add a server in this region, or get a faster link. The visitors return automatically.',
    end: 'the network link has not been full for ten minutes',
    isWarning: true,
  },
  traffic: {
    effect: 'DNS prefers other edges if there are any, and no visitor is refused',
    hint: 'Add a server in this region, or buy more traffic and raise edge.monthlyTrafficBytes.',
    end: 'the monthly traffic allowance suffices again',
    isWarning: true,
  },
  certificate: {
    effect: 'browsers refuse a host without a valid certificate',
    hint: '`inxt status` shows why its orders fail.',
    end: 'no certificate is missing or about to expire',
    isWarning: true,
  },
  account: {
    effect: 'this edge cannot order there, and depends on other edges or a second authority for certificates',
    hint: 'Check certificates.externalAccount and certificates.contact on that server, and restart its edge.',
    end: 'the certificate authority accepts the account again',
    isWarning: true,
  },
  signature: {
    effect: 'validating resolvers refuse a zone with expired signatures',
    hint: 'Sign the zone again, and publish it.',
    end: 'no DNSSEC signature is about to expire',
    isWarning: true,
  },
  credential: {
    effect: 'programs with an expired credential are refused',
    hint: '`inxt key list` shows when keys expire.',
    end: 'no credential in use expires soon',
    isWarning: true,
  },
  delegation: {
    effect: 'resolvers may not reach the edges',
    hint: '`inxt doctor` shows the records that must change.',
    end: 'the delegations are correct again',
    isWarning: true,
  },
  backup: {
    effect: 'a restore would lack the latest changes',
    hint: 'Read the log of the scheduled backup on this server.',
    end: 'the last backup succeeded',
    isWarning: true,
  },
  sandbox: {
    effect: 'this edge passes their requests to other edges, if there are any',
    hint: '`sudo inxt doctor` on this server shows what the sandbox lacks.',
    end: 'the sandbox works again',
    isWarning: true,
  },
  engine: {
    effect: 'the data is kept, but only an edge with the engine can serve it',
    hint: 'Install the package redis-tools or valkey-tools on this server.',
    end: 'all stores have their engine again',
    isWarning: true,
  },
  errors: {
    effect: 'visits fail',
    hint: 'Read the logs of the site, and check its origin or application.',
    end: 'the sites answer without errors again',
    isWarning: true,
  },
  application: {
    effect: 'visitors may get errors or an earlier version',
    hint: 'Read the status and the logs of the application.',
    end: 'all applications run again',
    isWarning: true,
  },
  origin: {
    effect: 'visitors get another origin, stale copies or errors',
    hint: 'Check that the origin runs, and that the edges can reach it.',
    end: 'all origins are healthy again',
    isWarning: true,
  },
  record: {
    effect: 'DNS leaves a failing address out if there is another',
    hint: 'Check the server at that address.',
    end: 'the addresses of all records are healthy again',
    isWarning: true,
  },
  service: {
    effect: 'clients get another instance, if there is one',
    hint: 'Check that the service runs, and that the edges can reach it.',
    end: 'all services are healthy again',
    isWarning: true,
  },
  probes: {
    effect: 'DNS lists this edge only for sites that have no other',
    hint: 'Check any proxy in front of the edge, the certificates, and the load. The edge recovers automatically.',
    end: 'other edges get answers from this edge again',
  },
  pages: {
    effect: 'DNS does not list this edge for such a site',
    hint:
      'If the site has an origin, check whether a firewall or fail2ban there refuses this edge. Otherwise check ' +
      'the disk, any proxy or cache in front, and chain.rpc. The edge recovers automatically.',
    end: 'all sites work here as at other edges again',
    isWarning: true,
  },
  slow: {
    effect: 'DNS lists this edge less often',
    hint: 'Check the bandwidth and the load of this machine. Its share recovers automatically.',
    end: 'other edges get fast answers again',
    isWarning: true,
  },
  ipv6: {
    effect: 'DNS avoids this address, and IPv4 is not affected',
    hint: 'Check the route, the firewall and any proxy for IPv6, or turn it off: sudo inxt edge join --ipv6 none',
    end: 'IPv6 works again',
    isWarning: true,
  },
  damage: {
    effect: 'this edge refuses only the requests that need that data, and older backups are kept',
    hint: repairHint,
    end: 'all damage is resolved',
  },
  repaired: {
    effect: 'the disk may be failing',
    hint: 'Check the disk and the kernel log on this server. The warning ends after a day or a restart.',
    end: 'no file was damaged for a day',
    isWarning: true,
  },
  file: {
    effect: 'the edge keeps what it last read, or works without that part',
    hint: 'Correct the file before the next restart. docs/operating/running-it.md says when the edge reads it again.',
    end: 'the files of all settings are valid again',
    isWarning: true,
  },
  partner: {
    effect: 'the domains may depend on the servers of one team alone',
    hint: '`inxt partner list` shows the details.',
    end: 'all partnerships work again',
    isWarning: true,
  },
  renewal: {
    effect: 'the entry lapses 28 days after its last renewal',
    hint: 'Check chain.wallet and the endpoints in chain.rpc. The edge tries again automatically.',
    end: 'the entry of this edge can be renewed again',
    isWarning: true,
  },
  webhook: {
    effect: 'notifications wait',
    hint: 'Check the receiver, or set another URL with `inxt network notify set`.',
    end: 'webhook delivery works again',
    isWarning: true,
  },
}

export function lostIpv6Hint(isPrivate: boolean): string {
  const repair = isPrivate ? 'run `sudo inxt edge join` on this server' : 'change edge.ipv6'
  return `The edge uses the address again when it returns. If it is permanently lost, ${repair}.`
}

/** `route` is the addresses of both edges, sorted and joined by a hyphen. */
export const brokenRouteText = (route: string): string =>
  `the route between ${route.replace('-', ' and ')} is broken`

export const effectOf = (kind: ProblemKind): string => texts[kind].effect

const causesMax = 3
const namesMax = 10

export class Problems {
  readonly #log: Log
  readonly #present = new Map<ProblemKind, EdgeProblem>()
  /** Sites whose origin or application is down. Only cached copies make them work at some edges. */
  downSites: ReadonlySet<string> = new Set()
  /** Sites whose visits fail at this edge, including those that have only just begun to. */
  siteFailures: readonly SiteFailure[] = []
  /** Why the last test write failed. A disk that is only short of space has the problem `disk` without this. */
  diskFault: Fault | undefined

  constructor(log: Log) {
    this.#log = log
  }

  /** Sets a problem, or clears it if given undefined. */
  set(
    kind: ProblemKind,
    cause: string | undefined,
    hint = texts[kind].hint,
    isFailing = !texts[kind].isWarning,
  ): void {
    const { effect, end } = texts[kind]
    if (cause === undefined) {
      if (this.#present.delete(kind)) this.#log.info({ problem: kind }, end)
      return
    }
    const what = `${cause}: ${effect}`
    if (!this.#present.has(kind)) this.#log[isFailing ? 'error' : 'warn']({ problem: kind, hint }, what)
    this.#present.set(kind, { kind, what, hint, isFailing })
  }

  /** Makes one problem of all findings. Those that affect visitors come first, and the first gives the hint. */
  setAll(kind: ProblemKind, findings: readonly Finding[]): void {
    const rank = ({ isFailing, isUrgent }: Finding): number => (isFailing ? 0 : isUrgent ? 1 : 2)
    const own = findings.filter(({ subject }) => kind !== 'pages' || !this.downSites.has(subject))
    const sorted = own.toSorted((a, b) => rank(a) - rank(b) || (a.subject < b.subject ? -1 : 1))
    const described = sorted.every(one => one.isSymptom) ? sorted : sorted.filter(one => !one.isSymptom)
    const [first] = described
    if (first === undefined) {
      this.set(kind, undefined)
      return
    }
    const causes = described.slice(0, causesMax).map(({ cause }) => cause)
    const rest = described.slice(causesMax).map(({ subject }) => subject)
    // Each further site causes a message, which must name it.
    const names = kind === 'errors' && rest.length <= namesMax ? ` (${rest.join(' ')})` : ''
    if (rest.length > 0) causes.push(`and ${rest.length} more${names}`)
    const separator = causes.some(cause => cause.includes(', ')) ? '; ' : ', '
    this.set(kind, causes.join(separator), first.hint, first.isFailing)
    const subjects = [...new Set(sorted.map(({ subject }) => subject))].slice(0, problemSubjectsMax)
    this.#present.set(kind, { ...this.#present.get(kind)!, subjects })
  }

  has(kind: ProblemKind): boolean {
    return this.#present.has(kind)
  }

  list(): EdgeProblem[] {
    return [...this.#present.values()]
  }
}
