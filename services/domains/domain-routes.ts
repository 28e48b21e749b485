// Serves the routes of services/domains/api/domains.ts.

import type { ResponseOf } from '../../base/api/route.ts'
import { toHex } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { networkOf } from '../../base/ip-address.ts'
import { writeJsonInSteps } from '../../base/json-in-steps.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { idOfSigned, type LogId, readChangeInSteps } from '../../resolver/changes/change.ts'
import { accountOfChange, type ChangeLog } from '../../resolver/changes/change-log.ts'
import { compactionForClient } from '../../resolver/changes/compaction.ts'
import { excerptOf, proofOf } from '../../resolver/changes/excerpt.ts'
import type { SignedChange } from '../../resolver/changes/signed-change.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { domainApi } from './api/domains.ts'
import type { CallerKeys } from './caller-keys.ts'
import type { Claimant } from './change-logs.ts'
import type { Domains } from './domains.ts'
import type { LogExchange } from './log-exchange.ts'

/** Limit on concurrent look-ups for callers. */
const lookupsMax = 16
/** Limit on the look-ups for a caller without a key of the team. Each makes the edge query other servers. */
const unauthenticatedRate = { perS: 1, burst: 20, clientsMax: 8192 }
const hostsMax = 8

/** Throws a Fault unless the account may point a domain to the zone file with this CID. */
export type CheckZoneFile = (account: string, root: string) => Promise<void>

export interface PartnerServers {
  /** Whether a name server belongs to a present or former partner of the domain. */
  includes(domain: string, server: string): boolean
  /** Returns what to change at the registrar, given the name servers there. */
  adviceFor(domain: string, servers: readonly string[]): string[]
  hasOutdated(): boolean
}

interface RouteParts {
  readonly domains: Domains
  readonly exchange: LogExchange
  readonly suffix: string
  readonly network: string
  readonly isPrivateNetwork?: boolean
  readonly now: () => number
  /** Absent on an open network, where all content is public. */
  readonly checkZoneFile: CheckZoneFile | undefined
  readonly keys?: CallerKeys | undefined
  readonly partnerServers?: PartnerServers | undefined
}

/** Whoever may change a domain may read its zone file, so that must not be the content of another site. */
async function checkZoneFiles(
  check: CheckZoneFile,
  log: LogId,
  changes: readonly SignedChange[],
): Promise<void> {
  // A name in JSON can be disguised only by Unicode escapes.
  for (const signed of changes.filter(({ body }) => /published|\\u/.test(body))) {
    const change = await runInSlices(readChangeInSteps(signed))
    if (change.published) await check(accountOfChange(log, change, signerOfText) ?? '', change.published)
  }
}

export function domainRoutes(parts: RouteParts): Routes {
  const { domains, exchange, suffix, network, checkZoneFile, keys, now } = parts
  const { logs, resolver } = domains
  const logOf = (claimant: Claimant): ChangeLog => {
    logs.requireIntact(claimant)
    logs.requireReadable(claimant)
    return logs.get(claimant)
  }
  const unauthenticated = new RateLimiter(unauthenticatedRate)
  let running = 0
  const lookUp = async (domain: string) => {
    const finding = await domains.lookUp(domain)
    const { hosts = [], ds = [] } = finding.kind === 'delegated' ? finding : {}
    const withAddresses = hosts.slice(0, hostsMax).map(async ({ name, addresses }) => {
      const host = nameText(name).slice(0, -1)
      const behind = domains.addressesBehindPair(host)
      if (behind !== undefined && host.endsWith(`.${domain}`)) return { host, addresses: [...addresses] }
      if (behind !== undefined)
        return { host, addresses: behind, ...(addresses.length > 0 && { glue: addresses }) }
      const found = addresses.length > 0 ? addresses : (await resolver.addresses(name))?.addresses
      return { host, addresses: found ?? [] }
    })
    const isClear =
      finding.kind === 'undelegated' || (finding.kind === 'delegated' && finding.ds !== undefined)
    const servers = await Promise.all(withAddresses)
    return {
      isClear,
      hosts: servers.map(one => ({
        ...one,
        isEdge: domains.isOwnServer(one),
        ...(parts.partnerServers?.includes(domain, one.host) && { isPartner: true }),
      })),
      ds: ds.map(toHex),
    }
  }
  return {
    ...serve(domainApi.read, ({ params: { domain }, body: { owner, known, from } }) => {
      const log = logOf({ domain, owner })
      const page = log.page(known, from ?? 0)
      // In an open network, one full edge must not stop an import.
      const room = parts.isPrivateNetwork ? logs.roomFor(log) : undefined
      const ids = 'next' in page ? [] : log.ids()
      const response = {
        ...page,
        ids,
        unheard: exchange.unheard(),
        bytesMax: logs.bytesMax,
        room,
      }
      return runInSlices(writeJsonInSteps(response satisfies ResponseOf<typeof domainApi.read>))
    }),
    ...serve(domainApi.excerpt, async ({ params: { domain }, body: { owner, names, by } }) => {
      const log = logOf({ domain, owner })
      const { bytesMax } = logs
      const changes = await runInSlices(excerptOf(log, names, by))
      const compaction = await runInSlices(compactionForClient(log, by, bytesMax, logs.date()))
      return {
        changes,
        count: log.count,
        bytes: log.bytes,
        compaction,
        bytesMax,
        unheard: exchange.unheard(),
      }
    }),
    ...serve(domainApi.proof, ({ params: { domain }, body: { owner, sets } }) =>
      runInSlices(writeJsonInSteps({ changes: proofOf(logOf({ domain, owner }), sets) })),
    ),
    ...serve(
      domainApi.change,
      async ({ params: { domain }, body: { owner, changes, proposed, isBrief } }) => {
        const claimant = { domain, owner }
        const sent = changes.concat(proposed ?? [])
        if (checkZoneFile !== undefined) {
          const known = logs.find(claimant)
          const fresh = sent.filter(one => !known?.has(idOfSigned(one)))
          await checkZoneFiles(checkZoneFile, { ...claimant, network }, fresh)
        }
        const log = await (proposed
          ? exchange.propose(claimant, changes, proposed)
          : logs.add(claimant, changes))
        return {
          ids: isBrief ? sent.map(idOfSigned).filter(id => log.has(id)) : log.ids(),
          ...(parts.partnerServers?.hasOutdated() && { hasOutdatedPartner: true }),
        }
      },
    ),
    ...serve(domainApi.delegation, async request => {
      const { domain } = request.params
      if (!unauthenticated.take(networkOf(request.client, 32), now()) && !(await keys?.hasValidKey(request)))
        throw new Fault('net/limited', 'this client has asked for too many look-ups')
      if (domain !== suffix && domains.statusOf(domain) === undefined)
        throw new Fault('name/invalid', `${domain} is not claimed`, {
          meaning: 'The edge knows no such claim.',
        })
      if (running >= lookupsMax) throw new Fault('net/limited', 'the edge is looking up too many domains')
      running++
      const found = await lookUp(domain).finally(() => running--)
      const confirmed = domains.confirmedOf(domain)
      const wasNeverFound = !found.isClear && confirmed?.delegation.pending?.kind === 'unclear'
      const servers = found.hosts.map(({ host }) => host)
      // The advice may name a partner that the parent zone does not show yet.
      const isReadable = (await keys?.zonesReadableBy(request).catch(withoutFault))?.(domain) ?? false
      const partnerAdvice =
        isReadable && servers.length > 0 ? (parts.partnerServers?.adviceFor(domain, servers) ?? []) : []
      return {
        ...found,
        servedFor: confirmed?.claim.owner ?? null,
        ...(wasNeverFound && { wasNeverFound }),
        ...(partnerAdvice.length > 0 && { partnerAdvice }),
      }
    }),
  }
}
