// The changes of a team's members, keys and domains. They are stored on chain, so a field never changes its meaning.

import * as v from 'valibot'
import { hex, type Infer, wholeNumber } from '../../base/schema.ts'
import { domainHash } from './domain-claims.ts'
import { isLabel } from './label.ts'

export const teamRoles = ['administrator', 'publisher', 'viewer'] as const
export type TeamRole = (typeof teamRoles)[number]

/** What an API token can be allowed to do. */
export const keyScopeTexts = {
  publish: 'publish, roll back and make previews',
  'publish-previews': 'make previews, without access to live secrets, data or other previews',
  previews: 'see previews',
  logs: 'read logs',
  statistics: 'read statistics',
  secrets: 'list, set and remove secrets',
  values: 'use the key-value store and Redis',
  command: 'run commands in applications',
  purge: 'purge cached responses',
  pin: 'publish by the Pinning Service API',
  services: 'register services',
  dns: 'change DNS records',
} as const
export type KeyScope = keyof typeof keyScopeTexts
export const keyScopes = Object.keys(keyScopeTexts) as readonly KeyScope[]

export const listMax = 100
export const deviceNameLengthMax = 40
const account = hex(20)
const labels = v.pipe(v.array(v.pipe(v.string(), v.check(isLabel))), v.maxLength(listMax))
const sites = v.union([v.literal('all'), labels])
/** A list holds labels, which need not be registered yet. */
export type Sites = Infer<typeof sites>
const role = v.picklist(teamRoles)
const domain = v.pipe(
  v.string(),
  v.check(name => domainHash(name) !== undefined),
)
const domains = v.pipe(v.array(domain), v.maxLength(listMax))

/** A name cannot be mistaken for an address, and is safe in a terminal, a URL and a TSIG key's name. */
export const isKeyName = (text: string): boolean => /^(?!0x)[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/.test(text)

export const teamChangeSchema = v.variant('kind', [
  /** A private network becomes a team. Its other members become publishers of what they have. */
  v.strictObject({
    kind: v.literal('founded'),
    administrators: v.pipe(v.array(account), v.maxLength(listMax)),
  }),
  /** In old blocks, and from sequencers of 0.10.0. Every team requires keys, with or without it. */
  v.strictObject({ kind: v.literal('keysRequired') }),
  /**
   * The edges answer for these domains without a token. A domain that has a claim keeps its site. With `owner`, the
   * released claims of that account return.
   */
  v.strictObject({ kind: v.literal('domainsAdded'), domains, owner: v.optional(account) }),
  /** Applies to domains without a site. The others are released through the contract. */
  v.strictObject({ kind: v.literal('domainsRemoved'), domains }),
  /** Whoever joins with the invitation of this key gets the role. */
  v.strictObject({ kind: v.literal('invited'), key: account, role, sites }),
  /**
   * Adds sites for a publisher who is limited to named sites, and domains for such a member or invitation.
   */
  v.strictObject({
    kind: v.literal('granted'),
    account,
    sites: labels,
    domains,
  }),
  v.strictObject({ kind: v.literal('role'), account, role, sites }),
  v.strictObject({
    kind: v.literal('key'),
    account,
    name: v.pipe(v.string(), v.check(isKeyName)),
    /** Sites that the key covers, with their domains. `domains` lists further domains. */
    sites,
    domains,
    scopes: v.pipe(v.array(v.picklist(keyScopes)), v.minLength(1), v.maxLength(keyScopes.length)),
    /** Expiry of the key, in ms since the epoch. */
    untilAt: v.optional(v.pipe(wholeNumber, v.maxValue(8e15))),
  }),
  v.strictObject({ kind: v.literal('revoked'), account }),
  /** The sender becomes the sponsor of a key or a deploy key, which then outlasts its maker. */
  v.strictObject({ kind: v.literal('adopted'), account }),
  /** Whoever has the private key of `key` can add one device of the member. */
  v.strictObject({ kind: v.literal('deviceLinkCreated'), key: account, member: account }),
  /** The device is the sender, and the key of the link has signed its account. */
  v.strictObject({
    kind: v.literal('deviceAdded'),
    account,
    key: account,
    name: v.pipe(v.string(), v.maxLength(deviceNameLengthMax)),
    signature: hex(65),
  }),
  /** Also revokes the devices that this one linked, unless `keepsLinked` is set. */
  v.strictObject({ kind: v.literal('deviceRevoked'), account, keepsLinked: v.optional(v.boolean()) }),
])
export type TeamChange = Infer<typeof teamChangeSchema>
