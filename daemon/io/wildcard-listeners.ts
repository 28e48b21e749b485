// Opens listeners on each address of the machine, for the wildcard addresses 0.0.0.0 and ::.
//
// DNS over UDP needs a socket for each address, because an answer must leave from the address that the client asked,
// and Node cannot say at which address a datagram arrived. So interfaces are checked at intervals: containers and
// clouds add addresses while a process runs. Separate sockets also avoid a conflict with a local resolver on
// 127.0.0.53.

import { networkInterfaces } from 'node:os'
import { isFault } from '../../base/fault.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { Log } from '../../base/io/log.ts'

const checkIntervalMs = 30_000

/** Replaces wildcards by the present addresses. A link-local one ends with its interface, as in `fe80::1%eth0`. */
export function expandWildcards(
  addresses: readonly string[],
  { withLinkLocal = false } = {},
): readonly string[] {
  const local = Object.entries(networkInterfaces()).flatMap(([name, entries = []]) =>
    entries.flatMap(entry => {
      if (!entry.scopeid) return entry
      return withLinkLocal ? { ...entry, address: `${entry.address}%${name}` } : []
    }),
  )
  const all = addresses.flatMap(address => {
    if (address !== '0.0.0.0' && address !== '::') return address
    const family = address === '::' ? 'IPv6' : 'IPv4'
    return local.filter(entry => entry.family === family).map(entry => entry.address)
  })
  return [...new Set(all)]
}

/**
 * Calls `open` for each address, now and when the machine gets a new one, and closes the listeners of those that it
 * loses. Throws what `open` throws at the start. Later errors are logged, and the address is tried again.
 */
export async function listenOnAll(
  addresses: readonly string[],
  open: (address: string) => Promise<AsyncDisposable>,
  log: Log,
): Promise<AsyncDisposable> {
  const opened = new Map<string, AsyncDisposable>()
  const closeAll = async (): Promise<void> => {
    await Promise.all([...opened.values()].map(listener => listener[Symbol.asyncDispose]()))
  }
  try {
    for (const address of expandWildcards(addresses)) opened.set(address, await open(address))
  } catch (error) {
    await closeAll()
    throw error
  }
  let isClosed = false
  const update = async (): Promise<void> => {
    const present = expandWildcards(addresses)
    for (const [address, listener] of opened) {
      if (present.includes(address)) continue
      opened.delete(address)
      await listener[Symbol.asyncDispose]()
      log.info({ address }, 'the machine lost an address: its listeners are closed')
    }
    for (const address of present) {
      if (opened.has(address) || isClosed) continue
      try {
        opened.set(address, await open(address))
        log.info({ address }, 'listening on a new address')
      } catch (error) {
        if (!isFault(error)) throw error
        log.warn({ what: error.message }, 'listening on a new address failed')
      }
    }
  }
  let running = Promise.resolve()
  const logBug = (err: unknown): void => log.error({ err }, 'following the addresses of the machine failed')
  const hasWildcard = addresses.some(address => address === '0.0.0.0' || address === '::')
  const stop = hasWildcard
    ? startInterval(checkIntervalMs, () => (running = update().catch(logBug)), logBug)
    : undefined
  return {
    async [Symbol.asyncDispose]() {
      isClosed = true
      stop?.()
      await running
      await closeAll()
    },
  }
}
