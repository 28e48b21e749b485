// Keeps the services of the local networks of this machine up to date: sockets for `multicast/find-local-services.ts`.

import { createSocket, type Socket } from 'node:dgram'
import { BlockList } from 'node:net'
import { networkInterfaces } from 'node:os'
import { unlessFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { decodeLinkMessage } from '../multicast/decode-mdns-message.ts'
import { LinkBrowser, type LinkService } from '../multicast/find-local-services.ts'
import { encodeMessage } from '../wire/message.ts'
import type { ResourceRecord } from '../wire/record.ts'

export interface LinkBrowserOptions {
  /** IPv4 addresses whose networks are browsed. By default, all local ones except loopback. */
  readonly addresses?: readonly string[]
  /** 5353, except in tests. */
  readonly port?: number
  /** Called about once a second. */
  readonly onServices: (services: readonly LinkService[]) => void
}

const group = '224.0.0.251'
const tickMs = 1000
/** An answer of a busy network is read at once, a flood is not. */
const packetsPerTick = 500
const knownMax = 20

/** Returns a stop function. Networks that this machine joins later are browsed as well. */
export function browseLinks({ addresses, port = 5353, onServices }: LinkBrowserOptions): () => void {
  const links = new Map<string, { readonly socket: Socket; readonly browser: LinkBrowser }>()
  const open = (address: string, cidr: string): void => {
    const socket = createSocket({ type: 'udp4', reuseAddr: true })
    const browser = new LinkBrowser()
    const network = new BlockList()
    network.addSubnet(address, Number(cidr.split('/')[1]))
    const close = (): void => {
      if (links.get(address)?.socket !== socket) return
      links.delete(address)
      socket.close()
    }
    let packets = 0
    let resetAt = 0
    socket.on('message', (packet, from) => {
      const now = realClock.now()
      if (now > resetAt) [packets, resetAt] = [0, now + tickMs]
      // Only machines of this network count, and only responders, which use the port (RFC 6762 §6 and §11).
      if (from.port !== port || !network.check(from.address) || ++packets > packetsPerTick) return
      unlessFault(() => browser.receive(decodeLinkMessage(packet), now))
    })
    socket.on('error', close)
    links.set(address, { socket, browser })
    socket.bind(port, () => {
      try {
        socket.addMembership(group, address)
        socket.setMulticastInterface(address)
        ask({ socket, browser })
      } catch {
        close() // the address has gone, or the network has no multicast
      }
    })
  }
  const ask = ({ socket, browser }: { socket: Socket; browser: LinkBrowser }): void => {
    const now = realClock.now()
    const questions = browser.questions(now)
    if (questions.length === 0) return
    const answers: ResourceRecord[] = questions.flatMap(question => browser.knownAnswers(question, now))
    const message = { id: 0, flags: 0, questions, answers: answers.slice(0, knownMax), authorities: [] }
    socket.send(encodeMessage({ ...message, additionals: [] }), port, group, () => {})
  }
  const tick = (): void => {
    for (const [address, cidr] of ownNetworks(addresses)) if (!links.has(address)) open(address, cidr)
    const now = realClock.now()
    for (const link of links.values()) ask(link)
    onServices([...links.values()].flatMap(({ browser }) => browser.services(now)))
  }
  const timer = setInterval(tick, tickMs)
  tick()
  return () => {
    clearInterval(timer)
    for (const { socket } of links.values()) socket.close()
    links.clear()
  }
}

function ownNetworks(wanted: readonly string[] | undefined): (readonly [address: string, cidr: string])[] {
  const all = Object.values(networkInterfaces()).flatMap(found => found ?? [])
  return all.flatMap(({ address, cidr, family, internal }) => {
    const isWanted = wanted === undefined ? !internal : wanted.includes(address)
    return family === 'IPv4' && cidr !== null && isWanted ? [[address, cidr] as const] : []
  })
}
