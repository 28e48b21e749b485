// The TLS keys that a removed server had. Each stays on disk after its replacement, because it signs its own
// revocation (RFC 8555 §7.6): the account that ordered the certificate may have left with that server.

import { hash } from 'node:crypto'
import * as v from 'valibot'
import { mapConcurrently } from '../../../base/concurrency/map-concurrently.ts'
import { within } from '../../../base/concurrency/within.ts'
import { isFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import type { Certificate } from '../../../base/io/tls-parameters.ts'
import type { Infer } from '../../../base/schema.ts'
import type { CertificateManager } from '../../../edge/acme/certificate-manager.ts'
import { withdrawFromThreads } from '../../../edge/io/workers/thread-certificates.ts'
import type { EncryptedFiles } from '../../io/encrypted-files.ts'
import type { TlsKeys, TlsReplacement } from '../api.ts'

const entrySchema = v.object({
  version: v.literal(1),
  host: v.string(),
  chain: v.string(),
  key: v.string(),
  notAfter: v.number(),
  isRevoked: v.boolean(),
})
type Entry = Infer<typeof entrySchema>
const markSchema = v.object({ version: v.literal(1), removalBlock: v.number() })
const markName = 'removal'

const workMs = 20_000
/** Half of the manager's parallel orders; the rest stays free for handshakes. */
const together = 4
/** Shorter than the wait of a handshake at the edge that asks. */
const shareWaitMs = 5000

interface Parts {
  readonly manager: CertificateManager
  readonly files: EncryptedFiles
  /** Throws a Fault unless the authority has confirmed the revocation. */
  readonly revoke: (certificate: Certificate) => Promise<void>
}

const idOf = ({ chain }: Certificate): string => `0x${hash('sha256', chain).slice(0, 32)}`

export class ExposedKeys {
  readonly #parts: Parts
  readonly #entries = new Map<string, Entry>()
  readonly #revocationFailures = new Map<string, string>()
  #removalBlock = 0

  private constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Fault config/unreadable. */
  static async open(parts: Parts): Promise<ExposedKeys> {
    const keys = new ExposedKeys(parts)
    for (const [name, value] of await parts.files.read()) {
      if (v.is(markSchema, value)) keys.#removalBlock = value.removalBlock
      else if (v.is(entrySchema, value)) keys.#entries.set(name, value)
    }
    return keys
  }

  list(): TlsKeys {
    const { manager } = this.#parts
    const inUse = new Set(manager.inUse().map(idOf))
    const all = new Map<string, Pick<Entry, 'host' | 'notAfter'>>(this.#entries)
    for (const certificate of manager.all()) all.set(idOf(certificate), certificate)
    const keys = [...all].flatMap(([id, { host, notAfter }]): TlsKeys['keys'] => {
      const entry = this.#entries.get(id)
      const isInUse = inUse.has(id)
      const state = entry === undefined ? 'unmarked' : entry.isRevoked ? 'revoked' : 'exposed'
      const failure = isInUse ? manager.failureOf(host) : this.#revocationFailures.get(id)
      return notAfter > Date.now() ? [{ id, host, state, isInUse, failure }] : []
    })
    return { authority: 'acme', removalBlock: this.#removalBlock, keys }
  }

  /** Does as much as fits into one request. Fault state/unwritten. */
  async replace({ removalBlock, exposed, unused }: TlsReplacement): Promise<TlsKeys> {
    const { manager } = this.#parts
    await this.#mark(removalBlock, new Set(exposed))
    const inUse = new Set(manager.inUse().map(idOf))
    const revocable = new Set(unused)
    const endAt = realClock.now() + workMs
    // All edges work in the same order, so that each asks for a certificate while another one orders it.
    const entries = [...this.#entries].sort(([, a], [, b]) => a.host.localeCompare(b.host, 'en'))
    const replacing = mapConcurrently(entries, together, async ([id, entry]) => {
      if (realClock.now() > endAt) return
      if (inUse.has(id)) await manager.replace(entry)
      else if (revocable.has(id)) await this.#revoke(id, entry)
    })
    await within(realClock, workMs, replacing)
    return this.list()
  }

  /** Tries to replace an exposed key before another edge gets it. */
  async beforeSharing(host: string): Promise<void> {
    const exposed = [...this.#entries.values()].filter(entry => entry.host === host)
    await within(
      realClock,
      shareWaitMs,
      Promise.all(exposed.map(entry => this.#parts.manager.replace(entry))),
    )
  }

  async #mark(removalBlock: number, exposed: ReadonlySet<string>): Promise<void> {
    const { manager, files } = this.#parts
    for (const { host, chain, key, notAfter } of manager.all()) {
      const id = idOf({ chain, key })
      if (exposed.has(id) && !this.#entries.has(id))
        await this.#write(id, { version: 1, host, chain, key, notAfter, isRevoked: false })
    }
    for (const [id, { isRevoked, notAfter }] of this.#entries) {
      if (!isRevoked || notAfter > Date.now()) continue
      await files.remove(id)
      this.#entries.delete(id)
    }
    if (removalBlock <= this.#removalBlock) return
    await files.write(markName, { version: 1, removalBlock })
    this.#removalBlock = removalBlock
  }

  async #revoke(id: string, entry: Entry): Promise<void> {
    await this.#parts.manager.discard(entry)
    withdrawFromThreads(entry.chain)
    if (entry.isRevoked) return
    try {
      await this.#parts.revoke(entry)
      await this.#write(id, { ...entry, isRevoked: true })
      this.#revocationFailures.delete(id)
    } catch (error) {
      if (!isFault(error)) throw error
      this.#revocationFailures.set(id, error.message)
    }
  }

  async #write(id: string, entry: Entry): Promise<void> {
    await this.#parts.files.write(id, entry)
    this.#entries.set(id, entry)
  }
}
