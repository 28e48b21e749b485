// The local end of a tunnel: connects the clients that an edge forwards to the service, and holds them while the
// service restarts.

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { delay } from '../../../base/io/clock.ts'
import type { Keeping } from './keep-registered.ts'

export type ServiceAddress = { readonly host: string; readonly port: number } | { readonly path: string }

const retryMs = 250
/** Further clients fail at once. */
const waitingMax = 1024
/** Bytes read from a waiting client. Without reading, its departure would go unnoticed. */
const heldBytesMax = 64 * 1024

export class LocalService {
  readonly #address: ServiceAddress
  readonly #waitMs: number
  #waiting = 0
  /** Start of the current run of failed checks. A service that has never worked is not restarting. */
  #failingSince: number | undefined = Number.NEGATIVE_INFINITY

  /** `waitMs` is the longest wait for a service that accepts no connection. */
  constructor(address: ServiceAddress, waitMs = 0) {
    this.#address = address
    this.#waitMs = waitMs
  }

  /** `first` has been read from `client` already. Never rejects. */
  async join(client: Duplex, first: Uint8Array): Promise<void> {
    const held = [first]
    let heldBytes = first.length
    const hold = (chunk: Uint8Array): void => {
      held.push(chunk)
      heldBytes += chunk.length
      if (heldBytes > heldBytesMax) client.pause()
    }
    client.on('data', hold)
    const service = (await this.#connect()) ?? (await this.#awaitRestart(client))
    client.off('data', hold)
    if (service === undefined || client.destroyed) {
      service?.destroy()
      client.destroy()
      return
    }
    service.write(Buffer.concat(held.splice(0)))
    client.pipe(service).pipe(client)
    service.on('error', () => client.destroy()).on('close', () => client.end())
    client.on('close', () => service.destroy())
  }

  /** Makes a check pass during a restart, because the edges would otherwise send no clients that could wait. */
  tolerant(check: Keeping['check']): Keeping['check'] {
    if (check === undefined) return undefined
    const passes = async (): Promise<boolean> => {
      this.#failingSince = (await check()) ? undefined : (this.#failingSince ?? performance.now())
      return this.#failingSince === undefined || performance.now() - this.#failingSince < this.#waitMs
    }
    return Object.assign(passes, { ...check })
  }

  #connect(): Promise<Socket | undefined> {
    const socket = connect({ ...this.#address, allowHalfOpen: true })
    return once(socket, 'connect').then(
      () => socket,
      () => undefined,
    )
  }

  async #awaitRestart(client: Duplex): Promise<Socket | undefined> {
    if (this.#waiting >= waitingMax) return undefined
    const endsAt = performance.now() + this.#waitMs
    let service: Socket | undefined
    this.#waiting++
    while (service === undefined && !client.destroyed && performance.now() < endsAt) {
      await delay(retryMs)
      if (!client.destroyed) service = await this.#connect()
    }
    this.#waiting--
    return service
  }
}
