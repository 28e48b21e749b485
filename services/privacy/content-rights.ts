// Decides which stored content a member, a key or a site may read and publish. docs/design/content.md has the reasons.
//
// A CID gives no right. A block may be used if it is part of a version of the user's sites or of a public version, or
// if the user has uploaded its bytes. An edge remembers the uploads that it has checked, and confirms them to others.

import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { boundedCache } from '../../base/cache-bound.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { inSlice } from '../../base/io/yield.ts'
import { dagPbCodec, formatCid, inlineBytes, parseCid } from '../../content/dag/cid.ts'
import { linksOf } from '../../content/dag/decode-node.ts'
import { type KnownNodes, walk } from '../../content/dag/walk-blocks.ts'
import { grantLifeMsMax } from '../../registry-contract/signed/upload-grant.ts'
import type { VersionUse, VersionVisibility } from './version-visibility.ts'

/** The address of a member or key, or the result of `followerOf`. */
export type ContentUser = string

const followerPrefix = 'site '

/** Returns the user for a site that follows a source, whose versions no account publishes. */
export const followerOf = (label: string): ContentUser => followerPrefix + label

export interface ContentRightsOptions {
  /** Whether the account may publish all sites, or the network is no team. */
  readonly isUnlimited: (user: ContentUser) => boolean
  readonly may: (account: string, action: 'previews' | 'publish-previews', label: string) => boolean
  /** Returns the sites that the account is named for. */
  readonly namedSitesOf: (account: string) => Iterable<string>
  readonly versions: Pick<VersionVisibility, 'usesOf' | 'isPublic'>
  /** Returns the sites whose zone file has this root. */
  readonly zoneSitesOf: (root: string) => readonly string[]
  /** Whether the chain shows that the name has pointed to the root. */
  readonly wasEverLive: (label: string, root: string) => Promise<boolean>
  readonly store: StoredBlocks
  /** Whether another edge confirms that the user may use the version. */
  readonly askOtherEdges: (user: ContentUser, root: string) => Promise<boolean>
  /** Maximum number of blocks in a version. */
  readonly blocksMax: number
}

export interface StoredBlocks extends Pick<KnownNodes, 'linksOf'> {
  /** Returns the stored versions that contain a block. */
  rootsWith(cid: CID): readonly CID[]
  /** As `rootsWith`, for one version and canonical CIDs. Its time does not grow with the number of versions. */
  contains(root: string, block: string): boolean
  /** Returns undefined for a block that this edge does not store. */
  local(cid: CID): Promise<Uint8Array | undefined>
}

/** The blocks of one version that a user brings. */
export interface UploadRights {
  /** Whether the user may use a stored block without sending it. */
  mayReuse(cid: CID): Promise<boolean>
  /** Call this for a block whose bytes have arrived, and match its CID. */
  received(cid: CID): void
}

const unlimitedUpload: UploadRights = { mayReuse: async () => true, received() {} }
const confirmedMax = 20_000
/** The unfinished uploads of all users may together have as many blocks as this many versions of the largest size. */
const largestUploadsMax = 8
/** Granularity at which the blocks of an upload count against that limit. */
const sizeStep = 256

export class ContentRights {
  readonly #options: ContentRightsOptions
  /** Checked versions by user and root, with the user's sites at that time. Losing one of them ends the entry. */
  readonly #confirmed = boundedCache<string, readonly string[]>(confirmedMax, { ttl: grantLifeMsMax })
  /** Blocks that a user has sent or may reuse, by user and root, and those of former versions by site. */
  readonly #blocks: LRUCache<string, Set<string>>

  constructor(options: ContentRightsOptions) {
    this.#options = options
    const maxSize = largestUploadsMax * options.blocksMax
    this.#blocks = new LRUCache({ maxSize, ttl: grantLifeMsMax, ttlAutopurge: true })
  }

  isUnlimited(user: ContentUser): boolean {
    return this.#options.isUnlimited(user)
  }

  /** Whether the user may use all of a version, as far as this edge knows. */
  async mayUse(user: ContentUser, root: string): Promise<boolean> {
    const { versions, zoneSitesOf, wasEverLive } = this.#options
    if (this.isUnlimited(user)) return true
    // A publisher can put any root into the list of kept versions.
    for (const use of versions.usesOf(root))
      if (this.#sees(user, use) && (use.kind !== 'kept' || (await wasEverLive(use.label, root)))) return true
    if (this.#confirmed.get(`${user} ${root}`)?.every(label => this.#hasSite(user, label))) return true
    return zoneSitesOf(root).some(label => this.#hasSite(user, label)) || versions.isPublic(root)
  }

  async mayRead(account: string, cid: CID): Promise<boolean> {
    if (this.isUnlimited(account)) return true
    for (const root of this.#options.store.rootsWith(cid))
      if (await this.mayUse(account, formatCid(root))) return true
    return this.#isOfFormerVersion(account, cid)
  }

  openUpload(user: ContentUser, root: string): UploadRights {
    if (this.isUnlimited(user)) return unlimitedUpload
    const id = `${user} ${root}`
    const { isKnown, mayReuse } = this.#reusableBlocks(user, id)
    return {
      mayReuse: async cid => {
        const block = formatCid(cid)
        if (!isKnown(block) && !(await mayReuse(cid))) return false
        // The version that has the block may be released before the upload ends.
        this.#remember(id, block)
        return true
      },
      received: cid => this.#remember(id, formatCid(cid)),
    }
  }

  /**
   * Requires that the user has sent or may reuse each block. The Fault content/missing is the same whether or not the
   * edge stores the block, and makes commands upload it. Other Faults: bytes/too-large, bytes/malformed.
   */
  async completeUpload(user: ContentUser, root: string): Promise<void> {
    if (await this.mayUse(user, root)) return
    const id = `${user} ${root}`
    try {
      await this.#requireBlocks(parseCid(root), this.#reusableBlocks(user, id))
    } catch (error) {
      if (!isFault(error, 'content/missing')) throw error
      // The chain comes first, because a silent edge would delay a rollback.
      const isOwn =
        (await this.#isFormerVersion(user, root)) || (await this.#options.askOtherEdges(user, root))
      if (!isOwn) throw error
    }
    this.#confirmed.set(id, this.#sitesOf(user))
    this.#blocks.delete(id)
  }

  /** Call this before a site gets a version. Fault access/denied. */
  async requireVersion(user: ContentUser, root: string): Promise<void> {
    if (await this.mayUse(user, root)) return
    if ((await this.#options.askOtherEdges(user, root)) || (await this.#isFormerVersion(user, root))) {
      this.#confirmed.set(`${user} ${root}`, this.#sitesOf(user))
      return
    }
    throw new Fault('access/denied', `${root} is not a version of your sites, and you have not uploaded it`, {
      meaning: 'Content belongs to its site, so its CID gives no right to it. Nothing was changed.',
      hint: 'Upload the files with `inxt publish`. If you just did, an edge has restarted: run it again.',
    })
  }

  #hasSite(user: ContentUser, label: string): boolean {
    const { may } = this.#options
    return user === followerOf(label) || may(user, 'previews', label) || may(user, 'publish-previews', label)
  }

  #sees(user: ContentUser, { label, kind, by }: VersionUse): boolean {
    if (kind === 'preview' && by !== user) return this.#options.may(user, 'previews', label)
    return this.#hasSite(user, label)
  }

  #sitesOf(user: ContentUser): string[] {
    if (user.startsWith(followerPrefix)) return [user.slice(followerPrefix.length)]
    return [...this.#options.namedSitesOf(user)].filter(label => this.#hasSite(user, label))
  }

  async #isFormerVersion(user: ContentUser, root: string): Promise<boolean> {
    for (const label of this.#sitesOf(user)) if (await this.#options.wasEverLive(label, root)) return true
    return false
  }

  /** No pin says to which version a block belongs once that is no longer kept. So reading a node permits its links. */
  async #isOfFormerVersion(account: string, cid: CID): Promise<boolean> {
    const { store, wasEverLive } = this.#options
    const block = formatCid(cid)
    const isNode = cid.code === dagPbCodec
    for (const label of this.#sitesOf(account)) {
      const isLinked = this.#blocks.get(label)?.has(block) === true
      if (!isLinked && !(isNode && (await wasEverLive(label, block)))) continue
      const bytes = isNode ? await store.local(cid) : undefined
      for (const link of bytes === undefined ? [] : linksOf(cid, bytes))
        this.#remember(label, formatCid(link.cid))
      return true
    }
    return false
  }

  #remember(id: string, block: string): void {
    const blocks = this.#blocks.get(id) ?? new Set()
    if (blocks.size >= this.#options.blocksMax || blocks.has(block)) return
    // The cache takes a new size only with a new entry.
    if (blocks.add(block).size % sizeStep !== 1) return
    this.#blocks.delete(id)
    this.#blocks.set(id, blocks, { size: blocks.size + sizeStep })
  }

  /** The result remembers which versions the user may use, so it must serve only one request. */
  #reusableBlocks(user: ContentUser, id: string): ReusableBlocks {
    const { store } = this.#options
    const verdicts = new Map<string, Promise<boolean>>()
    const usable: string[] = []
    return {
      isKnown: block =>
        this.#blocks.peek(id)?.has(block) === true || usable.some(root => store.contains(root, block)),
      mayReuse: async cid => {
        for (const root of store.rootsWith(cid).map(formatCid)) {
          if (!verdicts.has(root)) verdicts.set(root, this.mayUse(user, root))
          if (!(await verdicts.get(root))) continue
          if (!usable.includes(root)) usable.push(root)
          return true
        }
        return false
      },
    }
  }

  /** A permitted node does not permit its links: its uploader may have built it from their CIDs alone. */
  async #requireBlocks(root: CID, { isKnown, mayReuse }: ReusableBlocks): Promise<void> {
    const { store, blocksMax } = this.#options
    async function visit(cid: CID): Promise<Uint8Array | undefined> {
      await inSlice()
      const inline = inlineBytes(cid)
      if (inline !== undefined) return inline
      if (!isKnown(formatCid(cid)) && !(await mayReuse(cid))) throw notUploaded(cid)
      if (cid.code !== dagPbCodec) return undefined
      const bytes = await store.local(cid)
      if (bytes === undefined) throw notUploaded(cid)
      // Finds the versions that have the unchanged folders, so that the walk checks their blocks by name alone.
      for (const link of linksOf(cid, bytes)) {
        if (link.cid.code !== dagPbCodec) continue
        const node = formatCid(link.cid)
        if (store.linksOf(node) === undefined || isKnown(node)) continue
        await inSlice()
        await mayReuse(link.cid)
      }
      return bytes
    }
    const visitStored = (blocks: readonly string[]) => blocks.filter(block => !isKnown(block))
    await walk({ root, visit, blocksMax, windowBlocks: 16, known: { linksOf: store.linksOf, visitStored } })
  }
}

interface ReusableBlocks {
  /** Answers from what is known already. After false, ask `mayReuse`. */
  readonly isKnown: (block: string) => boolean
  readonly mayReuse: (cid: CID) => Promise<boolean>
}

function notUploaded(cid: CID): Fault {
  return new Fault('content/missing', `the block ${formatCid(cid)} was not uploaded`, {
    meaning: 'A version may contain only uploaded files, those of your sites, and public ones.',
    hint: 'Upload the files with `inxt publish`.',
  })
}
