// Keeps the encrypted state current at one edge of a host (docs/design/backups.md).

import { createHash, type Hash } from 'node:crypto'
import { isFault } from '../../../../base/fault.ts'
import { printableText } from '../../../../base/text/printable-text.ts'
import { incidentalFiles } from '../../../../services/backups/data-files.ts'
import {
  type Digests,
  readChange,
  type StateSource,
  sealChange,
} from '../../../../services/backups/state-changes.ts'
import type { BaseHost } from '../../../../services/host.ts'
import {
  type BackupLabel,
  type PartnerEdge,
  partnerApi,
  partnerLimits,
} from '../../../../services/partners/api.ts'
import { labelFor } from '../../../../services/partners/backups/backup-label.ts'
import { recoveryKeyOf } from '../../../../services/partners/backups/recovery-key.ts'
import { PartnerKey } from '../../../../services/partners/partner-key.ts'
import { callPartner, type PartnerWire } from '../../../../services/partners/partner-wire.ts'
import type { Listing } from './backup-schedule.ts'

interface SenderOptions {
  readonly host: BaseHost
  readonly wire: PartnerWire
  readonly state: StateSource
  readonly seed: string
  readonly edge: PartnerEdge
  readonly listing: () => Listing | undefined
  readonly maySend: () => boolean
}

/** The series at the edge. */
interface Sent {
  readonly label: BackupLabel
  readonly digests: Digests
  readonly hash: Hash
  /** Size of its whole copy. */
  readonly firstBytes: number
  readonly at: number
}

/** A change arrives within a minute even if the edge first asks for a whole copy. */
const lookEveryMs = 15_000
/** A whole copy that does not fit is not sent again at once. */
const refusedMs = 300_000
/** A series begins again when its changes are larger than its whole copy, and than this. */
const changeBytesMin = 256 * 1024
const timeoutMs = 30_000

export class StateSender {
  /** Why the edge lacks a change, unless it is unreachable, which is a problem of its own. */
  failure: string | undefined
  readonly #options: SenderOptions
  #sent: Sent | undefined
  #dueAt = 0

  constructor(options: SenderOptions) {
    this.#options = options
  }

  get stateAt(): number | undefined {
    return (this.#sent?.label ?? this.#options.listing()?.state)?.createdAt
  }

  /** Does nothing until the next round is due. Never rejects. */
  async round(): Promise<void> {
    const { clock, log } = this.#options.host
    if (clock.now() < this.#dueAt) return
    this.#dueAt = Number.POSITIVE_INFINITY
    const pauseMs = await this.#update().catch(err => {
      if (!isFault(err)) log.error({ err }, 'sending the state to a partner failed because of a bug')
      if (isFault(err, 'net/unreachable')) return lookEveryMs
      const wasAppending = this.#sent !== undefined
      this.#sent = undefined
      if (wasAppending) return 0
      this.failure = printableText(err.message)
      return isFault(err, 'store/full') || isFault(err, 'bytes/too-large') ? refusedMs : lookEveryMs
    })
    this.#dueAt = clock.now() + pauseMs
  }

  /** Returns the pause until the next round. */
  async #update(): Promise<number> {
    const { state, maySend } = this.#options
    const listing = this.#options.listing()
    // A restore needs the files and databases of a backup too.
    if (listing?.backups.length === 0) {
      this.#sent = this.failure = undefined
      return 0
    }
    if (
      listing &&
      this.#sent &&
      listing.askedAt > this.#sent.at &&
      listing.state?.mac !== this.#sent.label.mac
    )
      this.#sent = undefined
    if (this.#sent === undefined && (listing === undefined || !maySend())) return 0
    const last = this.#sent
    const { digests, entries, changedFiles } = await readChange(state, last?.digests ?? new Map())
    if (last && entries.length === 0) this.#sent = { ...last, digests }
    else if (!last || changedFiles.some(name => !incidentalFiles.includes(name))) {
      // Asked after reading, so that nothing is encrypted for an administrator who left before a change.
      if (!maySend()) return lookEveryMs
      this.#sent = await this.#send(entries, digests, last, listing!.backups[0]!.number)
      if (this.#sent === undefined) return 0
    }
    this.failure = undefined
    return lookEveryMs
  }

  /** Returns undefined if a whole copy is due instead. */
  async #send(
    entries: readonly Uint8Array[],
    digests: Digests,
    last: Sent | undefined,
    number: number,
  ): Promise<Sent | undefined> {
    const { host, wire, seed, edge } = this.#options
    const { partBytes } = partnerLimits
    const createdAt = Math.floor(host.date())
    const change = await sealChange(entries, recoveryKeyOf(seed))
    const [start, firstBytes] = [last?.label.bytes ?? 0, last?.firstBytes ?? change.length]
    const bytes = start + change.length
    if (bytes - firstBytes > Math.max(firstBytes, changeBytesMin)) return undefined
    if (last && change.length > partBytes) return undefined
    const key = new PartnerKey(seed)
    const hash = (last?.hash.copy() ?? createHash('sha256')).update(change)
    const label = labelFor(key, { number, createdAt, bytes, sha256: hash.copy().digest('hex') }, 'state')
    for (let offset = 0; offset < change.length; offset += partBytes) {
      const part = change.toString('base64', offset, offset + partBytes)
      const body = { label, offset: start + offset, part, appends: last !== undefined }
      await callPartner(wire, edge, partnerApi.writeState, { key, body, timeoutMs })
    }
    return { label, digests, hash, firstBytes, at: host.clock.now() }
  }
}
