// Finds the same service on other machines of the local network, and announces it there: DNS-SD (RFC 6763) over
// multicast DNS (RFC 6762).
//
// The address of a service is that of the machine that announces it, so nobody can name another one.

import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { unlessFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { classes, types } from '../wire/codes.ts'
import { flagBits } from '../wire/header.ts'
import { decodeMessage, encodeMessage, type Message } from '../wire/message.ts'
import { foldCase, isWithin, parseName } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import { readMaster } from '../zone/parse-zone-file.ts'

export interface DiscoveryOptions {
  /** Service type, such as `_inxt._tcp`. */
  readonly service: string
  /** IPv4 address of this machine in the network. */
  readonly address: string
  /** Port of the announced service. */
  readonly port: number
  /** 5353, except in tests. */
  readonly multicastPort?: number
}

export interface DiscoveredService {
  readonly address: string
  readonly port: number
}

export interface Discovery extends Disposable {
  /** Services of other machines that were announced lately. */
  found(): readonly DiscoveredService[]
}

const group = '224.0.0.251'
const ttlS = 120
const queriedEveryMs = 60_000
const servicesMax = 32

/** Rejects if the network has no multicast. */
export async function discoverServices(options: DiscoveryOptions): Promise<Discovery> {
  const { service, address, port, multicastPort = 5353 } = options
  const type = parseName(`${service}.local`)
  const instance = randomBytes(6).toString('hex')
  const answers = readMaster(
    `${service}.local. IN PTR ${instance}.${service}.local.
${instance}.${service}.local. IN SRV 0 0 ${port} ${instance}.local.
${instance}.local. IN A ${address}\n`,
    { origin: parseName('local'), defaultTtlS: ttlS },
  ).records
  const empty = { id: 0, questions: [], answers: [], authorities: [], additionals: [] }
  const question = { name: type, type: types.PTR, class: classes.IN }
  const services = new Map<string, DiscoveredService & { readonly endsAt: number }>()

  const socket = createSocket({ type: 'udp4', reuseAddr: true })
  const send = (message: Partial<Message>): void =>
    socket.send(encodeMessage({ ...empty, flags: 0, ...message }), multicastPort, group, () => {})
  const announce = (): void => send({ flags: flagBits.QR | flagBits.AA, answers })
  socket.on('message', (packet, from) => {
    const message = unlessFault(() => decodeMessage(packet))
    if (message === undefined) return
    if (message.questions.some(({ name, type: asked }) => foldCase(name) === type && asked === types.PTR))
      announce()
    for (const record of [...message.answers, ...message.additionals]) {
      if (record.type !== types.SRV || !isWithin(foldCase(record.name), type)) continue
      const octets = dataOctets(record.data)
      const found = { address: from.address, port: (octets[4]! << 8) | octets[5]! }
      const isOwn = found.address === address && found.port === port
      const key = `${found.address} ${found.port}`
      if (isOwn || (!services.has(key) && services.size >= servicesMax)) continue
      services.set(key, { ...found, endsAt: realClock.now() + 1000 * ttlS })
    }
  })
  try {
    await once(socket.bind(multicastPort), 'listening')
    socket.addMembership(group, address)
    socket.setMulticastInterface(address)
  } catch (error) {
    socket.close()
    throw error
  }
  socket.on('error', () => {})
  const query = (): void => send({ questions: [question] })
  const timer = setInterval(query, queriedEveryMs)
  announce()
  query()
  return {
    found() {
      for (const [key, { endsAt }] of services) if (endsAt < realClock.now()) services.delete(key)
      return [...services.values()]
    },
    [Symbol.dispose]() {
      clearInterval(timer)
      socket.close()
    },
  }
}
