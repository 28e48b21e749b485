// The chain of signed advertisements from which an indexer learns the sites of this edge (IPNI).
//
// Each advertisement adds or removes one root, and links to the one before. The indexer reads from the head back to
// the last one that it knows. (https://github.com/ipni/specs: IPNI.md and IPNI_HTTP_PROVIDER.md)

import * as dagJson from '@ipld/dag-json'
import { publicKeyFromRaw, publicKeyToProtobuf } from '@libp2p/crypto/keys'
import { RecordEnvelope } from '@libp2p/peer-record'
import { CID } from 'multiformats/cid'
import * as digest from 'multiformats/hashes/digest'
import { concatBytes, utf8 } from '../../../base/bytes.ts'
import { parseCid, rawCodec } from '../../../content/dag/cid.ts'
import { sha256, sha256Code } from '../../../content/dag/hash-functions.ts'
import { publicKeyOf } from '../../../overlay/peer-id.ts'
import type { Peers } from '../../../services/host.ts'

/** Ed25519 signatures are deterministic, so these entries give the same chain again after a restart. */
export type Change = readonly [root: string, isRemoved: boolean, addresses: readonly string[]]

const topic = '/indexer/ingest/mainnet'
/** The multicodec `transport-ipfs-gateway-http` as a varint, and the length of its empty payload. */
const httpMetadata = Uint8Array.of(0xa0, 0x12, 0x00)
/** The specification reserves this link for an advertisement without entries. */
const noEntries = CID.createV1(rawCodec, digest.create(sha256Code, sha256(new Uint8Array()).subarray(0, 16)))
/** A new chain begins when the present one has this many more advertisements than twice the roots. */
const slackMax = 1000
/** Signing more in one update would delay requests. The rest follows with the next one. */
const changesMax = 500

export class Advertisements {
  readonly #peers: Pick<Peers, 'self' | 'sign'>
  readonly #blocks = new Map<string, Uint8Array>()
  /** Advertised addresses by root. */
  readonly #roots = new Map<string, string>()
  #changes: Change[] = []
  #head: CID | undefined

  constructor(peers: Pick<Peers, 'self' | 'sign'>) {
    this.#peers = peers
  }

  get head(): CID | undefined {
    return this.#head
  }

  get changes(): readonly Change[] {
    return this.#changes
  }

  /** Advertises what has changed. Set `isAnnounced` if the indexers have had time to read the chain. */
  async update(roots: readonly string[], addresses: readonly string[], isAnnounced: boolean): Promise<void> {
    if (isAnnounced && roots.length > 0 && this.#changes.length > 2 * roots.length + slackMax) {
      this.#changes = []
      this.#blocks.clear()
      this.#head = undefined
      for (const root of roots) this.#roots.delete(root)
    }
    const wanted = new Set(roots)
    const removed = [...this.#roots.keys()].filter(root => !wanted.has(root))
    const added = roots.filter(root => this.#roots.get(root) !== addresses.join())
    for (const root of [...removed, ...added].slice(0, changesMax))
      await this.append([root, !wanted.has(root), addresses])
  }

  async append(change: Change): Promise<void> {
    const [root, IsRm, Addresses] = change
    const { multihash } = parseCid(root)
    const Entries = IsRm ? noEntries : this.#put({ Entries: [multihash.bytes] })
    const Metadata = IsRm ? new Uint8Array() : httpMetadata
    const Provider = this.#peers.self
    const previous = this.#head
    const Signature = await this.#seal([
      previous?.bytes ?? new Uint8Array(),
      Entries.bytes,
      utf8(Provider + Addresses.join('')),
      Metadata,
      Uint8Array.of(Number(IsRm)),
    ])
    const ContextID = sha256(multihash.bytes)
    const link = previous && { PreviousID: previous }
    this.#head = this.#put({ ...link, Provider, Addresses, Signature, Entries, ContextID, Metadata, IsRm })
    this.#changes.push(change)
    if (IsRm) this.#roots.delete(root)
    else this.#roots.set(root, Addresses.join())
  }

  /** Returns the DAG-JSON of a block by its CID, or of the signed head for `head`. */
  get(name: string): Uint8Array | undefined {
    const head = this.#head
    if (name !== 'head' || head === undefined) return this.#blocks.get(name)
    const sig = this.#peers.sign(concatBytes([head.bytes, utf8(topic)]))
    return dagJson.encode({ head, topic, pubkey: publicKeyToProtobuf(this.#publicKey()), sig })
  }

  #put(value: object): CID {
    const bytes = dagJson.encode(value)
    const cid = CID.createV1(dagJson.code, digest.create(sha256Code, sha256(bytes)))
    this.#blocks.set(cid.toString(), bytes)
    return cid
  }

  /** Returns a signed envelope of libp2p, which holds the multihash of the fields. */
  async #seal(fields: readonly Uint8Array[]): Promise<Uint8Array> {
    const payload = digest.create(sha256Code, sha256(concatBytes(fields))).bytes
    const record = { domain: 'indexer', codec: utf8('/indexer/ingest/adSignature'), marshal: () => payload }
    // The library uses no other members of the record and the key.
    const key = { publicKey: this.#publicKey(), sign: this.#peers.sign }
    return (await RecordEnvelope.seal(record as never, key as never)).marshal()
  }

  #publicKey() {
    return publicKeyFromRaw(publicKeyOf(this.#peers.self))
  }
}
