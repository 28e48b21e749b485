// The probe: sends 400 DNS queries and 100 HTTP requests a second, whether or not the earlier ones have an answer.

import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { nowUs, type Target, type Wait, type Waits } from './probe.ts'

const { address, dnsPort, httpPort, host, zone } = JSON.parse(process.argv[2]!) as Target
const queryEveryUs = 2500
const queriesPerRequest = 4
const warmUpMs = 500
const patienceMs = 3000

const waitSince = (dueUs: number): Wait => ({ dueUs, ms: (nowUs() - dueUs) / 1000 })
const dns: Wait[] = []
const http: Wait[] = []
const own: Wait[] = []
/** Due times of the pending queries and requests. */
const queries = new Map<number, number>()
const requests = new Map<object, number>()

/** OPT record with the DO bit. */
const dnssecOk = '\0\0\x29\x04\xd0\0\0\x80\0\0\0'

function packetFor(name: string, opt = ''): Buffer {
  const labels = [...name.split('.'), ''].map(label => String.fromCharCode(label.length) + label).join('')
  return Buffer.from(`\0\0\0\0\0\x01\0\0\0\0\0${opt ? '\x01' : '\0'}${labels}\0\x01\0\x01${opt}`, 'latin1')
}

const isForZone = (id: number): boolean => zone !== undefined && id % 2 === 1

const udp = createSocket('udp4').on('message', answer => {
  const id = answer.readUInt16BE(0)
  const answers = answer.readUInt16BE(6)
  const authorities = answer.readUInt16BE(8)
  const dueUs = queries.get(id)
  // A signed denial has the SOA and an NSEC record, each with a signature.
  const isRight = isForZone(id) ? answers >= 2 || authorities >= 4 : answers > 0
  if (dueUs === undefined || !isRight) return
  queries.delete(id)
  dns.push(waitSince(dueUs))
})

function query(id: number, dueUs: number): void {
  const packet = isForZone(id)
    ? packetFor(`host-${randomInt(zone!.hosts)}.${zone!.domain}`, dnssecOk)
    : packetFor(host)
  own.push(waitSince(dueUs))
  packet.writeUInt16BE(id)
  queries.set(id, dueUs)
  udp.send(packet, dnsPort, address)
}

const idle = new Set<Socket>()

/** A request never waits for a connection that is in use. The page fits one segment. */
function request(dueUs: number): void {
  const socket = idle.values().next().value ?? open()
  idle.delete(socket)
  requests.set(socket, dueUs)
  socket.write(`GET / HTTP/1.1\r\nHost: ${host}\r\n\r\n`)
}

function open(): Socket {
  const socket = connect({ host: address, port: httpPort, noDelay: true })
  socket.on('error', () => {}).on('close', () => idle.delete(socket))
  return socket.on('data', data => {
    if (data.toString('latin1', 0, 12) !== 'HTTP/1.1 200') return
    http.push(waitSince(requests.get(socket)!))
    requests.delete(socket)
    idle.add(socket)
  })
}

const startUs = nowUs()
let sent = 0
let timer: NodeJS.Timeout | undefined

function sendDue(): void {
  for (; startUs + sent * queryEveryUs <= nowUs(); sent++) {
    const dueUs = startUs + sent * queryEveryUs
    query(sent % 65_536, dueUs)
    if (sent % queriesPerRequest === 0) request(dueUs)
  }
  timer = setTimeout(sendDue, Math.max(1, Math.ceil((startUs + sent * queryEveryUs - nowUs()) / 1000)))
}

sendDue()
await delay(warmUpMs)
const fromUs = nowUs()
process.send!('ready')
await once(process, 'message')
clearTimeout(timer)
for (let ms = 0; ms < patienceMs && queries.size + requests.size > 0; ms += 10) await delay(10)
const counted = (answered: readonly Wait[], open: Iterable<number>): Wait[] =>
  [...answered, ...Array.from(open, waitSince)].filter(({ dueUs }) => dueUs >= fromUs)
process.send!({
  dns: counted(dns, queries.values()),
  http: counted(http, requests.values()),
  own: counted(own, []),
  lost: queries.size + requests.size,
} satisfies Waits)
