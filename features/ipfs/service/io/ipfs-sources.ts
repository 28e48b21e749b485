// What followed sites need from outside: IPFS, ENS, and the other edges.

import type { CID } from 'multiformats/cid'
import { createKeyedSemaphore } from '../../../../base/concurrency/keyed-semaphore.ts'
import { Fault, withoutFault } from '../../../../base/fault.ts'
import type { Block } from '../../../../content/dag/block.ts'
import { formatCid, parseCid } from '../../../../content/dag/cid.ts'
import type { IpfsClient, IpfsOptions } from '../../../../content/ipfs/io/ipfs-client.ts'
import { requireShortRoot, requireSiteRoot } from '../../../../content/ipfs/site-root.ts'
import { isPinSource } from '../../../../registry-contract/signed/pinning-key.ts'
import { agreedVersion, votersMax } from '../../../../services/content/io/agreed-version.ts'
import type { Host, Peer } from '../../../../services/host.ts'
import { refuseSecrets, requireValidRules } from '../check-version.ts'
import type { Sources } from '../followed-site.ts'
import type { PinNotes } from '../pin-notes.ts'

export type ResolveEns = NonNullable<IpfsOptions['resolveEns']>

const fetchesMax = 4
/** A slow source must not keep its slot. The next attempt continues with the blocks that have arrived. */
const fetchMsMax = 10 * 60_000

export class IpfsSources implements Sources {
  readonly #host: Host
  readonly #notes: PinNotes
  readonly #resolveEns: ResolveEns
  readonly #slots = createKeyedSemaphore({ takenMax: fetchesMax, waitingMax: Number.POSITIVE_INFINITY })
  #opening: Promise<IpfsClient> | undefined

  constructor(host: Host, notes: PinNotes, resolveEns: ResolveEns) {
    this.#host = host
    this.#notes = notes
    this.#resolveEns = resolveEns
    host.stack.defer(async () => (await this.#opening?.catch(withoutFault))?.[Symbol.dispose]())
  }

  async lookUp(label: string, source: string): Promise<string | null> {
    const cid = isPinSource(source)
      ? await this.#newestPin(label, source)
      : (await (await this.#client()).resolve({ kind: 'ipns', name: source, path: '' })).cid
    if (cid === undefined) return null
    requireShortRoot(cid)
    return formatCid(cid)
  }

  async fetch(label: string, source: string, root: string, left: AbortSignal): Promise<void> {
    const cid = parseCid(root)
    const client = await this.#client()
    const release = await this.#slots.take('', left)
    const late = new AbortController()
    const cancel = this.#host.clock.after(fetchMsMax, () =>
      late.abort(new Fault('net/unreachable', `${root} is arriving slowly; the next attempt continues`)),
    )
    const signal = AbortSignal.any([left, late.signal])
    // The live version is fetched only if all of its copies were lost. Its publisher may have confirmed it as it is.
    const isNew = this.#host.content.followedRoot(label, source) !== root
    try {
      client.addProviders(cid, this.#notes.get(label, source)?.pin?.origins ?? [])
      await this.#host.content.store(label, cid, async options => {
        const get = async (block: CID) => (await options.find(block)) ?? client.getBlock(block, cid, signal)
        const put = (block: Block) => {
          if (isNew) refuseSecrets(block)
          return options.put(block)
        }
        await requireSiteRoot(get, cid)
        await client.getDag(cid, { ...options, put, signal })
        if (isNew) await requireValidRules(get, cid)
      })
    } finally {
      cancel()
      release?.()
    }
  }

  async isHeld(root: string, label: string): Promise<boolean> {
    const { content, sites } = this.#host
    const holders = (await content.holdersOf(root).catch(withoutFault)) ?? []
    const cid = parseCid(root)
    if (holders.length === 0 || !(await content.mayReuse(label, root))) return false
    return (await sites.getBlock(cid, cid).catch(withoutFault)) !== undefined
  }

  /** Only edges that the owner trusts with the secrets of the site may choose its version. */
  agreedVersion(label: string, source: string): Promise<string | undefined> {
    return agreedVersion(this.#nearest(this.#host.sites.servingEdgesOf(label), votersMax), label, source)
  }

  async #newestPin(name: string, source: string): Promise<CID | undefined> {
    await this.#notes.fetch(name)
    const note = this.#notes.get(name, source)
    if (note === undefined) throw new Fault('content/missing', `no edge has a valid pin of ${name}`)
    return note.pin && parseCid(note.pin.cid)
  }

  #nearest(edges: readonly Peer[], countMax: number): readonly Peer[] {
    const { peers } = this.#host
    const others = edges.filter(({ peer }) => peer !== peers.self)
    return peers.nearest(others, countMax)
  }

  #client(): Promise<IpfsClient> {
    const { settings, origins } = this.#host
    this.#opening ??= import('../../../../content/ipfs/io/ipfs-client.ts').then(
      ({ IpfsClient }) => new IpfsClient({ settings, guard: origins.guard, resolveEns: this.#resolveEns }),
    )
    return this.#opening
  }
}
