// Keeps an encrypted copy of each period of the ledger at two other edges, and restores it after a lost disk.
//
// Rendezvous hashing names the holders, so an edge that has only its identity left finds them again. An edge holds
// copies for the few edges that rank it high, however large the network is.

import type { DatabaseSync } from 'node:sqlite'
import { gunzipSync, gzipSync } from 'node:zlib'
import * as v from 'valibot'
import { toHex, utf8 } from '../../../../base/bytes.ts'
import { Fault, withoutFault } from '../../../../base/fault.ts'
import { isEnvironmental } from '../../../../base/io/database.ts'
import type { Log } from '../../../../base/io/log.ts'
import { rendezvous } from '../../../../base/rendezvous-hash.ts'
import { wholeNumber } from '../../../../base/schema.ts'
import type { PeerChannel } from '../../../../overlay/io/peer-channel.ts'
import { PeerRequests } from '../../../../overlay/io/peer-requests.ts'
import { jsonMessage, readJsonMessage } from '../../../../overlay/json-messages.ts'
import type { PeerId } from '../../../../overlay/peer-id.ts'
import { periodsMax } from '../../../../registry-contract/payments/bills.ts'
import type { Peers } from '../../../../services/host.ts'
import type { Ledger, Page } from './ledger.ts'

export interface CopyParts {
  readonly database: DatabaseSync
  readonly peers: Pick<Peers, 'self' | 'seal' | 'open' | 'sign'> & {
    readonly channel: Pick<PeerChannel, 'connect' | 'listen'>
  }
  /** Returns the edges that are alive. */
  readonly members: () => readonly { readonly peer: PeerId }[]
  readonly networkId: string
  readonly log: Pick<Log, 'error'>
  /** Called when a holder has returned all its periods, and had some. */
  readonly onRestored?: () => void
}

const copiesWanted = 2
/** Copies go to the first of these edges that take them, and a restore asks them all. */
const holdersMax = 8
const senderBytesMax = 128 * 1024 * 1024
const allBytesMax = 1024 * 1024 * 1024

/** Without `start`, the holder lists its periods. With `box` it stores one, and otherwise it returns one. */
const request = v.object({ start: v.optional(wholeNumber), box: v.optional(v.string()) })
const starts = v.pipe(v.array(wholeNumber), v.maxLength(2 * periodsMax))

export class LedgerCopies {
  readonly #parts: CopyParts
  readonly #sql: ReturnType<DatabaseSync['createTagStore']>
  readonly #requests: PeerRequests
  /** Only this edge can compute the purpose, so a holder cannot forge a box. */
  readonly #purpose: string

  constructor(parts: CopyParts) {
    const { database, peers, networkId, log } = parts
    this.#parts = parts
    this.#sql = database.createTagStore()
    this.#purpose = toHex(peers.sign(utf8(`INXT ledger copies\n${networkId}`)))
    this.#requests = new PeerRequests(peers.channel, {
      name: 'ledger',
      bytesMax: 8 * 1024 * 1024,
      timeoutMs: 30_000,
      answer: (bytes, from) => this.#answer(bytes, from),
      onBug: err => log.error({ err }, 'a request for a copy of a ledger failed because of a bug'),
    })
  }

  /** Copies the periods before `until`. Returns false if no other edge took one of them. */
  async send(ledger: Ledger, until: number): Promise<boolean> {
    const { peers } = this.#parts
    for (const start of ledger.uncopied(until)) {
      const page = gzipSync(JSON.stringify(ledger.page(start)))
      const box = Buffer.from(peers.seal(peers.self, page, this.#purpose)).toString('base64')
      let copies = 0
      for (const holder of this.#holdersOf(peers.self, holdersMax))
        if (copies < copiesWanted && (await this.#ask(holder, { start, box }).catch(withoutFault))) copies++
      if (copies === 0) return false
      ledger.markCopied(start)
    }
    return true
  }

  /** Fetches the periods since `from` that the ledger lacks, and returns their number. */
  async restore(ledger: Ledger, from: number): Promise<number> {
    const { peers } = this.#parts
    let restored = 0
    const restoreFrom = async (holder: PeerId): Promise<void> => {
      const listed = readJsonMessage(starts, await this.#ask(holder, {}), 'the list of copies')
      for (const start of listed) {
        if (start < from || ledger.isCopied(start)) continue
        const page = peers.open(await this.#ask(holder, { start }), this.#purpose)
        ledger.restore(JSON.parse(gunzipSync(page).toString()) as Page)
        restored++
      }
      if (restored > 0) this.#parts.onRestored?.()
    }
    for (const holder of this.#holdersOf(peers.self, holdersMax))
      await restoreFrom(holder).catch(withoutFault)
    return restored
  }

  #holdersOf(edge: PeerId, count: number): PeerId[] {
    const others = this.#parts.members().flatMap(({ peer }) => (peer === edge ? [] : peer))
    return rendezvous(`ledger ${edge}`, others, count)
  }

  #ask(holder: PeerId, fields: v.InferInput<typeof request>): Promise<Uint8Array> {
    return this.#requests.ask(holder, jsonMessage(fields))
  }

  #answer(bytes: Uint8Array, from: PeerId): Uint8Array {
    const { start, box } = readJsonMessage(request, bytes, 'the request for a copy')
    if (start === undefined)
      return jsonMessage(this.#sql.all`SELECT start FROM copy2 WHERE peer = ${from}`.map(row => row['start']))
    if (box !== undefined) return this.#store(from, start, Buffer.from(box, 'base64'))
    const row = this.#sql.get`SELECT box FROM copy2 WHERE peer = ${from} AND start = ${start}`
    if (row === undefined) throw new Fault('content/missing', `there is no copy of the period ${start}`)
    return row['box'] as Uint8Array
  }

  #store(from: PeerId, start: number, box: Uint8Array): Uint8Array {
    // Two edges may see different members for a moment.
    if (!this.#holdersOf(from, 2 * holdersMax).includes(this.#parts.peers.self))
      throw new Fault('access/denied', 'other edges hold the copies of this ledger')
    const { count, own, all } = this.#sql.get`
      SELECT total(peer = ${from}) AS count, total(iif(peer = ${from}, length(box), 0)) AS own,
        total(length(box)) AS "all"
      FROM copy2` as { count: number; own: number; all: number }
    if (count >= 2 * periodsMax || own + box.length > senderBytesMax || all + box.length > allBytesMax)
      throw new Fault('store/full', 'this edge has no room for more copies of ledgers')
    try {
      this.#sql.run`INSERT OR REPLACE INTO copy2 VALUES (${from}, ${start}, ${box})`
    } catch (cause) {
      throw isEnvironmental(cause) ? new Fault('store/full', 'the copy cannot be written', { cause }) : cause
    }
    return utf8('{}')
  }
}
