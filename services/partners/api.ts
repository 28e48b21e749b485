// The routes of partners: teams whose edges keep copies of each other's zones and static sites.

import * as v from 'valibot'
import { hasOutdatedPartner } from '../../base/api/edge.ts'
import { defineRoutes } from '../../base/api/route.ts'
import { isIpAddress } from '../../base/ip-address.ts'
import { about, hex, type Infer, knownWord, listUpTo, wholeNumber } from '../../base/schema.ts'
import {
  conditionNames,
  conditionTraits,
  type SiteRule,
  selectsVisitors,
  siteRule,
} from '../../edge/rules/site-rule.ts'
import { webhookFormats } from '../notifications/api.ts'

export const partnerLimits = {
  edgesMax: 8,
  domainsMax: 100,
  sitesMax: 100,
  /** Each needs a certificate. */
  hostsMax: 200,
  zoneBytesMax: 16 * 1024 * 1024,
  /** Rules of all sites, as JSON. Every offer repeats them. */
  rulesBytesMax: 32 * 1024,
  backupsMax: 7,
  replacedKeysMax: 100,
  /** Size of the parts in which a backup is sent. */
  partBytes: 1024 * 1024,
} as const

/** Begins the subject of the problem `partner` when an owner has been down for longer than a restart takes. */
export const outagePrefix = 'outage of '

const text = (lengthMax: number) => v.pipe(v.string(), v.maxLength(lengthMax))

const label = v.pipe(v.string(), v.regex(/^[a-z0-9][a-z0-9-]{0,62}$/))
export const domainName = v.pipe(text(253), v.regex(/^[a-z0-9_][a-z0-9_/-]*(\.[a-z0-9_][a-z0-9_/-]*)*$/))
const cid = v.pipe(v.string(), v.regex(/^b[a-z2-7]{7,119}$/))
const digest = v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/))
const port = v.pipe(wholeNumber, v.maxValue(65_535))
const date = v.pipe(wholeNumber, v.maxValue(8.64e15))
const note = about(text(1024), 'Identifies the copy. Only its owner can read or write it.')
const sendsState = about(
  v.optional(v.boolean()),
  'Whether the owner keeps its state at the partner current. If not, a restore asks for confirmation.',
)
const reason = v.optional(text(500))

export const partnerEdges = listUpTo(
  v.object({
    address: v.pipe(v.string(), v.check(isIpAddress)),
    ipv6: v.pipe(
      v.string(),
      v.check(address => address === '' || isIpAddress(address)),
    ),
    httpPort: port,
    httpsPort: port,
    peerKey: hex(32),
  }),
  partnerLimits.edgesMax,
)

export const epoch = v.object({
  peerKey: about(hex(32), 'The identity of the restored edge, which signs the number and the address.'),
  address: v.pipe(v.string(), v.check(isIpAddress)),
  number: about(wholeNumber, 'Rises with each confirmed restore.'),
  signature: hex(64),
})

const replacementNotice = v.object({
  epoch,
  signature: about(hex(64), 'By the same identity, over the number and the address of the recipient.'),
})

export const amounts = v.object({
  diskBytes: wholeNumber,
  trafficBytes: about(wholeNumber, 'Sent to visitors in a calendar month (UTC).'),
})

export const partnerWebhook = v.object({
  url: v.pipe(v.string(), v.regex(/^https?:\/\/[!-~]{1,2000}$/), v.url()),
  format: v.picklist(webhookFormats),
})

/** Whether a rule leaves every page public: a redirect, or a block of some visitors. No visitor may be exempt. */
export function isMirrorable({ action, when = {}, unless = {} }: SiteRule): boolean {
  if (conditionNames.some(name => unless[name] && conditionTraits[name].selects !== 'pages')) return false
  // A few networks of this size are the whole internet.
  if (when.addresses?.some(network => Number(network.split('/')[1]) < 8)) return false
  return action === 'redirect' || (action === 'block' && selectsVisitors(when))
}

const rules = v.pipe(
  v.array(siteRule),
  v.check(all => all.every(isMirrorable) && JSON.stringify(all).length <= partnerLimits.rulesBytesMax),
)

export const offer = v.object({
  edges: about(partnerEdges, 'The edges of the owner.'),
  epochs: about(v.optional(listUpTo(epoch, partnerLimits.edgesMax)), 'Those of its restored edges.'),
  webhook: about(v.optional(partnerWebhook), 'Gets a message when all of them are down.'),
  sendsState,
  zones: listUpTo(
    v.object({
      name: domainName,
      digest: about(v.optional(digest), 'The current copy. Without it, the partner only keeps what it has.'),
      isOrphan: about(v.optional(v.boolean()), 'The owner has lost the domain in a restore.'),
    }),
    2 * partnerLimits.domainsMax,
  ),
  sites: listUpTo(
    v.object({
      name: label,
      current: about(v.optional(v.object({ root: cid, note })), 'Without it, the partner keeps what it has.'),
      isServed: about(v.boolean(), 'Whether the site is served without rules.'),
      rules: about(v.optional(rules), 'The site is served with these.'),
    }),
    2 * partnerLimits.sitesMax,
  ),
})

const records = about(v.array(v.string()), 'Each has a name, a TTL, a type number and its data in base64.')

export const zoneCopy = v.object({
  name: domainName,
  digest,
  note,
  records,
  sites: listUpTo(
    v.object({ name: label, hosts: listUpTo(domainName, partnerLimits.hostsMax), records }),
    100,
  ),
  backup: about(v.string(), 'The record sets, encrypted for the owner.'),
})

const holdings = v.object({
  isEnded: v.boolean(),
  edges: about(partnerEdges, 'The edges of the partner.'),
  quota: amounts,
  used: amounts,
  zones: listUpTo(
    v.object({
      name: domainName,
      held: v.optional(v.object({ digest, note, at: date, validUntilAt: v.optional(date) })),
      refusal: reason,
    }),
    2 * partnerLimits.domainsMax,
  ),
  sites: listUpTo(
    v.object({ name: label, held: v.optional(v.object({ root: cid, note, at: date })), refusal: reason }),
    2 * partnerLimits.sitesMax,
  ),
})

const sha256 = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/))
const backupLabel = v.object({
  number: about(wholeNumber, 'Rises with each backup.'),
  createdAt: date,
  bytes: wholeNumber,
  sha256,
  mac: about(sha256, 'Proves to the owner that the other fields are its own.'),
})
const backupPart = about(text(4 * Math.ceil(partnerLimits.partBytes / 3)), 'In base64.')

const copyKind = v.picklist(['zone', 'site'])

const partner = v.object({
  id: v.string(),
  name: about(v.string(), 'The suffix of the other network. Empty until the invitation is used.'),
  role: about(v.picklist(['host', 'owner']), 'Whether this team keeps the copies, or owns them.'),
  state: knownWord(['invited', 'current', 'behind', 'unreachable', 'owner-down', 'ended'], 'behind'),
  nameServer: v.string(),
  quota: v.optional(amounts),
  used: v.optional(amounts),
  expiresAt: about(v.optional(v.number()), 'When an unused invitation expires.'),
  heardAt: about(v.optional(v.number()), 'The last contact.'),
  backup: about(
    v.optional(
      v.object({
        count: v.number(),
        bytes: v.number(),
        createdAt: about(v.optional(v.number()), 'The date of the newest.'),
        stateAt: about(v.optional(v.number()), 'The date of the last change that the partner has.'),
        problem: v.optional(v.string()),
      }),
    ),
    'The encrypted backups at the partner. Absent if it does not answer.',
  ),
  copies: v.array(
    v.object({
      kind: copyKind,
      name: v.string(),
      state: about(
        knownWord(['current', 'behind', 'newer', 'excluded', 'refused'], 'behind'),
        'A copy is `newer` than what the owner has after a restore. An `excluded` site is never mirrored.',
      ),
      copiedAt: v.optional(v.number()),
      validUntilAt: about(v.optional(v.number()), 'When its first DNSSEC signature expires.'),
      reason: v.optional(v.string()),
    }),
  ),
  registrar: about(v.array(v.string()), 'What the owner has to change at the registrar.'),
  problems: v.array(v.string()),
  warnings: about(v.optional(v.array(v.string())), 'What an outage does to mail and other services.'),
  keyHolders: about(v.optional(v.array(v.string())), 'The accounts that have got the present recovery key.'),
  hasAllDomains: about(v.optional(v.boolean()), 'Whether the partner gets later domains too.'),
})

const partnerName = about(text(253), 'The name or the id of the partnership.')
const item = v.object({ kind: copyKind, name: text(253) })
const forAdministrators = { caller: 'member', rate: { perS: 5, burst: 50 } } as const
const forPartners = { caller: 'partner', rate: { perS: 50, burst: 500 } } as const

export const partnerApi = defineRoutes({
  list: {
    ...forAdministrators,
    method: 'GET',
    path: '/inxt/partners',
    summary: 'Returns the partnerships of a private network. Only administrators may call it.',
    response: v.object({ partners: v.array(partner) }),
  },
  invite: {
    ...forAdministrators,
    method: 'POST',
    path: '/inxt/partners/invite',
    summary: 'Offers space to another team. Only administrators may call it.',
    bytesMax: 1024,
    body: v.object({ quota: amounts }),
    response: v.object({ id: v.string(), invitation: v.string(), expiresAt: v.number() }),
  },
  setQuota: {
    ...forAdministrators,
    method: 'POST',
    path: '/inxt/partners/quota',
    summary: 'Changes the quota of a team that has copies here. Only administrators may call it.',
    bytesMax: 1024,
    body: v.object({ partner: partnerName, quota: v.partial(amounts) }),
    response: partner,
  },
  add: {
    ...forAdministrators,
    method: 'POST',
    path: '/inxt/partners/add',
    summary: 'Uses an invitation, or changes the domains of a partner. Only administrators may call it.',
    bytesMax: 64 * 1024,
    body: v.object({
      partner: about(text(4096), 'An invitation, or the name or id of a partnership.'),
      domains: about(v.optional(listUpTo(domainName, partnerLimits.domainsMax)), 'The default is all.'),
      allDomains: about(v.optional(v.boolean()), 'Includes later domains, until `domains` is given.'),
      sharesRules: about(v.optional(v.boolean()), 'Lets the partner read the present blocks and redirects.'),
      webhook: v.optional(partnerWebhook),
    }),
    response: partner,
  },
  remove: {
    ...forAdministrators,
    method: 'POST',
    path: '/inxt/partners/remove',
    summary: 'Ends a partnership, or revokes an invitation. Only administrators may call it.',
    bytesMax: 1024,
    body: v.object({ partner: partnerName }),
    response: partner,
  },
  fetchNewer: {
    ...forAdministrators,
    method: 'POST',
    path: '/inxt/partners/fetch',
    summary: 'Fetches a copy that is newer at the partner. Only administrators may call it.',
    bytesMax: 1024,
    body: v.object({ partner: partnerName, item }),
    responseBytesMax: partnerLimits.zoneBytesMax,
    response: v.object({
      content: about(
        v.optional(v.string()),
        'The CID of a site, or the record sets of a zone as JSON. Absent while the transfer continues.',
      ),
    }),
  },
  settle: {
    ...forAdministrators,
    method: 'POST',
    path: '/inxt/partners/settle',
    summary: 'Lets the owner overwrite a copy that is newer at the partner. Only administrators may call it.',
    bytesMax: 1024,
    body: v.object({ partner: partnerName, item }),
    response: v.object({}),
  },
  recoveryKey: {
    ...forAdministrators,
    method: 'POST',
    path: '/inxt/partners/key',
    summary: 'Returns the recovery key, and begins the daily backups. Only administrators may call it.',
    bytesMax: 1024,
    body: v.object({
      partner: partnerName,
      replace: about(v.optional(v.boolean()), 'Makes a new key.'),
      discard: about(
        v.optional(v.boolean()),
        'Permits that if the partner has backups newer than this network.',
      ),
    }),
    response: v.object({ partner: v.string(), recoveryKey: v.string() }),
  },
  prepare: {
    method: 'POST',
    path: '/inxt/mirrors/<name>',
    summary: 'Withdraws a site from all partners if the version of the grant cannot be mirrored.',
    caller: 'publisher',
    action: 'publish',
    rate: { perS: 20, burst: 200 },
    bytesMax: 16,
    response: v.object({
      left: about(v.optional(v.array(v.string())), 'Partners that have stopped serving the site.'),
      unreached: about(
        v.optional(v.array(v.string())),
        'Partners that may still serve the site. Absent if another edge talks to the partners.',
      ),
      hasOutdatedPartner,
    }),
  },
  accept: {
    ...forPartners,
    method: 'POST',
    path: '/inxt/partner/accept',
    summary: 'Exchanges the key of an invitation for that of the owner.',
    bytesMax: 4096,
    body: v.object({
      name: domainName,
      key: about(text(64), 'The new key, as a peer id.'),
      edges: about(v.optional(partnerEdges), 'The edges of the owner. The partner must reach one.'),
    }),
    response: v.object({}),
  },
  setKey: {
    ...forPartners,
    method: 'POST',
    path: '/inxt/partner/key',
    summary: 'Gives the owner a new key. Its earlier keys stay valid until it revokes them.',
    bytesMax: 1024,
    body: v.object({ key: about(text(64), 'The new key, as a peer id.'), revokesOthers: v.boolean() }),
    response: v.object({}),
  },
  sync: {
    ...forPartners,
    method: 'POST',
    path: '/inxt/partner/sync',
    summary: 'Returns the copies at this edge. With an offer, it first deletes those that the offer lacks.',
    bytesMax: 512 * 1024,
    responseBytesMax: 1024 * 1024,
    body: v.object({
      offer: v.optional(offer),
      ends: about(v.optional(v.boolean()), 'Ends the partnership.'),
    }),
    response: holdings,
  },
  putZone: {
    ...forPartners,
    method: 'POST',
    path: '/inxt/partner/zones',
    summary: 'Stores the copy of an offered zone.',
    bytesMax: partnerLimits.zoneBytesMax,
    responseBytesMax: 1024 * 1024,
    body: zoneCopy,
    response: holdings,
  },
  zoneBackup: {
    ...forPartners,
    method: 'GET',
    path: '/inxt/partner/zones/<domain>',
    summary: 'Returns the encrypted record sets of a copy to its owner.',
    responseBytesMax: partnerLimits.zoneBytesMax,
    response: v.object({ backup: v.string() }),
  },
  block: {
    method: 'GET',
    path: '/inxt/partner/blocks/<cid>',
    summary: 'Returns a block of a mirrored site to its owner.',
    caller: 'partner',
    response: 'application/octet-stream',
  },
  offeredBlock: {
    method: 'GET',
    path: '/inxt/partner/sites/<site>/<cid>',
    summary: 'Returns a block of an offered site to the partner, which proves the offer with its note.',
    caller: 'anybody',
    rate: { perS: 1000, burst: 5000 },
    query: v.object({ note }),
    response: 'application/octet-stream',
  },
  backups: {
    ...forPartners,
    method: 'GET',
    path: '/inxt/partner/backups',
    summary: 'Lists the backups of the owner at this edge.',
    response: v.object({
      backups: listUpTo(backupLabel, partnerLimits.backupsMax),
      state: about(v.optional(backupLabel), 'Its number is that of the newest backup before it.'),
      sendsState,
    }),
  },
  writeState: {
    method: 'POST',
    path: '/inxt/partner/state/write',
    summary: 'Adds a part to the encrypted state, which replaces the last one once it matches its hash.',
    caller: 'partner',
    bytesMax: 2 * partnerLimits.partBytes,
    body: v.object({
      label: backupLabel,
      offset: wholeNumber,
      part: backupPart,
      appends: about(v.boolean(), 'The new state is the last one, followed by this part.'),
    }),
    response: v.object({}),
  },
  readState: {
    method: 'POST',
    path: '/inxt/partner/state/read',
    summary: 'Returns a part of the encrypted state to its owner.',
    caller: 'partner',
    bytesMax: 1024,
    responseBytesMax: 2 * partnerLimits.partBytes,
    body: v.object({ offset: wholeNumber }),
    response: v.object({ part: backupPart }),
  },
  writeBackup: {
    method: 'POST',
    path: '/inxt/partner/backups/write',
    summary: 'Adds a part to an encrypted backup, which counts once all of it matches its hash.',
    caller: 'partner',
    bytesMax: 2 * partnerLimits.partBytes,
    body: v.object({ label: backupLabel, offset: wholeNumber, part: backupPart }),
    response: v.object({}),
  },
  readBackup: {
    method: 'POST',
    path: '/inxt/partner/backups/read',
    summary: 'Returns a part of an encrypted backup to its owner.',
    caller: 'partner',
    bytesMax: 1024,
    responseBytesMax: 2 * partnerLimits.partBytes,
    body: v.object({ label: backupLabel, offset: wholeNumber }),
    response: v.object({ part: backupPart }),
  },
  epochs: {
    method: 'POST',
    path: '/inxt/partner/epochs',
    summary: 'Returns the newest epochs of edges that belong to this network or to its partners.',
    caller: 'anybody',
    rate: { perS: 20, burst: 200 },
    bytesMax: 1024,
    responseBytesMax: 4096,
    body: v.object({ peerKeys: listUpTo(hex(32), partnerLimits.edgesMax) }),
    response: v.object({ epochs: listUpTo(epoch, partnerLimits.edgesMax) }),
  },
  replaced: {
    method: 'POST',
    path: '/inxt/partner/replaced',
    summary: 'Stops this edge if a restore with its identity has replaced it.',
    caller: 'anybody',
    rate: { perS: 5, burst: 20 },
    bytesMax: 1024,
    body: replacementNotice,
    response: v.object({}),
  },
  ready: {
    method: 'GET',
    path: '/inxt/partner/ready',
    summary: 'Tells a partner whether this edge answers for its own domains.',
    caller: 'anybody',
    rate: { perS: 20, burst: 200 },
    response: v.object({ isReady: v.boolean() }),
  },
  challenges: {
    method: 'GET',
    path: '/inxt/partner/challenges/<host>',
    summary:
      'Returns the key authorizations of pending certificate orders for a mirrored host (RFC 8555 §8.1).',
    caller: 'anybody',
    rate: { perS: 100, burst: 1000 },
    responseBytesMax: 16 * 1024,
    response: v.object({
      challenges: listUpTo(v.pipe(v.string(), v.regex(/^[\w-]{1,256}\.[\w-]{43}$/)), 16),
    }),
  },
})

export type PartnerEdge = Infer<typeof partnerEdges>[number]
export type Epoch = Infer<typeof epoch>
export type ReplacementNotice = Infer<typeof replacementNotice>
export type PartnerWebhook = Infer<typeof partnerWebhook>
export type BackupLabel = Infer<typeof backupLabel>
export type Offer = Infer<typeof offer>
export type ZoneCopy = Infer<typeof zoneCopy>
export type Holdings = Infer<typeof holdings>
export type Partner = Infer<typeof partner>
export type PartnerCopy = Partner['copies'][number]
export type PartnerItem = Infer<typeof item>

export interface NewRule {
  readonly id: string
  readonly rule: SiteRule
  /** Whether the command tells its user which partners can read the rule. */
  readonly mayShare: boolean
}

/** The partners that had a site when it was changed. */
export interface Withdrawal {
  /** Partners that may read its new rule. */
  readonly readers?: readonly string[] | undefined
  /** Partners that have stopped serving it. */
  readonly left: readonly string[]
  /** Partners that may still serve it. */
  readonly unreached: readonly string[]
}
