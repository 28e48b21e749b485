// The hardware addresses of the devices in the local network, from the kernel's tables for ARP and neighbour discovery.

import { execFile } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { promisify } from 'node:util'
import { Fault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { withoutInterface } from '../../resolver/io/allowed-clients.ts'

const unknownMax = 1000
/** A device in a wireless network answers the kernel within this time, because it has just sent a query. */
const discoveryMs = 100
const discardPort = 9

export class Neighbours {
  #table = new Map<string, string>()
  /** Addresses being looked up or not found, as happens for every machine behind a router. */
  readonly #unknown = new Map<string, Promise<void> | undefined>()
  #reading: Promise<void> | undefined

  hardwareOf(address: string): string | undefined {
    return this.#table.get(withoutInterface(address))
  }

  /** Rereads the table, which catches devices too slow for `discover`. Fault tool/missing. */
  async refresh(): Promise<void> {
    this.#table = await readTable()
    const isFull = this.#unknown.size >= unknownMax
    for (const [address, search] of this.#unknown)
      if (search === undefined && (isFull || this.hardwareOf(address))) this.#unknown.delete(address)
  }

  /** Returns a promise while the kernel is asked for a new address, so that its first query gets the device's rules. */
  discover(address: string): Promise<void> | undefined {
    if (this.#unknown.has(address)) return this.#unknown.get(address)
    if (this.hardwareOf(address) !== undefined || this.#unknown.size >= unknownMax) return undefined
    if (address.startsWith('127.') || address === '::1') return undefined
    const found = this.#lookFor(address).finally(() => {
      if (this.hardwareOf(address) === undefined) this.#unknown.set(address, undefined)
      else this.#unknown.delete(address)
    })
    this.#unknown.set(address, found)
    return found
  }

  async #lookFor(address: string): Promise<void> {
    await this.#readAgain()
    if (this.hardwareOf(address) !== undefined) return
    // The kernel looks a neighbour up only when it has something to send.
    const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4').on('error', () => {})
    socket.send('', discardPort, address, () => {})
    await delay(discoveryMs)
    socket.close()
    await this.#readAgain()
  }

  /** One program runs at a time. After a failure the last table stays. */
  #readAgain(): Promise<void> {
    this.#reading ??= readTable()
      .catch(() => this.#table)
      .then(table => {
        this.#table = table
        this.#reading = undefined
      })
    return this.#reading
  }
}

async function readTable(): Promise<Map<string, string>> {
  const limits = { timeout: 2000, maxBuffer: 16 * 1024 * 1024 }
  const { stdout } = await promisify(execFile)('ip', ['neigh', 'show'], limits).catch((cause: Error) => {
    throw new Fault(
      'tool/missing',
      `hardware addresses of clients need Linux and \`ip neigh\`: ${cause.message}`,
      {
        hint: 'Install iproute2, or name the clients by their IP addresses.',
        cause,
      },
    )
  })
  return new Map(Array.from(stdout.matchAll(/^(\S+) .*\blladdr (\S+)/gm), ([, ip, mac]) => [ip!, mac!]))
}
