// DNS-01 challenges (RFC 8555 §8.4) for wildcards, for hosts that are about to show a site, and for hosts whose present
// DNS provider has an alias to the suffix.
//
// An authority asks any name server of the zone, and one wrong answer fails the order. So the edge that orders sends
// the value to all of them, and queries each one before the authority is told to validate. Answers to queries never
// wait, so the values are in memory and not in the P-Grid.

import { createHash } from 'node:crypto'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { poll } from '../../base/io/poll.ts'
import { parentHost } from '../../base/text/wildcard-names.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { challengeAlias, challengeName } from '../../resolver/zone/acme-challenges.ts'
import type { ChallengeTable } from './challenge-table.ts'

export interface NameServer {
  readonly address: string
  readonly port: number
  /** Undefined unless the server is a live edge. */
  readonly peer: PeerId | undefined
  /** True for an edge that DNS leaves out. It gets the value, but an order does not wait for it. */
  readonly isLeftOut?: boolean
}

export interface DnsChallengesOptions {
  readonly self: PeerId
  readonly suffix: string
  readonly table: ChallengeTable
  /** Returns the name servers of the zone that contains `host`. */
  readonly serversOf: (host: string) => readonly NameServer[]
  /** Whether `peer` may have the key of `host`. Others could get a certificate with the help of this edge. */
  readonly mayOrder: (host: string, peer: PeerId) => boolean
  /** Whether the owner has signed a change that will make `host` show a site. */
  readonly isExpected?: (host: string) => boolean
  /** Passes the request to `receive` of another edge. */
  readonly send: (peer: PeerId, request: Uint8Array) => Promise<unknown>
  /** Returns the TXT values that a server answers, or undefined if it does not answer. */
  readonly query: (server: NameServer, name: string) => Promise<readonly string[] | undefined>
  readonly now: () => number
  readonly pause: (ms: number) => Promise<void>
}

const confirmMs = 15_000
const retryMs = 1000
const requestPattern = /^((?:\*\.)?[a-z0-9._-]{1,237}) ([\w-]{43})$/

export class DnsChallenges {
  readonly #options: DnsChallengesOptions

  constructor(options: DnsChallengesOptions) {
    this.#options = options
  }

  /** Stores the challenge of another edge. Fault `certificate/refused`. */
  receive(request: Uint8Array, from: PeerId): void {
    const [, host, value] = requestPattern.exec(fromUtf8(request) ?? '') ?? []
    if (host === undefined || !this.#options.mayOrder(host, from))
      throw new Fault('certificate/refused', `edge ${from.slice(-8)} may not order ${host ?? 'this name'}`)
    this.#store(host, from, value!)
  }

  /** Resolves when every name server that is up answers with the value. Fault `certificate/refused`. */
  async publish(host: string, keyAuthorization: string, hasAlias: boolean): Promise<void> {
    const { self, suffix, serversOf, now, pause } = this.#options
    const value = createHash('sha256').update(keyAuthorization).digest('base64url')
    this.#store(host, self, value)
    const name = hasAlias ? challengeAlias(host, suffix) : challengeName(host)
    const confirmed = new Set<string>()
    const waiting = (): readonly NameServer[] =>
      serversOf(hasAlias ? suffix : parentHost(name)).filter(({ address }) => !confirmed.has(address))
    const confirm = async (server: NameServer): Promise<void> => {
      if ((await this.#confirm(server, host, name, value)) || server.isLeftOut) confirmed.add(server.address)
    }
    await poll({ withinMs: confirmMs, pauseMs: retryMs, time: { now, pause } }, async () => {
      await Promise.all(waiting().map(confirm))
      return waiting().length === 0
    })
    const missing = waiting().map(({ address }) => address)
    if (missing.length > 0) {
      throw new Fault(
        'certificate/refused',
        `${host}: these name servers do not answer the DNS-01 challenge: ${missing.join(', ')}`,
        {
          hint: 'Every name server must be an edge of this release, and edges must be able to sign the zone.',
        },
      )
    }
  }

  async #confirm(server: NameServer, host: string, name: string, value: string): Promise<boolean> {
    const { self, send, query } = this.#options
    let hasValue = server.peer === self
    if (server.peer !== undefined && !hasValue) {
      try {
        await send(server.peer, utf8(`${host} ${value}`))
        hasValue = true
      } catch (error) {
        if (!isFault(error)) throw error
      }
    }
    const values = await query(server, name)
    // Resolvers skip a server that is down. An edge behind a router may not reach its own public address.
    return values === undefined ? hasValue || server.peer === undefined : values.includes(value)
  }

  /** Other orders do not write into the zone of a domain, because that record validates the wildcard too. */
  #store(host: string, peer: PeerId, value: string): void {
    const { suffix, table, isExpected } = this.#options
    const isInZone = host.startsWith('*.') || isExpected?.(host)
    const names = [challengeAlias(host, suffix), ...(isInZone ? [challengeName(host)] : [])]
    for (const name of names) table.set(parseName(parentHost(name)), `${peer} ${host}`, value)
  }
}
