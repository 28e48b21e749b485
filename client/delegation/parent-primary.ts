// Reads and changes the delegation of the suffix at the primary server of its parent zone, by DNS UPDATE (RFC 2136).

import { Fault } from '../../base/fault.ts'
import { type ListenAddress, listenAddressText } from '../../base/io/listen.ts'
import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { replyOf } from '../../resolver/delegation/read-reply.ts'
import { exchangeSigned } from '../../resolver/transfer/io/exchange-signed.ts'
import type { TsigKey } from '../../resolver/transfer/tsig.ts'
import { classes, opcodes, rcodes, rcodeText, types } from '../../resolver/wire/codes.ts'
import { flagBits, opcodeBits } from '../../resolver/wire/header.ts'
import { type Message, rcodeOf } from '../../resolver/wire/message.ts'
import { foldCase, isWithin, type Name, nameText, parentOf, parseName } from '../../resolver/wire/name.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { type DelegationRecord, recordLine, recordsOf } from '../checks/delegation.ts'
import { changesTo, type Delegation, type DelegationPlan, delegationOf, openTtlS } from './plan-delegation.ts'

export class ParentPrimary {
  readonly #server: ListenAddress
  readonly #key: TsigKey
  readonly #suffix: string
  readonly #apex: Name
  #zone: Name | undefined

  constructor(server: ListenAddress, key: TsigKey, suffix: string) {
    this.#server = server
    this.#key = key
    this.#suffix = suffix
    this.#apex = foldCase(parseName(suffix))
  }

  /** Faults: net/unreachable, access/denied, input/invalid. */
  async read(): Promise<Delegation> {
    const zone = await this.#findZone()
    const replyFor = async (type: number) =>
      replyOf(await this.#send(this.#apex, type), zone, this.#apex, type)
    const [servers, ds] = await Promise.all([replyFor(types.NS), replyFor(types.DS)])
    if (servers.kind === 'absent' || servers.kind === 'nodata')
      return delegationOf(this.#suffix, { kind: 'undelegated' })
    if (servers.kind !== 'referral' || servers.cut.name !== this.#apex)
      throw new Fault('input/invalid', `${this.#name} neither delegates ${this.#suffix} nor denies it`, {
        hint: `Remove any zone or alias for ${this.#suffix} from that server.`,
      })
    const rdata = ds.kind === 'answer' ? ds.rdata : []
    return delegationOf(this.#suffix, { ...servers.cut, kind: 'delegated', ds: rdata })
  }

  /** Adds `servers`, and removes the others once the parent has these. Returns what changed. Faults as `read`. */
  async write(servers: readonly NameServer[], before: Delegation): Promise<DelegationPlan> {
    const planned = changesTo(servers, before)
    if (planned.add.length + planned.remove.length === 0 && before.ttlS <= openTtlS) return planned
    const wanted = recordsOf(this.#suffix, servers, openTtlS).map(wireRecord)
    await this.#update(wanted)
    // A new NS record may have revealed old glue.
    const { add, remove } = changesTo(servers, await this.read())
    this.#requireNone(add, 'lacks')
    if (remove.length > 0) {
      const deletions = remove.map(record => ({ ...wireRecord(record), class: classes.NONE, ttlS: 0 }))
      // An update is atomic, so two timers that disagree cannot remove each other's name servers and leave none.
      await this.#update([...wanted, ...deletions])
      const left = changesTo(servers, await this.read())
      this.#requireNone(left.add, 'lacks')
      this.#requireNone(left.remove, 'still has')
    }
    return { ...planned, remove }
  }

  get #name(): string {
    return listenAddressText(this.#server)
  }

  #requireNone([record]: readonly DelegationRecord[], verb: string): void {
    if (record === undefined) return
    throw new Fault('dns/conflict', `${this.#name} accepted the update, but ${verb} ${recordLine(record)}`, {
      meaning: 'The server ignored a part of the update, or somebody else changed the records.',
      hint: 'Read the log of that server, and run this command again.',
    })
  }

  async #findZone(): Promise<Name> {
    if (this.#zone !== undefined) return this.#zone
    const above = parentOf(this.#apex)
    const { answers, authorities, flags } = await this.#send(above, types.SOA)
    const soa = [...answers, ...authorities].find(
      ({ name, type }) => type === types.SOA && isWithin(above, foldCase(name)),
    )
    if (soa !== undefined && (flags & flagBits.AA) !== 0) return (this.#zone = foldCase(soa.name))
    throw new Fault('input/invalid', `${this.#name} does not serve the parent zone of ${this.#suffix}`, {
      hint: 'Give --update the address of the primary server of that zone.',
    })
  }

  async #update(records: readonly ResourceRecord[]): Promise<void> {
    const zone = await this.#findZone()
    const rcode = rcodeOf(await this.#send(zone, types.SOA, opcodeBits(opcodes.UPDATE), records))
    if (rcode === rcodes.NOERROR) return
    throw new Fault(
      'access/denied',
      `${this.#name} refused the update of ${nameText(zone)} with ${rcodeText(rcode)}`,
      {
        meaning: 'The parent zone still has name servers that it had before.',
        hint: `Allow the key to change NS, A and AAAA records at and below ${this.#suffix}.`,
      },
    )
  }

  #send(name: Name, type: number, flags = 0, authorities: readonly ResourceRecord[] = []): Promise<Message> {
    const questions = [{ name, type, class: classes.IN }]
    return exchangeSigned(this.#server, this.#key, {
      flags,
      questions,
      answers: [],
      authorities,
      additionals: [],
    })
  }
}

function wireRecord({ name, type, ttlS, data }: DelegationRecord): ResourceRecord {
  const record = { name: parseName(name), type: types[type], class: classes.IN, ttlS }
  if (type === 'NS') return { ...record, data: { kind: 'host', host: parseName(data) } }
  return { ...record, data: { kind: 'address', bytes: (parseIpv4(data) ?? parseIpv6(data))! } }
}
