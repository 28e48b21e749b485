// A small Internet without sockets for tests: name servers by address, each our own responder with zones of a few
// lines.

import { createMeter } from '../../base/meter.ts'
import { seededRandom } from '../../base/random.ts'
import { createResponder, type Respond } from '../authoritative/responder.ts'
import { classes } from '../wire/codes.ts'
import { decodeMessage, encodeMessage, type Message } from '../wire/message.ts'
import { nameText, parseName } from '../wire/name.ts'
import { createZone } from '../zone/build-zone.ts'
import { readZone } from '../zone/parse-zone-file.ts'
import { createDelegationCache } from './delegation-cache.ts'
import { type LookupResult, lookUpDelegation, type Question, rootOf } from './iterative-lookup.ts'
import { ServerTimes } from './server-response-times.ts'

/** Zone files by server address, then by apex. */
export type World = Readonly<Record<string, Readonly<Record<string, string>>>>

/** `body` below an SOA; names are relative to the apex. The zone's own server is `ns` with the address `at`. */
export function zone(body: string, at = '203.0.113.1'): string {
  return `@ 3600 IN SOA ns hostmaster 1 7200 3600 1209600 300
@ 3600 IN NS ns
ns 3600 IN A ${at}
${body}
`
}

function respondFrom(zones: Readonly<Record<string, string>>): Respond {
  const all = Object.entries(zones).map(([apex, text]) => {
    const name = parseName(apex)
    return createZone(readZone(text, name).records, name)
  })
  return createResponder({
    suffixes: [],
    zones: () => all,
    names: { site: () => undefined, serial: () => 0 },
    edges: { near: () => [], servers: () => [] },
    meter: createMeter(),
  })
}

export interface Internet {
  /** Returns the server's packet; undefined if there is no such server. */
  answer(question: Question): Uint8Array | undefined
  /** Questions as `address name type`. */
  readonly questionLog: string[]
}

export function createInternet(world: World): Internet {
  const servers = new Map(Object.entries(world).map(([address, zones]) => [address, respondFrom(zones)]))
  const questionLog: string[] = []
  return {
    questionLog,
    answer({ server, name, type }) {
      questionLog.push(`${server} ${nameText(name)} ${type}`)
      const questions = [{ name, type, class: classes.IN }]
      const packet = encodeMessage({
        id: 1,
        flags: 0,
        questions,
        answers: [],
        authorities: [],
        additionals: [],
      })
      return servers.get(server)?.(packet, { address: '192.0.2.1', port: 5353 }, 'tcp')
    },
  }
}

export interface TestResult {
  readonly finding: LookupResult
  readonly questions: number
}

/** Runs a look-up to its end; `answer` may be any server, honest or not. */
export function runLookup(
  domain: string,
  answer: (question: Question) => Message | undefined,
  options: { roots: readonly string[]; seed?: number; cuts?: ReturnType<typeof createDelegationCache> },
): TestResult {
  const cuts = options.cuts ?? createDelegationCache(rootOf(options.roots), 100, () => 0)
  const random = seededRandom(options.seed ?? 1)
  const steps = lookUpDelegation(parseName(domain), { cache: cuts, random, times: new ServerTimes() })
  let questions = 0
  for (let step = steps.next(); ;) {
    if (step.done === true) return { finding: step.value, questions }
    const { question } = step.value
    if (question !== undefined) questions++
    const message = question && answer(question)
    step = steps.next(question && (message === undefined ? 'overdue' : { server: question.server, message }))
  }
}

/** Returns the message of an honest server. */
export function message(internet: Internet): (question: Question) => Message | undefined {
  return question => {
    const packet = internet.answer(question)
    return packet && decodeMessage(packet)
  }
}
