// The addresses of one origin: which ones a new connection tries, and whether an open connection still leads to one.

import { isIP } from 'node:net'
import { createHostResolver, querySystem, type ResolveHost } from '../../../base/io/host-addresses.ts'
import { type Guard, NotPublic } from '../../../base/io/public-address.ts'

/** Interval at which requests consult the cache of names. */
const checkMs = 1000
const attemptsMax = 8
const resolveBySystem = createHostResolver({ query: querySystem })

export class OriginAddresses {
  readonly #host: string
  readonly #guard: Guard | undefined
  /** Undefined if the host is an address. */
  readonly #resolve: ResolveHost | undefined
  #current: readonly string[] = []
  #checkAt = 0
  #checking: Promise<unknown> | undefined
  /** The address that last accepted a connection after another one did not. */
  #preferred: string | undefined
  #turn = 0

  constructor(host: string, guard: Guard | undefined) {
    this.#host = host
    this.#guard = guard
    this.#resolve = isIP(host) === 0 ? (guard?.resolve ?? resolveBySystem) : undefined
  }

  /** Returns permitted addresses round-robin, with alternating families (RFC 8305 §4). Throws NotPublic for none. */
  async toTry(): Promise<string[]> {
    const all = this.#resolve === undefined ? [this.#host] : await this.#update()
    const permitted = all.filter(address => this.#guard?.permits(address) ?? true)
    if (permitted.length === 0) throw new NotPublic()
    const turn = this.#turn++
    const families = [...Map.groupBy(permitted, address => isIP(address)).values()]
    const mixed = permitted.flatMap((_, i) => families.map(list => list[(turn + i) % list.length]!))
    const preferred = permitted.filter(address => address === this.#preferred)
    return [...new Set([...preferred, ...mixed])].slice(0, attemptsMax)
  }

  prefer(address: string): void {
    this.#preferred = address
  }

  /** Returns a promise, which never rejects, if `has` may be out of date. */
  check(): Promise<unknown> | undefined {
    if (this.#current.length === 0 || performance.now() < this.#checkAt) return undefined
    return (this.#checking ??= this.#update()
      .catch(() => (this.#current = []))
      .finally(() => (this.#checking = undefined)))
  }

  has(address: string): boolean {
    return this.#resolve === undefined || this.#current.includes(address)
  }

  async #update(): Promise<readonly string[]> {
    this.#current = await this.#resolve!(this.#host)
    this.#checkAt = performance.now() + checkMs
    return this.#current
  }
}
