// The routes for the records of a domain: its signed changes, and what the edge finds at its parent zone.

import * as v from 'valibot'
import { hasOutdatedPartner } from '../../../base/api/edge.ts'
import { defineRoutes, numberParameter, type ResponseOf } from '../../../base/api/route.ts'
import { about, hex, type Infer, wholeNumber } from '../../../base/schema.ts'
import {
  changeBytesMax,
  changeExcerpt,
  changeId,
  signedChange,
} from '../../../resolver/changes/signed-change.ts'

const recordName = about(v.pipe(v.string(), v.maxLength(1024)), 'Relative to the domain, or `@`.')
const bytesMax = about(wholeNumber, 'The size up to which the edge stores the changes of a domain.')
const unheard = about(
  v.array(v.string()),
  'Addresses of edges whose changes this one has not compared since its start.',
)
const owner = about(hex(20), 'The account that claimed the domain.')

const preparedHost = v.object({
  host: v.string(),
  state: about(
    v.picklist(['ordering', 'ready', 'failed', 'forbidden', 'impossible']),
    '`forbidden`: by CAA records. `impossible`: the edges can order only after the change.',
  ),
  why: v.optional(v.string()),
})

export type PreparedHost = Infer<typeof preparedHost>

/** Limit on the signed changes that one response describes. */
export const historyBytesMax = changeBytesMax

const dnsChange = v.object({
  domain: v.string(),
  id: v.string(),
  at: about(v.number(), "Time by the author's clock, in ms since the epoch."),
  by: about(v.string(), 'Account of a member or an API token, or the creator of the DNS key `keyName`.'),
  keyName: v.optional(v.string()),
  note: v.string(),
  difference: v.array(v.string()),
})

export interface DnsChange extends Infer<typeof dnsChange> {}

const withKey = { caller: 'anybody', needsKey: true, rate: { perS: 20, burst: 100 } } as const

export const domainApi = defineRoutes({
  read: {
    method: 'POST',
    path: '/inxt/domains/<domain>/read',
    summary: 'Returns the signed changes that make up the zone of a domain.',
    ...withKey,
    bytesMax: 3 * changeBytesMax,
    body: v.object({
      owner,
      known: about(v.array(v.string()), 'The ids of the changes that the caller has.'),
      from: v.optional(about(wholeNumber, 'Asks for one page of changes, which begins with this sequence.')),
    }),
    response: v.object({
      ids: about(
        v.array(v.string()),
        'The ids of all changes that the edge has. Only the last page has them.',
      ),
      changes: about(v.array(signedChange), 'The changes that the caller lacks.'),
      next: v.optional(about(wholeNumber, 'The sequence with which the next page begins.')),
      bytesMax: v.optional(bytesMax),
      room: v.optional(
        about(wholeNumber, 'The size up to which they can grow beside those of other domains.'),
      ),
      unheard: v.optional(unheard),
    }),
  },
  excerpt: {
    method: 'POST',
    path: '/inxt/domains/<domain>/excerpt',
    summary: 'Returns what a change of some names needs to know of a zone, without signatures.',
    ...withKey,
    bytesMax: 16 * 1024,
    body: v.object({
      owner,
      names: v.pipe(v.array(recordName), v.maxLength(8)),
      by: about(v.union([v.literal('owner'), changeId]), '`owner`, or the id of the key that will sign.'),
    }),
    response: v.object({
      changes: about(
        v.array(changeExcerpt),
        'The changes that decide the names, related names, the settings and the keys involved.',
      ),
      count: about(wholeNumber, 'The next change needs a higher sequence.'),
      bytes: about(wholeNumber, 'The size of all changes of the domain.'),
      compaction: v.optional(
        about(
          v.picklist(['due', 'due in step']),
          'Present if the author has to compact the changes: in any case, or if all edges answer.',
        ),
      ),
      bytesMax,
      unheard,
    }),
  },
  proof: {
    method: 'POST',
    path: '/inxt/domains/<domain>/proof',
    summary: 'Returns the signed changes that decide some record sets, and the newest change.',
    ...withKey,
    bytesMax: 32 * 1024,
    body: v.object({
      owner,
      sets: v.pipe(v.array(v.object({ name: recordName, type: v.string() })), v.maxLength(16)),
    }),
    response: v.object({ changes: v.array(signedChange) }),
  },
  change: {
    method: 'POST',
    path: '/inxt/domains/<domain>/changes',
    summary: 'Stores changes that the owner of a domain or one of its keys signed.',
    ...withKey,
    bytesMax: 3 * changeBytesMax,
    body: v.object({
      owner,
      changes: about(v.array(signedChange), 'Changes that another edge has accepted.'),
      proposed: about(
        v.optional(signedChange),
        'A new change. The edge refuses it if its author missed a change of the same records, and ' +
          'otherwise replicates it.',
      ),
      isBrief: v.optional(about(v.boolean(), 'Limits `ids` to the changes of this request.')),
    }),
    response: v.object({
      ids: about(v.array(v.string()), 'The ids of all changes that the edge has now.'),
      hasOutdatedPartner,
    }),
  },
  history: {
    method: 'GET',
    path: '/inxt/domain-history',
    summary: 'Describes the newest changes of records in all domains of a private network.',
    ...withKey,
    responseBytesMax: 4 * historyBytesMax,
    query: v.object({ limit: numberParameter(1, 1000) }),
    response: v.object({ changes: v.array(dnsChange) }),
  },
  prepare: {
    method: 'POST',
    path: '/inxt/domains/<domain>/prepare',
    summary: 'Orders certificates for the hosts that a change would move from another server to a site.',
    ...withKey,
    bytesMax: 3 * changeBytesMax,
    body: v.object({
      owner,
      proposed: about(signedChange, 'The edge verifies the change, and does not store it.'),
    }),
    response: v.object({ hosts: v.array(preparedHost) }),
  },
  delegation: {
    method: 'GET',
    path: '/inxt/domains/<domain>/delegation',
    summary:
      'Looks up a claimed domain or the suffix at its parent zone. ' +
      'Without a key of a private network, a client gets 20 look-ups and then one a second.',
    caller: 'anybody',
    rate: { perS: 20, burst: 400 },
    response: v.object({
      isClear: about(v.boolean(), 'False if the servers of the parent failed or disagree.'),
      hosts: about(
        v.array(
          v.object({
            host: v.string(),
            addresses: v.array(v.string()),
            glue: v.optional(v.array(v.string())),
            isEdge: v.optional(v.boolean()),
            isPartner: v.optional(v.boolean()),
          }),
        ),
        'The name servers of the domain. In a private network, `isEdge` marks those that lead to its edges, and ' +
          '`isPartner` those of its partners. `glue` is what the referral has for the pair in another domain.',
      ),
      ds: about(
        v.array(v.pipe(v.string(), v.regex(/^([0-9a-f]{2})+$/))),
        'The DS records in hexadecimal digits.',
      ),
      partnerAdvice: about(
        v.optional(v.array(v.string())),
        'Name servers of partners to add or remove. Only for a caller who may read the zone.',
      ),
      servedFor: about(v.nullable(hex(20)), 'The account for which the edge serves the domain.'),
      wasNeverFound: v.optional(
        about(v.boolean(), 'True if the team has added the domain, and no look-up has succeeded since.'),
      ),
    }),
  },
  dyndns: {
    method: 'GET',
    path: '/nic/update',
    summary:
      'Sets the addresses of hosts by dyndns2, also at the suffix. The password is the secret of a DNS key.',
    caller: 'anybody',
    isAtSuffix: true,
    rate: { perS: 1, burst: 30 },
    query: v.object({
      hostname: about(v.array(v.string()), 'Up to 20 hosts, separated by commas.'),
      myip: about(v.array(v.string()), "An IPv4 address, an IPv6 address, or both. Default: the caller's."),
      myipv6: about(v.array(v.string()), 'An IPv6 address.'),
      offline: v.optional(about(v.string(), '`YES` is refused.')),
    }),
    response: 'text/plain',
  },
})

export type DelegationResponse = ResponseOf<typeof domainApi.delegation>
