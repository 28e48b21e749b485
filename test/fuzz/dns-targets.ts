// The DNS code that processes untrusted input: messages, record data, the responder, zone transfer, master files and
// presigned addresses.
//
// Not throwing is not enough. Each target also checks its result: what was read and written again is the same, and a
// response answers its packet within the size limit.

import assert from 'node:assert/strict'
import { createMeter } from '../../base/meter.ts'
import type { Transport } from '../../resolver/authoritative/read-query.ts'
import type { Respond } from '../../resolver/authoritative/responder.ts'
import { addressSets, presignAddresses } from '../../resolver/dnssec/presigned-addresses.ts'
import {
  decodePresignedAddresses,
  encodePresignedAddresses,
} from '../../resolver/dnssec/presigned-addresses-codec.ts'
import { freshnessS, isRejection, queryFromGet } from '../../resolver/doh/doh-message.ts'
import { jsonView, queryFromWords } from '../../resolver/doh/json-answer.ts'
import { readSubnet, subnetOption } from '../../resolver/selection/client-subnet.ts'
import { createTransferHandler } from '../../resolver/transfer/answer-transfers.ts'
import { signMessage } from '../../resolver/transfer/tsig.ts'
import { classes, types } from '../../resolver/wire/codes.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { recordText } from '../../resolver/wire/presentation.ts'
import { canonicalData, dataOctets, readData } from '../../resolver/wire/rdata.ts'
import { Reader } from '../../resolver/wire/reader.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { createFramer } from '../../resolver/wire/stream-frame.ts'
import { messageText } from '../../resolver/wire/testing-message-text.ts'
import { masterText, readMaster } from '../../resolver/zone/parse-zone-file.ts'
import { fuzzKey, nowS, queries, responderOf, zones, zoneTexts } from './dns-world.ts'
import type { Target } from './loop.ts'
import { messageMutators, octetMutators, textMutators } from './mutators.ts'

const client = { address: '192.0.2.1', port: 4711 }
const origin = parseName('example')
const messages = [...octetMutators, ...messageMutators, ...messageMutators]

function same(a: Uint8Array, b: Uint8Array, what: string): void {
  assert.equal(Buffer.compare(a, b), 0, what)
}

/** The text form of a record is the record. */
function textIsTrue(record: ResourceRecord): void {
  const { type, class: classCode, data, ttlS } = record
  const isForMessages = type === 0 || type === types.OPT || (type >= 128 && type <= 255)
  if (classCode !== classes.IN || isForMessages || ttlS >= 2 ** 31) return
  const { records, errors } = readMaster(recordText(record), { origin })
  assert.equal(errors.length, 0, 'the text of a record reads without error')
  same(dataOctets(records[0]!.data), dataOctets(data), 'the text of a record says its octets')
}

const answers = (respond: Respond): Uint8Array[] =>
  queries.flatMap(query => respond(query, client, 'tcp') ?? []).filter(({ length }) => length < 1500)

function wire(): Target {
  return {
    name: 'wire',
    seeds: [...queries, ...answers(responderOf())],
    mutators: messages,
    run(bytes) {
      const message = decodeMessage(bytes)
      const again = encodeMessage(message)
      same(encodeMessage(decodeMessage(again)), again, 'what was read is written alike')
      messageText(message)
      for (const record of [...message.answers, ...message.authorities, ...message.additionals])
        textIsTrue(record)
    },
  }
}

/** Two bytes of type, then the data. */
function data(): Target {
  const records = zoneTexts.flatMap(text => readMaster(text, { origin }).records)
  return {
    name: 'data',
    seeds: records.map(({ type, data }) =>
      Buffer.concat([Uint8Array.of(type >> 8, type & 0xff), dataOctets(data)]),
    ),
    mutators: [...octetMutators, ...textMutators.slice(0, 1)],
    run(bytes) {
      if (bytes.length < 2) return
      const type = (bytes[0]! << 8) | bytes[1]!
      const payload = bytes.subarray(2)
      const read = readData(new Reader(payload), type, classes.IN, payload.length)
      const own = dataOctets(read)
      same(
        dataOctets(readData(new Reader(own), type, classes.IN, own.length)),
        own,
        'data reads as it was written',
      )
      const folded = canonicalData(read, type)
      assert.equal(folded.length, own.length, 'the canonical form differs in case only')
      textIsTrue({ name: origin, type, class: classes.IN, ttlS: 5, data: read })
    },
  }
}

const transports: readonly Transport[] = ['udp', 'udp', 'tcp', 'tls', 'https']

/** A response can be decoded, answers its packet, and is no larger than the packet allows. */
function checkAnswer(packet: Uint8Array, answer: Uint8Array | undefined, transport: Transport): void {
  const isQuery = packet.length >= 12 && (packet[2]! & 0x80) === 0
  assert.equal(answer !== undefined, isQuery, 'queries are answered, other packets are not')
  if (answer === undefined) return
  const { id, flags } = decodeMessage(answer)
  assert.equal(id, (packet[0]! << 8) | packet[1]!, 'the id is the same')
  assert.equal(flags & (flagBits.QR | flagBits.RA | flagBits.AD | flagBits.Z), flagBits.QR)
  assert.ok(transport !== 'udp' || answer.length <= 1232, `${answer.length} bytes over UDP`)
  assert.ok(freshnessS(answer) >= 0, 'the lifetime for HTTP caches is not negative')
}

/** The second byte of the id selects the transport. */
function responder(): Target {
  const respond = responderOf()
  return {
    name: 'responder',
    seeds: queries,
    mutators: messages,
    run(bytes) {
      const transport = transports[(bytes[1] ?? 0) % transports.length]!
      checkAnswer(bytes, respond(bytes, client, transport), transport)
    },
  }
}

/** The query parameters of a DoH request: a packet, or readable words. */
function doh(): Target {
  const respond = responderOf()
  const packets = queries.slice(0, 20).map(query => `dns=${Buffer.from(query).toString('base64url')}`)
  const words = ['name=www.plain&type=A', 'name=x.nsec&type=65&do=1&cd=true', 'name=\\000.compact&type=TYPE5']
  return {
    name: 'doh',
    seeds: [...packets, ...words].map(text => Buffer.from(text, 'latin1')),
    mutators: [...octetMutators, ...textMutators],
    run(bytes) {
      const variables = new URLSearchParams(Buffer.from(bytes).toString('latin1'))
      for (const packet of [queryFromGet(variables), queryFromWords(variables)]) {
        if (isRejection(packet)) continue
        const answer = respond(packet, client, 'https')
        checkAnswer(packet, answer, 'https')
        if (answer !== undefined) JSON.parse(jsonView(answer))
      }
    },
  }
}

/** The first bit of the id decides whether the packet is signed before it arrives. */
function zoneTransfer(): Target {
  const respond = responderOf()
  const peers = new Map(zones.map(({ apex }) => [apex, [client.address]] as const))
  const journal = { since: () => undefined, *note() {}, kept: () => undefined, restore() {} }
  const options = { keys: [fuzzKey], peers, zones: () => zones, respond, now: () => nowS * 1000, journal }
  const opened = createTransferHandler({ ...options, meter: createMeter() })
  const transfers = zones.flatMap(({ apex }) =>
    [types.AXFR, types.IXFR, types.SOA].map(type => {
      const questions = [{ name: apex, type, class: classes.IN }]
      const rest = { answers: [], authorities: [], additionals: [] }
      return encodeMessage({ id: 0x8000, flags: 0, questions, ...rest })
    }),
  )
  return {
    name: 'transfer',
    seeds: [...transfers, ...transfers.map(query => signMessage(query, fuzzKey, { timeS: nowS }).packet)],
    mutators: messages,
    run(bytes) {
      const isSigned = bytes.length >= 12 && (bytes[0]! & 0x80) !== 0
      const packet = isSigned ? signMessage(bytes, fuzzKey, { timeS: nowS }).packet : bytes
      const replies = opened.transfer(packet, client)
      if (replies === undefined) return checkAnswer(packet, opened.respond(packet, client, 'udp'), 'udp')
      for (let next = replies.next(); next.done !== true; next = replies.next()) decodeMessage(next.value)
    },
  }
}

function master(): Target {
  return {
    name: 'master',
    seeds: zoneTexts.flatMap(text => [text, ...text.split('\n')]).map(text => Buffer.from(text, 'latin1')),
    mutators: [...octetMutators, ...textMutators, ...textMutators],
    run(bytes) {
      const { records, errors } = readMaster(Buffer.from(bytes).toString('latin1'), { origin })
      for (const { line, column } of errors) assert.ok(line > 0 && column > 0, 'a complaint has a place')
      // A zone has one SOA, which comes first.
      if (records.filter(({ type }) => type === types.SOA).length > 1) return
      const written = masterText(records)
      const again = readMaster(written, { origin })
      assert.equal(again.errors.length, 0, 'what was written reads without error')
      assert.equal(masterText(again.records), written, 'what was written is written alike')
    },
  }
}

function bundle(): Target {
  const { key } = zones.find(({ key }) => key !== undefined)!
  const edges = [1, 2, 3, 4].map(i => ({
    ipv4: Uint8Array.of(192, 0, 2, i),
    ipv6: new Uint8Array(16).fill(i),
  }))
  const validity = { inceptionAtS: nowS, expirationAtS: nowS + 9 }
  const signed = (count: number): Uint8Array =>
    encodePresignedAddresses(
      presignAddresses({
        owners: [key!.zone, parseName(`www.${key!.zone}`)].slice(0, 1),
        edges: edges.slice(0, count),
        sets: addressSets(count, edge => [(edge + 1) % count]),
        serial: 7,
        ttlS: 30,
        key: key!,
        validity,
      }),
    )
  return {
    name: 'bundle',
    seeds: [signed(1), signed(4)],
    mutators: octetMutators,
    run: bytes =>
      same(encodePresignedAddresses(decodePresignedAddresses(bytes)), bytes, 'a bundle has one spelling'),
  }
}

function subnet(): Target {
  return {
    name: 'subnet',
    seeds: [
      Uint8Array.of(0, 1, 24, 0, 192, 0, 2),
      Uint8Array.of(0, 2, 56, 0, 1, 2, 3, 4, 5, 6, 7),
      new Uint8Array(4),
    ],
    mutators: octetMutators,
    run(bytes) {
      const read = readSubnet(bytes)
      if (read !== undefined) same(subnetOption(read, 0).bytes, bytes, 'a subnet comes back as it came')
    },
  }
}

/** The first byte is the size of the pieces in which the stream arrives. */
function frames(): Target {
  return {
    name: 'frames',
    seeds: [Uint8Array.of(3, 0, 2, 1, 2, 0, 1, 9), Uint8Array.of(200, 0, 0, 0, 1, 7)],
    mutators: octetMutators,
    run(bytes) {
      const size = 1 + (bytes[0] ?? 0)
      const framer = createFramer()
      const got: Uint8Array[] = []
      for (let at = 1; at < bytes.length; at += size) {
        framer.push(bytes.subarray(at, at + size))
        for (let next = framer.next(); next !== undefined; next = framer.next()) {
          got.push(Uint8Array.of(next.length >> 8, next.length & 0xff), new Uint8Array(next))
        }
      }
      const whole = Buffer.concat(got)
      same(whole, bytes.subarray(1, 1 + whole.length), 'frames are what was sent')
    },
  }
}

/** Created on demand, because some targets sign zones. */
export const dnsTargets = {
  wire,
  data,
  responder,
  doh,
  transfer: zoneTransfer,
  master,
  bundle,
  subnet,
  frames,
} as const
