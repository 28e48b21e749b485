// The Internet and the router, as a laptop finds them in the networks of resolver.test.ts. This program runs in the
// namespace of the test. The file `network` in its folder names the present network.

import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { delay, realClock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { createMeter } from '../../base/meter.ts'
import { testRecursor } from '../../local-resolver/recursive/testing-recursor.ts'
import { recordsOf } from '../../resolver/dnssec/rrsig.ts'
import { createSignedWorld, rootServer } from '../../resolver/dnssec/testing-signed-internet.ts'
import { serveUdp } from '../../resolver/io/udp.ts'
import { classes, rcodes, types } from '../../resolver/wire/codes.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { decodeMessage, encodeMessage, type Message } from '../../resolver/wire/message.ts'
import { foldCase, nameText } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import type { Question } from '../../resolver/wire/question.ts'

type Reply = Pick<Message, 'flags' | 'answers' | 'authorities'> | undefined

const [router, vpn, ...servers] = process.argv.slice(2) as [string, string, ...string[]]
const world = createSignedWorld(Date.now())
const provider = testRecursor([rootServer], world.answer, realClock, { anchors: world.anchors })
const network = (): string => readFileSync('network', 'utf8')

function withAddress({ name, type }: Question, address: string): Reply {
  const bytes = (type === types.A ? parseIpv4 : parseIpv6)(address)
  const answers = bytes
    ? [{ name, type, class: classes.IN, ttlS: 3600, data: { kind: 'address' as const, bytes } }]
    : []
  return { flags: flagBits.RA, answers, authorities: [] }
}

async function fromRouter(question: Question): Promise<Reply> {
  const name = nameText(question.name)
  if (network() === 'hotel') return withAddress(question, router)
  if (name.endsWith('.lan.') || name.endsWith('fritz.box.')) return withAddress(question, '192.168.1.9')
  if (name === 'ipv4only.arpa.') return withAddress(question, '64:ff9b::192.0.0.170')
  if (name.endsWith('.signed.test.') && network() === 'office') return withAddress(question, '6.6.6.6')
  const { rcode, answers, authorities } = await provider.resolve(question.name, question.type)
  const hasDnssec = network() !== 'old router'
  const recordsIn = (sets: typeof answers) =>
    sets.flatMap(set => recordsOf(set, classes.IN)).filter(({ type }) => hasDnssec || type !== types.RRSIG)
  return { flags: flagBits.RA | rcode, answers: recordsIn(answers), authorities: recordsIn(authorities) }
}

function fromVpn(question: Question): Reply {
  if (nameText(question.name).endsWith('corp.example.')) return withAddress(question, '10.8.0.7')
  return { flags: flagBits.RA | rcodes.NXDOMAIN, answers: [], authorities: [] }
}

async function fromInternet(address: string, question: Question): Promise<Reply> {
  if (['hotel', 'logged in'].includes(network())) return fromRouter(question)
  if (['old router', 'none'].includes(network())) return undefined
  if (network() === 'satellite') await delay(700)
  const server = address.replace('64:ff9b::', '').replace('2001:db8::53', rootServer)
  return world.answer({ ...question, server })
}

async function serve(address: string, answer: (question: Question) => Reply | Promise<Reply>): Promise<void> {
  const respond = async (packet: Uint8Array) => {
    const query = decodeMessage(packet)
    const reply = await answer({ ...query.questions[0]!, name: foldCase(query.questions[0]!.name) })
    const { id, questions } = query
    return (
      reply && encodeMessage({ additionals: [], ...reply, id, questions, flags: reply.flags | flagBits.QR })
    )
  }
  await serveUdp({ address, port: 53, respond, meter: createMeter(), log: silentLog })
}

for (const address of servers) await serve(address, question => fromInternet(address, question))
await Promise.all([serve(router, fromRouter), serve('fd00::1', fromRouter), serve(vpn, fromVpn)])
createServer(({ headers }, response) => {
  if (headers.host === 'login.hotel.example') response.end('Welcome')
  else response.writeHead(302, { Location: 'http://login.hotel.example/' }).end()
}).listen(80, router)
writeFileSync('anchor', `. 3600 IN DS ${dataText({ kind: 'raw', bytes: world.anchors[0]!.ds }, types.DS)}\n`)
console.log('ready')
