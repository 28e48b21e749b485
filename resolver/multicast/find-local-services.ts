// Finds the services that devices announce on the local network: a querier of multicast DNS (RFC 6762) for DNS-SD (RFC
// 6763) without sockets. Messages and the time go in; questions and the known services come out.
//
// It asks for the types on the network, for the instances of each, and for what is missing of an instance. Questions
// are repeated after 1, 2, 4 … 60 s. Records are refreshed when 80 % of their time is over.

import { addressText } from '../../base/ip-address.ts'
import { classes, types } from '../wire/codes.ts'
import type { Message } from '../wire/message.ts'
import { foldCase, isWithin, labelsOf, type Name, parentOf, parseName } from '../wire/name.ts'
import type { Question } from '../wire/question.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { usedTypes } from './decode-mdns-message.ts'

export interface LinkService {
  /** In UTF-8. */
  readonly name: string
  /** Service type, such as `_http._tcp`. */
  readonly type: string
  readonly subtypes: readonly string[]
  readonly port: number
  readonly text: readonly Uint8Array[]
  /** Link-local addresses are left out, because nobody else can use them (RFC 8766 §5.5.2). */
  readonly addresses: readonly string[]
}

interface Kept {
  readonly record: ResourceRecord
  /** Record data in hexadecimal. */
  readonly text: string
  readonly receivedAt: number
  readonly expiresAt: number
}

interface Schedule {
  nextAt: number
  intervalMs: number
}

const local = parseName('local')
const allTypes = parseName('_services._dns-sd._udp.local')
/** With the highest bit of its class, a record replaces all others of its name and type (RFC 6762 §10.2). */
const flushBit = 0x8000
const recordsMax = 5000
const typesMax = 200
const questionsMax = 20
const ttlSMax = 4500
const firstIntervalMs = 1000
const intervalMsMax = 60_000
const typePattern = /^_[a-z0-9-]{1,30}\._(tcp|udp)$/

export class LinkBrowser {
  /** By name and type, then by data. */
  readonly #records = new Map<string, Map<string, Kept>>()
  readonly #schedules = new Map<string, Schedule>()
  #count = 0

  /** Takes the answers of a message from the local network. */
  receive(message: Message, now: number): void {
    for (const record of [...message.answers, ...message.additionals]) {
      const isInternet = (record.class & ~flushBit) === classes.IN
      const name = foldCase(record.name)
      if (isInternet && usedTypes.has(record.type) && isWithin(name, local))
        this.#keep({ ...record, name }, now)
    }
  }

  #keep(record: ResourceRecord, now: number): void {
    const text = Buffer.from(dataOctets(record.data)).toString('hex')
    const kept = this.#records.get(keyOf(record)) ?? new Map<string, Kept>()
    if (!kept.has(text) && this.#count >= recordsMax) return
    this.#records.set(keyOf(record), kept)
    if (!kept.has(text)) this.#count++
    // A time of 0 is a goodbye, which another machine may still correct for a second (RFC 6762 §10.1).
    const lifeMs = 1000 * Math.min(Math.max(record.ttlS, 1), ttlSMax)
    kept.set(text, { record, text, receivedAt: now, expiresAt: now + lifeMs })
    if ((record.class & flushBit) === 0) return
    // Records of one message arrive together, and other machines may share the name: only older ones are replaced.
    for (const [other, { receivedAt }] of kept) {
      if (receivedAt < now - 1000 && kept.delete(other)) this.#count--
    }
  }

  #expire(now: number): void {
    for (const [key, kept] of this.#records) {
      for (const [text, { expiresAt }] of kept) {
        if (expiresAt <= now && kept.delete(text)) this.#count--
      }
      if (kept.size === 0) this.#records.delete(key)
    }
  }

  /** The questions to send now. Call it about once a second. */
  questions(now: number): Question[] {
    this.#expire(now)
    const wanted = new Map<string, Question>()
    const want = (name: Name, type: number): void =>
      void wanted.set(keyOf({ name, type }), { name, type, class: classes.IN })
    want(allTypes, types.PTR)
    for (const type of this.#types()) {
      want(type, types.PTR)
      for (const instance of this.#targets(type)) {
        for (const part of [types.SRV, types.TXT])
          if (this.#isMissing(instance, part, now)) want(instance, part)
        const host = this.#server(instance)?.host
        const hasAddress = [types.A, types.AAAA].some(one => host && !this.#isMissing(host, one, now))
        if (host !== undefined && !hasAddress) for (const one of [types.A, types.AAAA]) want(host, one)
      }
    }
    for (const key of this.#schedules.keys()) if (!wanted.has(key)) this.#schedules.delete(key)
    const due: Question[] = []
    for (const [key, question] of wanted) {
      if (due.length >= questionsMax) break
      const schedule = this.#schedules.getOrInsert(key, { nextAt: now, intervalMs: firstIntervalMs })
      if (schedule.nextAt > now) continue
      due.push(question)
      schedule.nextAt = now + schedule.intervalMs
      schedule.intervalMs = Math.min(intervalMsMax, 2 * schedule.intervalMs)
    }
    return due
  }

  /** Returns the known answers to a question, which other machines then need not send (RFC 6762 §7.1). */
  knownAnswers({ name, type }: Question, now: number): ResourceRecord[] {
    const fresh = this.#of(name, type).filter(
      ({ expiresAt, receivedAt }) => expiresAt - now > (expiresAt - receivedAt) / 2,
    )
    return fresh.map(({ record, expiresAt }) => {
      return { ...record, class: classes.IN, ttlS: Math.floor((expiresAt - now) / 1000) }
    })
  }

  /** Returns the complete services with an address, in the order of their names. */
  services(now: number): LinkService[] {
    this.#expire(now)
    const found: LinkService[] = []
    const allSubtypes = this.#subtypes()
    for (const type of this.#types()) {
      const shortType = labelsOf(type).slice(0, 2).join('.')
      for (const instance of this.#targets(type)) {
        const server = this.#server(instance)
        const name = Buffer.from(labelsOf(instance)[0] ?? '', 'latin1').toString('utf8')
        const addresses = server === undefined ? [] : this.#addresses(server.host)
        if (server === undefined || addresses.length === 0) continue
        const subtypes = allSubtypes.get(foldCase(instance)) ?? []
        found.push({
          name,
          type: shortType,
          subtypes,
          port: server.port,
          text: this.#text(instance),
          addresses,
        })
      }
    }
    return found.sort((a, b) => (`${a.type} ${a.name}` < `${b.type} ${b.name}` ? -1 : 1))
  }

  #of(name: Name, type: number): readonly Kept[] {
    return [...(this.#records.get(keyOf({ name: foldCase(name), type }))?.values() ?? [])]
  }

  #isMissing(name: Name, type: number, now: number): boolean {
    const all = this.#of(name, type)
    return !all.some(({ expiresAt, receivedAt }) => expiresAt - now > (expiresAt - receivedAt) / 5)
  }

  /** Returns the names of PTR records, in the case in which they were announced. */
  #targets(name: Name): Name[] {
    return this.#of(name, types.PTR).flatMap(({ record: { data } }) =>
      data.kind === 'host' && isWithin(foldCase(data.host), local) ? [data.host] : [],
    )
  }

  #types(): Name[] {
    const names = this.#targets(allTypes).map(foldCase)
    return names
      .filter(
        name => parentOf(parentOf(name)) === local && typePattern.test(labelsOf(name).slice(0, 2).join('.')),
      )
      .slice(0, typesMax)
  }

  #server(instance: Name): { readonly host: Name; readonly port: number } | undefined {
    const [newest] = this.#of(instance, types.SRV).toSorted((a, b) => b.receivedAt - a.receivedAt)
    if (newest === undefined) return undefined
    const octets = Buffer.from(newest.text, 'hex')
    const port = octets.length > 6 ? octets.readUInt16BE(4) : 0
    return port === 0
      ? undefined
      : { port, host: foldCase(octets.toString('latin1', 6, octets.length - 1) as Name) }
  }

  #text(instance: Name): readonly Uint8Array[] {
    const data = this.#of(instance, types.TXT)[0]?.record.data
    return data?.kind === 'text' ? data.strings : [new Uint8Array(0)]
  }

  #addresses(host: Name): string[] {
    const all = [types.A, types.AAAA].flatMap(type => this.#of(host, type))
    const texts = all
      .map(({ record }) => dataOctets(record.data))
      .filter(({ length }) => length === 4 || length === 16)
    return texts.map(addressText).filter(text => !/^(169\.254\.|127\.|fe[89ab]|::1$)/i.test(text))
  }

  /** Returns the announced subtypes, by instance: nobody can query them without their names. */
  #subtypes(): ReadonlyMap<Name, readonly string[]> {
    const found = new Map<Name, string[]>()
    for (const kept of this.#records.values()) {
      for (const { record } of kept.values()) {
        const [subtype = '', marker] = record.type === types.PTR ? labelsOf(record.name) : []
        const instance = record.data.kind === 'host' ? foldCase(record.data.host) : undefined
        if (marker !== '_sub' || instance === undefined) break
        found.set(instance, [...(found.get(instance) ?? []), subtype])
      }
    }
    return found
  }
}

function keyOf({ name, type }: { readonly name: Name; readonly type: number }): string {
  return `${type} ${name}`
}
