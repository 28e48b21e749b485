// A zone that is read from the names of a log. Nothing is built in advance, so a new version costs the same in a zone
// of any size. A node is made when it is first asked for.

import { isFault } from '../../base/fault.ts'
import { SortedMap } from '../../base/sorted-map.ts'
import { nsec3Hash } from '../dnssec/nsec.ts'
import { negativeTtlS } from '../dnssec/online-signer.ts'
import { types } from '../wire/codes.ts'
import { canonicalKey, type Name, parentOf } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import { servedHashing } from '../zone/build-zone.ts'
import { type Denial, nsec3Denial, nsec3Key, nsecDenial } from '../zone/denial-proofs.ts'
import { type Rrset, rrsetsOf } from '../zone/rrset.ts'
import type { Cut, Zone, ZoneNode } from '../zone/zone.ts'
import type { LogContent } from './change-log.ts'
import { chainMark, type Mark } from './name-index.ts'
import { recordsOfSet } from './record-sets.ts'

export interface ViewSource {
  /** Names in addition to those of the log. */
  readonly generated: SortedMap<string>
  /** `answering` returns the node that queries get in place of the fixed one. */
  at(name: string): {
    readonly records: readonly ResourceRecord[]
    readonly answering?: ((node: ZoneNode) => ZoneNode) | undefined
  }
}

/** Cached nodes at which a view clears its cache. */
const nodesMax = 32_768
/** Sorts after the key of every name. */
const lastKey = '\x01'

/** Returns a zone without proofs. All functions of this file throw a Fault if the records of the apex are invalid. */
export function plainView(log: LogContent, source: ViewSource): Zone {
  return new View(log, source).zone(undefined)
}

/** Returns the records of a primary server as they are, with its NSEC or NSEC3 chain. */
export function presignedView(log: LogContent): Zone {
  const { apex, names } = log
  const at = (name: string) => ({ records: names.setsAt(name).flatMap(set => recordsOfSet(set, apex)) })
  const view = new View(log, { generated: new SortedMap(), at })
  const linkAt = (mark: Mark, key: string): Node =>
    view.nodeOfSet(names.markedBefore(mark, key) ?? names.markedBefore(mark, lastKey)!)
  if (view.top.rrset(types.NSEC) !== undefined) {
    const at = (key: string): Rrset => {
      const node = linkAt('NSEC', key)
      return node.hiddenBy?.rrset(types.NSEC) ?? node.rrset(types.NSEC) ?? view.top.rrset(types.NSEC)!
    }
    return view.zone(nsecDenial({ at, match: () => undefined }, apex))
  }
  const [params] = view.top.rrset(types.NSEC3PARAM)?.data.map(dataOctets) ?? []
  if (params === undefined || names.markedBefore(chainMark(params), lastKey) === undefined)
    return view.zone(undefined)
  const mark = chainMark(params)
  const hashing = servedHashing(params)
  const cover = (hash: string): Rrset => linkAt(mark, `\0${hash}`).hashed!
  const match = (hash: string): Rrset | undefined => [cover(hash)].find(({ name }) => nsec3Key(name) === hash)
  return view.zone(nsec3Denial({ at: cover, match }, apex, name => nsec3Hash(name, hashing)))
}

class View {
  readonly top: Node
  readonly #log: LogContent
  readonly #source: ViewSource
  readonly #apexKeyBytes: number
  readonly #soa: Rrset
  /** Of the missing names, only wildcards are kept, because each query for a random name asks for one. */
  readonly #nodes = new Map<Name, Node | null>()

  constructor(log: LogContent, source: ViewSource) {
    this.#log = log
    this.#source = source
    this.#apexKeyBytes = canonicalKey(log.apex).length
    this.top = this.#create(log.apex)!
    const soa = this.top.rrset(types.SOA)!
    this.#soa = { ...soa, ttlS: negativeTtlS(soa) }
  }

  zone(denial: Denial | undefined): Zone {
    return {
      apex: this.#log.apex,
      node: name => this.#find(name)?.answering,
      soa: () => this.#soa,
      denial,
      sets: () => this.#sets(),
    }
  }

  /** `name` is that of a record set, and must exist. */
  nodeOfSet(name: string): Node {
    return this.#find(absoluteName(name, this.#log.apex))!
  }

  /** Returns the first name whose key is not before `key`, with its key. */
  #from(key: string): [string, string] | undefined {
    const own = this.#log.names.all.atOrAfter(key)
    const generated = this.#source.generated.atOrAfter(key)
    return own === undefined || (generated !== undefined && generated[0] < own[0])
      ? generated
      : [own[0], own[1][0]!.name]
  }

  *#sets(): Generator<Rrset, void> {
    for (let at = this.#from(''); at !== undefined; at = this.#from(`${at[0]}\0`)) {
      const node = this.nodeOfSet(at[1])
      if (node.fault !== undefined) throw node.fault
      yield* node.sets
      if (node.hashed !== undefined) yield node.hashed
    }
  }

  #find(name: Name): Node | undefined {
    if (name === this.#log.apex) return this.top
    const known = this.#nodes.get(name)
    if (known !== undefined) return known ?? undefined
    const node = this.#create(name)
    if (node === undefined && !name.startsWith('\x01*')) return undefined
    if (this.#nodes.size >= nodesMax) this.#nodes.clear()
    this.#nodes.set(name, node ?? null)
    return node
  }

  #create(name: Name): Node | undefined {
    const key = canonicalKey(name).slice(this.#apexKeyBytes)
    const first = this.#from(key)
    const isListed = first?.[0] === key
    if (!isListed && !first?.[0].startsWith(`${key}\0`)) return undefined
    const parent = key === '' ? undefined : this.#find(parentOf(name))
    if (!isListed) return new Node(name, parent, [])
    try {
      const { records, answering } = this.#source.at(first[1])
      const node = new Node(name, parent, rrsetsOf(records))
      if (answering !== undefined && node.cut === undefined) node.answering = answering(node)
      // The owner of an NSEC3 record does not exist as a name in the zone (RFC 5155 §7.2.8).
      if (node.hashed !== undefined && node.empty && !this.#from(`${key}\0`)?.[0].startsWith(`${key}\0`))
        node.answering = undefined
      return node
    } catch (fault) {
      if (!isFault(fault) || parent === undefined) throw fault
      return Object.assign(new Node(name, parent, []), { fault, answering: failing })
    }
  }
}

const failing: ZoneNode = { empty: false, rrset: () => ({ kind: 'unavailable' }) }

class Node implements Cut {
  readonly name: Name
  readonly cut: Node | undefined
  /** A delegation and a DNAME hide the names below them. */
  readonly hides: boolean
  readonly hiddenBy: Node | undefined
  /** The NSEC3 set. */
  readonly hashed: Rrset | undefined
  /** Set if the name's records cannot be read. */
  readonly fault: Error | undefined
  answering: ZoneNode | undefined = this
  readonly sets: readonly Rrset[]

  constructor(name: Name, parent: Node | undefined, sets: readonly Rrset[]) {
    this.name = name
    this.hashed = sets.find(({ type }) => type === types.NSEC3)
    this.sets = this.hashed === undefined ? sets : sets.filter(set => set !== this.hashed)
    const isCut = parent !== undefined && this.rrset(types.NS) !== undefined
    this.cut = parent?.cut ?? (isCut ? this : undefined)
    this.hides = isCut || this.rrset(types.DNAME) !== undefined
    this.hiddenBy = parent?.hiddenBy ?? (parent?.hides ? parent : undefined)
  }

  get empty(): boolean {
    return this.sets.length === 0
  }

  rrset(type: number): Rrset | undefined {
    return this.sets.find(set => set.type === type)
  }
}
