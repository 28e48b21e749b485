// The DNS messages with a TSIG for the zones of domains: dynamic updates, NOTIFY from a primary, and transfers to
// secondaries. All other messages go to the responder. Updates by dyndns2 use the same keys.

import { isFault } from '../../base/fault.ts'
import { afterThisTurn } from '../../base/io/yield.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { bareReply } from '../../resolver/authoritative/check-header.ts'
import type { ClientAddress } from '../../resolver/authoritative/read-query.ts'
import type { Respond } from '../../resolver/authoritative/responder.ts'
import { beginZone } from '../../resolver/changes/begin-zone.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import { bareSurroundings } from '../../resolver/changes/surroundings.ts'
import { ZoneRecords } from '../../resolver/changes/zone-records.ts'
import type { RespondLater } from '../../resolver/io/serve-options.ts'
import type { Transfer } from '../../resolver/io/stream.ts'
import { answerSigned } from '../../resolver/transfer/answer-signed.ts'
import { createTransferHandler, type TransferHandler } from '../../resolver/transfer/answer-transfers.ts'
import { isForPrimary } from '../../resolver/transfer/is-for-primary.ts'
import { readSigned } from '../../resolver/transfer/tsig.ts'
import { answerUpdate } from '../../resolver/update/dynamic-update.ts'
import { opcodes, rcodes } from '../../resolver/wire/codes.ts'
import { headerBytes, opcodeOf } from '../../resolver/wire/header.ts'
import { foldCase, type Name, nameText, parentOf, readName, rootName } from '../../resolver/wire/name.ts'
import { Reader } from '../../resolver/wire/reader.ts'
import type { BaseHost } from '../host.ts'
import type { BuiltZones } from './built-zones.ts'
import type { ChangeLogs, Claimant } from './change-logs.ts'
import { type ChangeWithKey, createChangeWithKey } from './change-with-key.ts'
import { dyndnsRoute } from './dyndns.ts'
import { EdgeAddresses } from './edge-addresses.ts'
import { PrimaryFollower } from './follow-primary.ts'
import type { DomainSockets } from './io/domain-sockets.ts'
import type { LogExchange } from './log-exchange.ts'
import { Secondaries } from './serve-secondaries.ts'
import type { UpdateKey, ZoneSecrets } from './zone-secrets.ts'

export interface ZoneProtocolsOptions {
  readonly host: BaseHost
  readonly logs: ChangeLogs
  readonly exchange: LogExchange
  readonly secrets: ZoneSecrets
  readonly built: BuiltZones
  readonly sockets: DomainSockets
  /** Returns the claim of a served domain that has neither records nor a zone file. */
  readonly blankOf: (domain: string) => Claimant | undefined
  /** Whether this edge may connect to an address. */
  readonly permits: (address: string) => boolean
}

export interface DnsHandlers {
  readonly respond: RespondLater
  readonly transfer: Transfer
}

/** Further updates get SERVFAIL, and their senders try again. */
const waitingMax = 256
/** A tool may show its plan to a person between the transfer and the update. */
const transferCountsMs = 3_600_000

export class ZoneProtocols {
  readonly #options: ZoneProtocolsOptions
  readonly #secondaries: Secondaries
  readonly #follower: PrimaryFollower
  /** A handler knows the running transfers of its domain, so it outlasts the versions of the zone. */
  readonly #handlers = new Map<string, TransferHandler>()
  readonly #change: ChangeWithKey
  /** For each domain, the time of the last transfer by the name of its key. */
  readonly #transferredAt = new Map<string, Map<Name, number>>()
  #edgeAddresses: Promise<EdgeAddresses | undefined> | undefined
  #waiting = 0

  constructor(options: ZoneProtocolsOptions) {
    this.#options = options
    this.#secondaries = new Secondaries(options)
    this.#change = createChangeWithKey({ ...options, peer: options.host.peers.self })
    this.#follower = new PrimaryFollower({ ...options, change: this.#change })
  }

  routes(): Routes {
    const { host, exchange } = this.#options
    return dyndnsRoute({
      host,
      hasCaughtUp: () => exchange.hasCaughtUp,
      zoneOf: name => this.#logOfName(name),
      keysOf: zone => [...this.#keysOf(zone).values()],
      update: (zone, key, edit) => this.#update(zone, key, edit),
    })
  }

  wrap(respond: Respond): DnsHandlers {
    const transfersOf = ({ id: { domain } }: ChangeLog): TransferHandler =>
      this.#handlers.getOrInsertComputed(domain, () => this.#createHandler(domain, respond))
    return {
      respond: (packet, client, transport) => {
        const log = isForPrimary(packet) ? this.#logOf(packet) : undefined
        if (log === undefined) return respond(packet, client, transport)
        const opcode = opcodeOf(packet[2]! << 8)
        if (opcode === opcodes.QUERY) return transfersOf(log).respond(packet, client, transport)
        if (opcode !== opcodes.UPDATE && opcode !== opcodes.NOTIFY) return respond(packet, client, transport)
        return this.#answerLater(Uint8Array.from(packet), log, opcode)
      },
      transfer: (packet, client) => {
        const log = isForPrimary(packet) ? this.#logOf(packet) : undefined
        if (log === undefined) return undefined
        const handler = transfersOf(log)
        if (!handler.isSignedTransfer(packet)) return handler.transfer(packet, client)
        return this.#transfer(log.id.domain, handler, Uint8Array.from(packet), client)
      },
    }
  }

  /** Other queries are answered while the version is made, and between its messages. */
  *#transfer(
    domain: string,
    handler: TransferHandler,
    packet: Uint8Array,
    client: ClientAddress,
  ): Generator<Uint8Array | Promise<void>, void> {
    const { built, host } = this.#options
    this.#noteTransfer(domain, readSigned(packet)!.tsig.keyName, client)
    yield this.#secondaries
      .prepare(domain, () => built.get(domain))
      .catch(err => {
        host.log.error({ err, domain }, 'preparing a transfer failed')
        throw err
      })
    const messages = handler.transfer(packet, client)
    try {
      for (let next = messages?.next(); next?.done === false; next = messages!.next()) {
        yield next.value
        yield new Promise<void>(resolve => afterThisTurn(resolve))
      }
    } finally {
      messages?.return?.()
    }
  }

  /** A secondary transfers each hour, which says nothing about an ACME client that shares its key. */
  #noteTransfer(domain: string, keyName: Name, client: ClientAddress): void {
    const log = this.#logOfDomain(domain)
    const secondary = log?.settings.secondaries?.find(({ address }) => address === client.address)
    const ownKey = secondary && this.#keysOf(log!).get(secondary.key)
    if (ownKey !== undefined && foldCase(ownKey.name) === keyName) return
    const times = this.#transferredAt.get(domain) ?? new Map<Name, number>()
    this.#transferredAt.set(domain, times.set(keyName, this.#options.host.clock.now()))
  }

  zoneChanged(domain: string): void {
    this.#secondaries.notify(this.#options.built.get(domain)!)
  }

  forget(domain: string): void {
    this.#secondaries.forget(domain)
    this.#handlers.delete(domain)
    this.#transferredAt.delete(domain)
  }

  startNotifying(): void {
    this.#secondaries.startNotifying()
  }

  round(): void {
    this.#follower.round()
    this.#secondaries.round()
    void this.#openEdgeAddresses().then(addresses => addresses?.round())
  }

  #openEdgeAddresses(): Promise<EdgeAddresses | undefined> {
    const { host } = this.#options
    return (this.#edgeAddresses ??= EdgeAddresses.open(host).catch(err => {
      host.log.warn({ err }, 'the former addresses of edges cannot be read')
      return undefined
    }))
  }

  problemsOf(domain: string): string[] {
    return [
      ...this.#follower.problemsOf(domain),
      ...this.#secondaries.problemsOf(domain),
      ...this.#endedKeysOf(domain),
    ]
  }

  /** A secondary expires its copy, and the signatures of a primary expire too. */
  #endedKeysOf(domain: string): string[] {
    const { built, logs } = this.#options
    const log = built.get(domain)?.log
    const { primary, secondaries = [] } = log?.settings ?? {}
    return [primary, ...secondaries].flatMap(server => {
      const name = server && log?.keys.find(({ id }) => id === server.key)?.name
      if (!name || !logs.rights.isOrphaned(log!, server.key)) return []
      const hint = `replace it, or run \`inxt key dns adopt ${domain} ${name}\``
      return `has no transfers with ${server.address}, because the creator of the key has lost its rights: ${hint}`
    })
  }

  #createHandler(domain: string, respond: Respond): TransferHandler {
    const { built, host } = this.#options
    const keys = (): UpdateKey[] => {
      const log = this.#logOfDomain(domain)
      return log === undefined ? [] : [...this.#keysOf(log).values()]
    }
    return createTransferHandler({
      zones: transport => {
        const found = built.get(domain)
        return found === undefined ? [] : [this.#secondaries.zoneOf(found, transport === 'tcp')]
      },
      journal: {
        since: (zone, serial, { address }) => this.#secondaries.changesSince(domain, zone, serial, address),
      },
      onSent: (zone, { address }) => this.#secondaries.noteSent(domain, zone, address),
      get keys() {
        return keys()
      },
      respond,
      now: host.date,
      meter: host.meter,
    })
  }

  /** The log may be newer than its zone, and a revoked key must fail at once. */
  #keysOf({ id }: ChangeLog): Map<string, UpdateKey> {
    const { logs, secrets } = this.#options
    const present = logs.get(id)
    const keys = new Map<string, UpdateKey>(
      [...secrets.tsigKeys(present)].filter(([keyId]) => !logs.rights.isOrphaned(present, keyId)),
    )
    for (const log of logs.keyLogsFor(id)) {
      const key = secrets.tsigKeyOfProgram(log)
      if (key !== undefined) keys.set(log.id.domain, key)
    }
    return keys
  }

  /** An API token can give a domain its first record. */
  #logOfDomain(domain: string): ChangeLog | undefined {
    const { built, blankOf, logs } = this.#options
    const found = built.get(domain)
    if (found !== undefined) return found.log
    const blank = blankOf(domain)
    return blank && logs.keyLogsFor(blank).length > 0 ? logs.get(blank) : undefined
  }

  #logOf(packet: Uint8Array): ChangeLog | undefined {
    try {
      const reader = new Reader(packet)
      reader.at = headerBytes
      return this.#logOfName(foldCase(readName(reader)))
    } catch (error) {
      if (!isFault(error)) throw error
    }
    return undefined
  }

  #logOfName(host: Name): ChangeLog | undefined {
    for (let name = host; name !== rootName; name = parentOf(name)) {
      const log = this.#logOfDomain(nameText(name).slice(0, -1))
      if (log !== undefined) return log
    }
    return undefined
  }

  #update(zone: ChangeLog, key: UpdateKey, edit: (draft: Draft) => void): Promise<void> {
    return this.#change(zone, key, 'dynamic update', draft => {
      edit(draft)
      if (!zone.hasZone && draft.writes().length > 0) beginZone(draft)
    })
  }

  async #answerLater(packet: Uint8Array, zone: ChangeLog, opcode: number): Promise<Uint8Array> {
    const { built, host } = this.#options
    const { log, meter, date } = host
    const { domain } = zone.id
    if (this.#waiting >= waitingMax) return bareReply(packet, rcodes.SERVFAIL)
    this.#waiting++
    try {
      const keys = this.#keysOf(zone)
      const known = { keys: [...keys.values()], date }
      if (opcode === opcodes.NOTIFY) {
        const { primary } = zone.settings
        return await answerSigned(packet, known, async (_, key) => {
          if (!primary || keys.get(primary.key) !== key) return { rcode: rcodes.REFUSED }
          this.#follower.notified(domain)
          return { rcode: rcodes.NOERROR }
        })
      }
      meter.count('dns.updates')
      const edgeAddresses = await this.#openEdgeAddresses()
      return await answerUpdate(packet, {
        ...known,
        // A domain without records may have a site, whose label does not matter here.
        recordsOf: present =>
          built.get(domain)?.content?.preview(present) ??
          new ZoneRecords(present, { ...bareSurroundings, site: '' }, false),
        hasTransferred: ({ name }) => {
          const at = this.#transferredAt.get(domain)?.get(foldCase(name))
          return at !== undefined && host.clock.now() - at < transferCountsMs
        },
        history: {
          isOfEdge: address => edgeAddresses?.has(address) ?? false,
          wasOfTarget: (target, address) => built.wasOfTarget(target, address),
        },
        apex: zone.apex,
        change: (key, edit) => this.#update(zone, key, edit),
        onRefused: what => log.info({ domain, what }, 'a dynamic update was refused'),
      })
    } catch (error) {
      if (isFault(error, 'bytes/malformed')) return bareReply(packet, rcodes.FORMERR)
      log.error({ err: error, domain }, 'a dynamic update or NOTIFY failed because of a bug')
      return bareReply(packet, rcodes.SERVFAIL)
    } finally {
      this.#waiting--
    }
  }
}
