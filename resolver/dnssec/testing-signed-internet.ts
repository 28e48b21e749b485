// A signed Internet without sockets for tests: a root, the domain `test`, and good and broken zones below it, each
// served by our own responder.

import { createMeter } from '../../base/meter.ts'
import { seededRandom } from '../../base/random.ts'
import { createResponder, type Respond } from '../authoritative/responder.ts'
import type { Question } from '../delegation/iterative-lookup.ts'
import { classes } from '../wire/codes.ts'
import { optRecord } from '../wire/edns.ts'
import { decodeMessage, encodeMessage, type Message } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import { dataText } from '../wire/presentation.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { createZone } from '../zone/build-zone.ts'
import { readZone } from '../zone/parse-zone-file.ts'
import { algorithms } from './algorithms.ts'
import { dsBytes, signingKey } from './dnskey.ts'
import { firstKey, usesOf } from './rollover.ts'
import { recordsOf } from './rrsig.ts'
import { defaultPlan, type SigningPlan, signZone } from './sign-zone.ts'
import type { TrustAnchor } from './verify-signatures.ts'

/** A time at which all signatures are valid. */
export const worldAt = Date.UTC(2026, 5, 1)
export const rootServer = '198.51.100.1'
const day = 86_400

interface ZonePlan {
  readonly body: string
  readonly how?: Partial<SigningPlan> | 'unsigned'
  /** Changes records after they were signed. */
  readonly tamper?: (record: ResourceRecord) => ResourceRecord
  /** The DS in the parent is that of another key. */
  readonly hasWrongDs?: boolean
}

const common = `www 300 IN A 192.0.2.80
alias 300 IN CNAME www
far 300 IN CNAME www.third.test.
out 300 IN CNAME www.plain.test.
loop1 300 IN CNAME loop2
loop2 300 IN CNAME loop1
*.wild 300 IN TXT "a wildcard"
leaf.empty 300 IN A 192.0.2.5
tree 300 IN DNAME target
www.target 300 IN A 192.0.2.6
*.sites 300 IN A 192.0.2.7
`
const changed = (record: ResourceRecord): ResourceRecord =>
  record.data.kind === 'address'
    ? { ...record, data: { kind: 'address', bytes: Uint8Array.of(6, 6, 6, 6) } }
    : record

const children: Readonly<Record<string, ZonePlan>> = {
  signed: { body: common },
  third: { body: common, how: { denial: 'nsec3' } },
  plain: { body: common, how: 'unsigned' },
  forged: { body: common, tamper: changed },
  expired: { body: common, how: { lifetimeS: -day, jitterS: 0, leadS: 30 * day } },
  early: { body: common, how: { lifetimeS: 30 * day, leadS: -7 * day } },
  wrongds: { body: common, hasWrongDs: true },
}

export interface SignedWorld {
  readonly anchors: readonly TrustAnchor[]
  answer: (question: Question) => Message | undefined
  /** Questions as `name type`. */
  readonly log: string[]
  /** Servers that do not answer. */
  readonly silent: Set<string>
}

/** Signs the zones at the time `at`. */
export function createSignedWorld(at = worldAt): SignedWorld {
  const servers = new Map<string, Respond>()
  const delegations = Object.entries(children).map(([label, plan], i) => {
    const server = `203.0.113.${i + 1}`
    const { ds } = serve(servers, at, `${label}.test`, server, plan)
    const line = ds === undefined ? '' : `${label} 3600 IN DS ${ds}\n`
    return `${label} 3600 IN NS ns.${label}\nns.${label} 3600 IN A ${server}\n${line}`
  })
  const top = serve(servers, at, 'test', '192.0.2.1', { body: delegations.join('') })
  const body = `test 3600 IN NS ns.test.\nns.test 3600 IN A 192.0.2.1\ntest 3600 IN DS ${top.ds}\n`
  const root = serve(servers, at, '.', rootServer, { body })
  const log: string[] = []
  const silent = new Set<string>()
  return {
    anchors: [{ zone: parseName('.'), ds: root.anchor! }],
    log,
    silent,
    answer({ server, name, type }) {
      if (silent.has(server)) return undefined
      log.push(`${name.replace(/[\0-\x20]/g, '.').slice(1)} ${type}`)
      const edns = { udpBytesMax: 1232, version: 0, dnssecOk: true, rcodeHigh: 0, options: [] }
      const packet = encodeMessage({
        id: 1,
        flags: 0,
        questions: [{ name, type, class: classes.IN }],
        answers: [],
        authorities: [],
        additionals: [optRecord(edns)],
      })
      const answer = servers.get(server)?.(packet, { address: '192.0.2.1', port: 5353 }, 'tcp')
      return answer && decodeMessage(answer)
    },
  }
}

/** Adds a server for one zone. Returns the DS for its parent, as text and as octets. */
function serve(
  servers: Map<string, Respond>,
  at: number,
  zone: string,
  server: string,
  { body, how = {}, tamper = record => record, hasWrongDs }: ZonePlan,
): { ds?: string; anchor?: Uint8Array } {
  const apex = parseName(zone)
  const text = `@ 3600 IN SOA ns hostmaster 1 7200 3600 1209600 300
@ 3600 IN NS ns
ns 3600 IN A ${server}
${body}`
  const { records } = readZone(text, apex)
  if (how === 'unsigned') {
    servers.set(server, respondFrom(records, zone))
    return {}
  }
  const nowS = Math.floor(at / 1000)
  const keyOf = (fill: number) =>
    signingKey(apex, true, algorithms.ECDSAP256SHA256, new Uint8Array(32).fill(fill))
  const key = keyOf(7)
  const state = firstKey(key.tag, 'csk', nowS)
  const keys = [{ key, ...usesOf(state, [state]) }]
  const sets = signZone(records, { ...defaultPlan, apex, keys, ...how }, nowS, seededRandom(1))
  const signed = sets.flatMap(set => recordsOf(set, classes.IN)).map(tamper)
  servers.set(server, respondFrom(signed, zone))
  const anchor = dsBytes(hasWrongDs === true ? keyOf(8) : key, 2)
  return { anchor, ds: dataText({ kind: 'raw', bytes: anchor }, 43) }
}

function respondFrom(records: readonly ResourceRecord[], zone: string): Respond {
  const zones = [createZone(records, parseName(zone))]
  return createResponder({
    suffixes: [],
    zones: () => zones,
    meter: createMeter(),
    names: { site: () => undefined, serial: () => 0 },
    edges: { near: () => [], servers: () => [] },
  })
}
