// The certificates of a worker. It keeps those that it has used, and checks each at most once a second.
//
// The handshake that causes a check waits for it briefly, so that a rare visitor gets a renewed certificate too. If the
// main thread is busy, the handshake goes on with the known one.

import { X509Certificate } from 'node:crypto'
import { BroadcastChannel } from 'node:worker_threads'
import { LRUCache } from 'lru-cache'
import { boundedCache } from '../../../base/cache-bound.ts'
import { type Clock, realClock } from '../../../base/io/clock.ts'
import { type Link, topic } from '../../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import type { Certificate } from '../../../base/io/tls-parameters.ts'
import type { Certificates } from '../../tls/certificate-source.ts'
import { createTicketKeys } from '../tls/ticket-keys.ts'
import { createPacer } from './pacer.ts'

const findCertificate = topic<
  { server: number; name: string | undefined; isChallenge: boolean },
  { certificate: Certificate | undefined; ticketKeys: Uint8Array }
>('http.certificate')

const checkMs = 1000
const patienceMs = 2
const namesMax = 10_000
/** The TLS context of each takes some 30 KiB. */
const certificatesMax = 2000

export function shareCertificates(
  group: ThreadGroup,
  certificatesOf: (server: number) => Certificates,
): void {
  const ticketKeys = createTicketKeys()
  group.handle(findCertificate, async ({ server, name, isChallenge }) => {
    const certificates = certificatesOf(server)
    const found = await (isChallenge ? certificates.challenge?.(name ?? '') : certificates.find(name))
    return {
      certificate: found && { chain: found.chain, key: found.key },
      ticketKeys: ticketKeys(realClock.now()),
    }
  })
}

const withdrawals = 'http.withdrawn-certificates'

/** Removes a certificate from all threads, which would otherwise serve it once more after its revocation. */
export function withdrawFromThreads(chain: string): void {
  const channel = new BroadcastChannel(withdrawals)
  channel.postMessage(chain)
  channel.close()
}

interface Held extends Certificate {
  readonly expiresAt: number
}

export class ThreadCertificates implements Certificates {
  readonly #link: Link
  readonly #server: number
  readonly #clock: Clock
  readonly #pace: ReturnType<typeof createPacer>
  readonly #byName = boundedCache<string, { readonly chain: string; checkAt: number }>(namesMax)
  /** The names of a wildcard get one object, because TLS contexts are cached by it. */
  readonly #byChain = new LRUCache<string, Held>({ max: certificatesMax })
  readonly #withdrawals = new BroadcastChannel(withdrawals)
  ticketKeys = Buffer.alloc(0)

  constructor(link: Link, server: number, clock = realClock) {
    this.#link = link
    this.#server = server
    this.#clock = clock
    this.#pace = createPacer(clock)
    this.#withdrawals.onmessage = event => void this.#byChain.delete(event.data)
    this.#withdrawals.unref()
  }

  find(name: string | undefined): ReturnType<Certificates['find']> {
    const known = this.#byName.get(name ?? '')
    const held = known && this.#byChain.get(known.chain)
    if (known === undefined || held === undefined || held.expiresAt <= Date.now()) return this.#load(name)
    const now = this.#clock.now()
    if (now < known.checkAt) return held
    known.checkAt = now + checkMs
    return new Promise((resolve, reject) => {
      this.#load(name)
        .then(resolve, reject)
        .finally(this.#clock.after(patienceMs, () => resolve(held)))
    })
  }

  challenge(name: string): Promise<Certificate | undefined> {
    return this.#ask(name, true)
  }

  async #load(name: string | undefined): Promise<Certificate | undefined> {
    const found = await this.#ask(name, false)
    if (found === undefined) return void this.#byName.delete(name ?? '')
    const held = this.#byChain.get(found.chain) ?? {
      ...found,
      expiresAt: new X509Certificate(found.chain).validToDate.getTime(),
    }
    this.#byChain.set(held.chain, held)
    this.#byName.set(name ?? '', { chain: held.chain, checkAt: this.#clock.now() + checkMs })
    return held
  }

  async #ask(name: string | undefined, isChallenge: boolean): Promise<Certificate | undefined> {
    await this.#pace()
    const { certificate, ticketKeys } = await this.#link.call(findCertificate, {
      server: this.#server,
      name,
      isChallenge,
    })
    if (!this.ticketKeys.equals(ticketKeys)) this.ticketKeys = Buffer.from(ticketKeys)
    return certificate
  }
}
