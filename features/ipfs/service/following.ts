// The list of the sources that this edge follows: those on chain, and those that publishers are preparing.
//
// A source is prepared before the chain names it. So its errors show before a transaction is paid for, and the site
// has no moment without a version.

import { Fault } from '../../../base/fault.ts'
import type { Host } from '../../../services/host.ts'
import { FollowedSite, type Sources } from './followed-site.ts'

const tickMs = 500
const idleTickMs = 1000
const checksMax = 16
const preparedMax = 1000

export class Following {
  readonly #host: Host
  readonly #sources: Sources
  readonly #onChain = new Map<string, FollowedSite>()
  readonly #prepared = new Map<string, { readonly site: FollowedSite; readonly until: number }>()
  /** Queue of sites, longest waiting last. */
  #due: FollowedSite[] = []
  #checks = 0

  constructor(host: Host, sources: Sources) {
    this.#host = host
    this.#sources = sources
    for (const label of host.content.followingSites()) this.#readName(label)
    host.sites.onChange(labels => {
      for (const label of labels) this.#readName(label)
    })
    const pauseMs = (): number => (this.#onChain.size + this.#prepared.size > 0 ? tickMs : idleTickMs)
    host.every(pauseMs, 'following sources', async () => this.#startChecks())
    host.stack.defer(() => {
      this.#due = []
      for (const site of this.all()) site.close()
    })
  }

  all(): FollowedSite[] {
    return [...this.#onChain.values(), ...Array.from(this.#prepared.values(), ({ site }) => site)]
  }

  /** Without `source`, it returns the one on chain. */
  find(label: string, source?: string): FollowedSite | undefined {
    const onChain = this.#onChain.get(label)
    if (source === undefined || source === onChain?.source) return onChain
    const prepared = this.#prepared.get(label)?.site
    return prepared?.source === source ? prepared : undefined
  }

  /** A site prepares one source at a time. Fault net/limited. */
  prepare(label: string, source: string): void {
    const known = this.find(label, source)
    known?.refresh()
    if (known !== undefined && known === this.#onChain.get(label)) return
    const before = this.#prepared.get(label)?.site
    if (before === undefined && this.#prepared.size >= preparedMax)
      throw new Fault('net/limited', 'too many sources are being prepared at this edge')
    if (before !== known) this.#drop(before)
    const site = known ?? new FollowedSite(this.#host, this.#sources, label, source)
    // The edge stores a version that no name refers to for this long.
    const until = this.#host.clock.now() + this.#host.settings['content.uploadTtlMs']
    this.#prepared.set(label, { site, until })
  }

  #readName(label: string): void {
    const source = this.#host.content.sourceOf(label)
    const before = this.#onChain.get(label)
    if (before?.source === source) return
    if (source === undefined) this.#onChain.delete(label)
    else {
      const prepared = this.find(label, source)
      if (prepared !== undefined) this.#prepared.delete(label)
      this.#onChain.set(label, prepared ?? new FollowedSite(this.#host, this.#sources, label, source))
    }
    this.#drop(before)
  }

  #drop(site: FollowedSite | undefined): void {
    if (site === undefined) return
    site.close()
    this.#host.content.setFollowedRoot(site.label, site.source, undefined)
  }

  #startChecks(): void {
    const { clock, sites, log } = this.#host
    const now = clock.now()
    for (const [label, { site, until }] of this.#prepared)
      if (until <= now && this.#prepared.delete(label)) this.#drop(site)
    const isServed = ({ label }: FollowedSite) => sites.ownerOf(label) !== undefined && !sites.isUnpaid(label)
    // The longest wait comes first, so that silent sources cannot keep all checks to themselves.
    const due = this.all()
      .filter(site => site.dueAt <= now && isServed(site))
      .sort((a, b) => b.dueAt - a.dueAt)
    const run = async (): Promise<void> => {
      this.#checks++
      for (let site = this.#due.pop(); site !== undefined; site = this.#due.pop())
        await site.check().catch(err => log.error({ err }, 'following a source failed because of a bug'))
      this.#checks--
    }
    this.#due = due
    while (this.#checks < checksMax && due.length > 0) void run()
  }
}
