// Connects the deny list to the names of the registry and to the block store.

import { isDeepStrictEqual } from 'node:util'
import type { CID } from 'multiformats/cid'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { memoize, onFirstUse } from '../../base/memoize.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { DeniedContent } from '../../content/deny/denied-content.ts'
import type { DenyList } from '../../content/deny/deny-list.ts'
import { erase, type Storage } from '../../content/deny/guard-blocks.ts'
import type { ServedVersions } from '../../content/replication/served-versions.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { isOfSameTeam } from '../../registry-contract/names/domain-rights.ts'
import { holderOf } from '../../registry-contract/names/team.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'
import type { MirroredSites, SiteHosts } from './content-part.ts'

export class DenyListEnforcer {
  readonly denied: DeniedContent
  readonly #context: EdgeContext
  readonly #network: Network
  readonly #serialise = createKeyedMutex()
  readonly #erasing = new Set<string>()
  readonly #subscribers: (() => unknown)[] = []
  readonly #mirrored = new Map<string, { readonly root: string; readonly hosts: readonly string[] }>()
  #hostsBySite: SiteHosts['hostsBySite'] = () => new Map()
  #storage: (Storage & { readonly versions: ServedVersions }) | undefined

  constructor(context: EdgeContext, network: Network) {
    this.#context = context
    this.#network = network
    const { registry } = network.follower
    const claimsBySite = memoize(
      () => registry.claims(),
      claims => Map.groupBy(claims, ({ site }) => site),
    )
    const mirrored = this.#mirrored
    this.denied = new DeniedContent({
      *labels() {
        for (const { label } of registry.names()) yield label
        yield* mirrored.keys()
      },
      rootOf(label) {
        const name = network.name(label)
        return name ? network.rootOf(name) : mirrored.get(label)?.root
      },
      namesOf: label => {
        if (mirrored.has(label)) return mirrored.get(label)!.hosts
        const name = network.name(label)
        // Anybody can claim a domain for a site. Only the claims of its owner count.
        const claims = (name && claimsBySite().get(name.node))?.filter(
          claim => holderOf(claim) === name?.owner,
        )
        const domains = claims?.flatMap(claim => [claim.name, `www.${claim.name}`]) ?? []
        const names = [label, `${label}.${context.settings['edge.suffix']}`, ...domains]
        // A denied name deletes its site, which a change of records must not do. Such a host is refused alone.
        const hosts = this.#ownHostsOf(label).filter(host => !this.denied.list.deniesName([...names, host]))
        return [...new Set([...names, ...hosts])]
      },
      referencesTo: network.named.referencesTo,
    })
    let claims: readonly ClaimEntry[] = registry.claims()
    network.onChain(({ labels }) => {
      const before = claims
      claims = registry.claims()
      if (this.denied.isEmpty) return
      const changed = before === claims ? [] : [...new Set(before).symmetricDifference(new Set(claims))]
      for (const label of [...labels, ...changed.flatMap(({ site }) => registry.labelOf(site) ?? [])])
        this.#check(label)
    })
  }

  /** Calls `subscriber` when other rules are in force. Responses that were kept must be dropped then. */
  onChange(subscriber: () => unknown): void {
    this.#subscribers.push(subscriber)
  }

  followHosts(domains: SiteHosts): void {
    const update = (): void => {
      const before = this.#hostsBySite
      this.#hostsBySite = onFirstUse(domains.hostsBySite)
      if (this.denied.isEmpty) return
      const changed = [...new Set([...before().keys(), ...this.#hostsBySite().keys()])]
        .filter(label => label !== undefined)
        .filter(label => !isDeepStrictEqual(before().get(label), this.#hostsBySite().get(label)))
      for (const label of changed) this.#check(label)
      if (changed.length > 0) for (const subscriber of this.#subscribers) subscriber()
    }
    update()
    domains.onLabelsChange(update)
  }

  hasDeniedHost(label: string): boolean {
    return (
      !this.denied.isEmpty && this.#ownHostsOf(label).some(host => this.denied.refusesHost(label, host, []))
    )
  }

  setMirrored(sites: MirroredSites): void {
    const labels = new Set([...this.#mirrored.keys(), ...sites.keys()])
    this.#mirrored.clear()
    for (const [label, site] of sites) this.#mirrored.set(label, site)
    if (!this.denied.isEmpty) for (const label of labels) this.denied.check(label)
  }

  async apply(list: DenyList): Promise<void> {
    if (list.size === 0 && this.denied.isEmpty) return
    const wasPartial = await runInSlices(this.denied.setList(list))
    for (const root of wasPartial) this.#storage?.pinnedSites.blockLost(parseCid(root))
    await Promise.all(this.#subscribers.map(subscriber => subscriber()))
    await this.#sweep()
  }

  /** Deletes the denied content of the store, now and whenever more is denied. */
  guard(storage: Storage & { readonly versions: ServedVersions }): void {
    this.#storage = storage
    void this.#sweep()
  }

  erase(cid: CID): void {
    const storage = this.#storage
    const key = formatCid(cid)
    if (storage === undefined || this.#erasing.has(key)) return
    this.#erasing.add(key)
    const { log } = this.#context
    this.#serialise('', () => erase(storage, this.denied, cid))
      .then(blocks => blocks > 0 && log.info({ cid: key, blocks }, 'denied content was deleted'))
      .catch(error => log.error({ err: error, cid: key }, 'deleting denied content failed'))
      .finally(() => this.#erasing.delete(key))
  }

  /** Returns the hosts that show a site in the zones of its owner or team. */
  #ownHostsOf(label: string): string[] {
    const owner = this.#network.name(label)?.owner
    if (owner === undefined) return []
    return (this.#hostsBySite().get(label) ?? [])
      .filter(({ claim }) => holderOf(claim) === owner || isOfSameTeam(this.#network.team(), owner, claim))
      .map(({ host }) => host)
  }

  #check(label: string): void {
    this.denied.check(label)
    if (this.denied.sites().has(label)) this.#eraseSite(label)
  }

  async #sweep(): Promise<void> {
    if (this.#storage === undefined || this.denied.isEmpty) return
    for (const label of this.denied.sites().keys()) this.#eraseSite(label)
    await runInSlices(this.#eraseBlocks(this.#storage.store.keys()))
  }

  *#eraseBlocks(keys: readonly string[]): Generator<void> {
    for (const key of keys) {
      const cid = parseCid(key)
      if (this.denied.hasBlock(cid)) this.erase(cid)
      yield
    }
  }

  #eraseSite(label: string): void {
    const root = this.denied.sites().get(label)!
    if (this.denied.hasRoot(root)) this.erase(parseCid(root))
    if (!this.denied.hasName(label)) return
    for (const earlier of this.#storage?.versions.earlierRoots(label) ?? [])
      if (!this.#network.named.has(earlier)) this.erase(parseCid(earlier))
  }
}
