// What an unauthenticated client can read from a network that is a team. docs/design/content.md has the reasons.
//
// There is one rule for blocks: anybody gets those of public versions (version-visibility.ts). Edges and members get
// more (content-rights.ts) over the encrypted channel, which proves an edge's key and binds a member's grant.
//
// An earlier version needs a link on every network, because it runs with the live data and secrets.

import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { formatCid, inlineBytes } from '../../content/dag/cid.ts'
import { warmupCid } from '../../content/fetch/connection-warmup.ts'
import type { Privacy, Route, RouteRequest, Routes, Site } from '../../edge/dependencies.ts'
import { canonicalCid } from '../../edge/gateway/cid-host-names.ts'
import { fieldValue, type IngressRequest } from '../../edge/semantics/message.ts'
import { splitVersionLabel, versionLabel } from '../../edge/sites/version-hosts.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import {
  earlierLabel,
  type LinkToken,
  linkGenerationKey,
  readLinkToken,
} from '../../registry-contract/signed/preview-link.ts'
import { decodeGrant, signerOf, versionsRoot } from '../../registry-contract/signed/upload-grant.ts'
import {
  type DomainKey,
  isOwnKeyLog,
  notForLimited,
  notForPreviewKeys,
  outsideView,
  type View,
} from '../access/caller-view.ts'
import type { Caller, KeyCheck } from '../access/key-check.ts'
import type { SiteAccess } from '../access/site-access.ts'
import { domainStateApi } from '../domains/api/domain-states.ts'
import { domainApi } from '../domains/api/domains.ts'
import { healthApi } from '../health/api/health.ts'
import type { ContentRights } from './content-rights.ts'
import type { VersionUse, VersionVisibility } from './version-visibility.ts'

export interface TeamPrivacyOptions {
  /** Returns undefined unless the network is a team. */
  readonly roster: () => Roster | undefined
  readonly keys: KeyCheck
  readonly isEdge: (peer: string) => boolean
  readonly may: (key: string, action: 'previews' | 'publish-previews', label: string) => boolean
  readonly content: ContentRights
  /** Whether a key has any right to the site of an application or a zone. */
  readonly hasRightTo: (key: string | DomainKey, root: string) => Promise<boolean>
  readonly access: Pick<SiteAccess, 'network' | 'watchGeneration' | 'caughtUp'>
  readonly versions: VersionVisibility
  readonly findVersion: (hostLabel: string) => Promise<Site | undefined>
  /** Fault net/unreachable while the list of versions is damaged. */
  readonly requireVersionList: () => void
  /** Returns the stored versions that contain a block. */
  readonly rootsWith: (cid: CID) => readonly CID[]
  /** Fault net/limited. */
  readonly countSignature: (client: string) => void
  readonly now: () => number
}

type LinkedVersion = Pick<VersionUse, 'label' | 'kind' | 'by'>

const signaturesMax = 2000

/** Routes that show the records of a domain. */
const zoneRoutes = [domainApi.read, domainApi.excerpt, domainApi.proof, healthApi.ofDomain]

const onlyForTeam = (): Fault =>
  new Fault('access/denied', 'this private network gives that only to its team', {
    hint: 'Open the site by its name. The commands of a member can read its versions and rule files.',
  })

export class TeamPrivacy implements Privacy {
  readonly #options: TeamPrivacyOptions
  readonly #grants = new LRUCache<string, string>({ max: signaturesMax })
  readonly #links = new LRUCache<string, LinkToken | false>({ max: signaturesMax })

  constructor(options: TeamPrivacyOptions) {
    this.#options = options
  }

  get keys(): KeyCheck {
    return this.#options.keys
  }

  get content(): ContentRights {
    return this.#options.content
  }

  isTeam(): boolean {
    return this.#options.roster() !== undefined
  }

  /** Whether the caller may read everything: it is an edge, or the network is no team. */
  isUnlimited({ peer }: Pick<Caller, 'peer'>): boolean {
    return !this.isTeam() || (peer !== undefined && this.#options.isEdge(peer))
  }

  async isPublic(root: string): Promise<boolean> {
    return !this.isTeam() || this.#options.versions.isPublic(root)
  }

  async isPublicBlock(cid: CID): Promise<boolean> {
    if (!this.isTeam() || inlineBytes(cid) !== undefined || formatCid(cid) === warmupCid) return true
    for (const root of this.#options.rootsWith(cid)) if (await this.isPublic(formatCid(root))) return true
    return false
  }

  /** Faults: access/denied, also for a block that is not stored; net/limited. */
  async requireBlock(cid: CID, caller: Caller): Promise<void> {
    if (this.isUnlimited(caller) || (await this.isPublicBlock(cid))) return
    const { rootsWith, versions, hasRightTo } = this.#options
    // The dashboard sends the proof of its edge together with the grant of its visitor, so only the grant counts.
    const hasGrant = fieldValue(caller.fields, 'authorization') !== undefined
    const signer = hasGrant ? await this.#signerOf(caller) : undefined
    for (const root of rootsWith(cid).map(formatCid)) {
      if ((await versions.audienceOf(root)) !== 'keys') continue
      if (signer === undefined) await this.keys.require(caller)
      for (const key of signer === undefined ? await this.keys.validKeysOf(caller) : [signer])
        if (await hasRightTo(key, root)) return
    }
    if (signer === undefined) throw onlyForTeam()
    if (!(await this.content.mayRead(signer, cid)))
      throw new Fault('access/denied', `${signer} may not read this version`)
  }

  /** Returns the caller's key if that sees only its own previews of a site. Faults: access/denied, net/limited. */
  async onlySignerFor(caller: Caller, label: string): Promise<string | undefined> {
    if (this.isUnlimited(caller)) return undefined
    const key = await this.#signerOf(caller)
    return this.#options.may(key, 'previews', label) ? undefined : key
  }

  /** Adds the checks of `needsKey` and `isForTeam`. A route for the team without a name in its path is for edges. */
  guard(routes: Routes): Routes {
    const guarded = ({ definition, answer }: Route): Route => ({
      definition,
      answer: async request => {
        if (definition.needsKey) await this.#requireKey(definition, request)
        if (definition.isForTeam && !this.isUnlimited(request)) {
          const key = await this.#signerOf(request)
          const name = request.params['name'] ?? ''
          if (!this.#options.may(key, 'previews', name) && !this.#options.may(key, 'publish-previews', name))
            throw new Fault('access/denied', `${key} may not see the versions of this site`)
        }
        return answer(request)
      },
    })
    const isOpen = ({ definition }: Route): boolean => !definition.isForTeam && !definition.needsKey
    const all = Object.entries(routes)
    return Object.fromEntries(all.map(([key, one]) => [key, isOpen(one) ? one : guarded(one)]))
  }

  /** A route that names neither a domain nor a site concerns all of them. Faults: access/denied, net/*. */
  async #requireKey({ path }: Route['definition'], request: RouteRequest): Promise<void> {
    const { domain, label } = request.params
    await this.keys.require(request, domain)
    // DNS shows these states to anybody.
    if (path === domainStateApi.states.path) return
    const isZone = zoneRoutes.some(route => route.path === path)
    const view = await this.keys.viewWithout(request, one => {
      if (domain === undefined) return one.sites.has(label ?? '')
      return (isZone ? one.zones : one.domains).has(domain) || isOwnKeyLog(one, domain)
    })
    if (view === undefined) return
    if (isZone && view.isForPreviews) throw notForPreviewKeys()
    const subject = domain ?? label
    throw subject === undefined ? notForLimited(view, 'the lists of all sites') : outsideView(view, subject)
  }

  /** Whether the root is a live or earlier version of one of the caller's sites. */
  isInView({ sites }: View, root: string): boolean {
    const uses = this.#options.versions.usesOf(root)
    return uses.some(({ label, kind }) => sites.has(label) && !kind.endsWith('preview'))
  }

  async accessTo(
    hostLabel: string,
    tokens: readonly string[],
    { client, isFromTeam }: Pick<IngressRequest, 'client' | 'isFromTeam'>,
  ): ReturnType<Privacy['accessTo']> {
    const linked = await this.#linkedAt(hostLabel)
    if (typeof linked === 'string') return linked
    if (isFromTeam) return 'inside'
    for (const token of tokens)
      for (const version of linked) {
        const link = this.#linkOf(
          token,
          version.kind === 'kept' ? earlierLabel(hostLabel) : hostLabel,
          client,
        )
        if (link && (await this.#isValid(link, version))) return 'linked'
      }
    return 'needs link'
  }

  /** Returns the previews or the earlier version that a host shows, if it needs a link. */
  async #linkedAt(hostLabel: string): Promise<readonly LinkedVersion[] | 'open' | 'withheld' | 'unknown'> {
    const { versions, findVersion } = this.#options
    if (splitVersionLabel(hostLabel) !== undefined) {
      const site = await findVersion(hostLabel)
      if (site === undefined) return 'unknown'
      const uses = versions.usesOf(site.root).filter(({ label }) => label === site.label)
      if (site.isPreview && this.isTeam() && !uses.some(({ kind }) => kind === 'open preview'))
        return uses.filter(({ kind }) => kind === 'preview')
      if (uses.some(({ kind }) => kind === 'live')) return 'open'
      // The public preview of a branch may have been promoted and then replaced.
      const own = site.isPreview ? await findVersion(versionLabel(site.root, site.label) ?? '') : site
      return own?.isPreview ? 'open' : [{ label: site.label, kind: 'kept' }]
    }
    const root = canonicalCid(hostLabel)
    if (root === undefined || !this.isTeam() || (await versions.hasPublicPages(root))) return 'open'
    const previews = versions.usesOf(root).filter(({ kind }) => kind.endsWith('preview'))
    if (versions.usesOf(root).length === 0) this.#options.requireVersionList()
    // No function runs under a CID, so its code would be served as files.
    if (previews.length === 0 || versions.isRestricted(root) || (await versions.needsProtection(root)))
      return 'withheld'
    const isKept = versions.usesOf(root).some(({ kind }) => kind === 'kept')
    return !isKept && previews.some(({ kind }) => kind === 'open preview') ? 'open' : previews
  }

  #linkOf(token: string, hostLabel: string, client: string): LinkToken | false {
    const id = `${hostLabel} ${token.slice(0, 200)}`
    if (!this.#links.has(id)) {
      this.#options.countSignature(client)
      this.#links.set(id, readLinkToken(token, { network: this.#options.access.network, hostLabel }) ?? false)
    }
    return this.#links.get(id)!
  }

  /** A link of a later generation would survive the next revocation, so only the present one counts. */
  async #isValid({ signer, generation }: LinkToken, { label, by }: LinkedVersion): Promise<boolean> {
    await this.#options.access.caughtUp()
    if (!this.#options.may(signer, signer === by ? 'publish-previews' : 'previews', label)) return false
    const holds = async (one: number): Promise<boolean> => {
      const isValid = await this.#options.access.watchGeneration(label, one, linkGenerationKey)
      return isValid()
    }
    return (await holds(generation)) && !(await holds(generation - 1))
  }

  /** Faults: access/denied, net/limited. */
  async #signerOf({ fields, client, peer }: Caller): Promise<string> {
    const { access, now, countSignature } = this.#options
    const authorization = fieldValue(fields, 'authorization')
    if (peer === undefined || authorization === undefined) throw onlyForTeam()
    const grant = decodeGrant(authorization, now())
    if (grant.root !== versionsRoot || grant.holder?.network !== access.network || grant.holder.key !== peer)
      throw new Fault('access/denied', 'the grant is for another purpose, network or holder')
    if (!this.#grants.has(authorization)) {
      countSignature(client)
      this.#grants.set(authorization, signerOf(grant) ?? 'nobody')
    }
    const signer = this.#grants.get(authorization)!
    await access.caughtUp()
    return signer
  }
}
