// Opens listeners on addresses that come and go: those of IPv6, and those behind the wildcards 0.0.0.0 and ::.
//
// DNS over UDP needs a socket for each address, because an answer must leave from the address that the client asked,
// and Node cannot say at which address a datagram arrived. So interfaces are checked at intervals: containers and
// clouds add addresses while a process runs. Separate sockets also avoid a conflict with a local resolver on
// 127.0.0.53.

import { networkInterfaces } from 'node:os'
import { isFault } from '../fault.ts'
import { reportListenerChange } from './inherited-sockets.ts'
import { startInterval } from './interval.ts'
import type { Log } from './log.ts'
import { addressCheckMs, isMissingIpv6 } from './missing-address.ts'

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
 * A missing IPv6 address is opened when it appears. With `bindsWildcards`, `open` gets the wildcards themselves.
 */
export async function listenOnAll(
  addresses: readonly string[],
  open: (address: string) => Promise<AsyncDisposable | undefined>,
  log: Log,
  { bindsWildcards = false } = {},
): Promise<AsyncDisposable> {
  const opened = new Map<string, AsyncDisposable | undefined>()
  const wanted = (): readonly string[] => (bindsWildcards ? addresses : expandWildcards(addresses))
  let isWaiting = false
  const closeAll = async (): Promise<void> => {
    await Promise.all([...opened.values()].map(listener => listener?.[Symbol.asyncDispose]()))
  }
  try {
    for (const address of wanted()) {
      if (await isMissingIpv6(address)) isWaiting = true
      else opened.set(address, await open(address))
    }
  } catch (error) {
    await closeAll()
    throw error
  }
  let isClosed = false
  const update = async (): Promise<void> => {
    const present = wanted()
    isWaiting = false
    for (const [address, listener] of opened) {
      if (present.includes(address)) continue
      opened.delete(address)
      await listener?.[Symbol.asyncDispose]()
      reportListenerChange()
      log.info({ address }, 'the machine lost an address: its listeners are closed')
    }
    for (const address of present) {
      if (opened.has(address) || isClosed) continue
      if (await isMissingIpv6(address)) {
        isWaiting = true
        continue
      }
      try {
        opened.set(address, await open(address))
        reportListenerChange()
        log.info({ address }, 'listening on a new address')
      } catch (error) {
        if (!isFault(error)) throw error
        log.warn({ what: error.message }, 'listening on a new address failed')
      }
    }
  }
  let running = Promise.resolve()
  const logBug = (err: unknown): void => log.error({ err }, 'watching the addresses of the machine failed')
  const hasWildcard = !bindsWildcards && addresses.some(address => address === '0.0.0.0' || address === '::')
  const pauseMs = (): number => (isWaiting ? addressCheckMs : checkIntervalMs)
  const stop =
    hasWildcard || isWaiting
      ? startInterval(pauseMs, () => (running = update().catch(logBug)), logBug)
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
