// For the log-in page of a network (captive portal), such as that of a hotel. Until somebody has logged in, only the
// DNS servers of that network answer, and give addresses of its own. So these servers are asked for some minutes, and
// are believed. What they say is not cached.

import { Fault } from '../../base/fault.ts'
import type { Clock } from '../../base/io/clock.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { Recursor, Resolution } from './recursor.ts'

export interface CaptivePortalState {
  readonly servers: readonly string[]
  /** The time is in ms since the epoch. */
  readonly until: number
}

export interface CaptivePortal extends Disposable {
  /** The recursor queries the servers of the network in this mode, and otherwise the usual ones. */
  readonly recursor: Recursor
  /** Returns null outside of this mode. */
  read(): CaptivePortalState | null
  /** Begins or extends the mode for this time. Fault net/unreachable if the network names no server. */
  start(minutes: number): Promise<CaptivePortalState>
  end(): void
}

export interface CaptivePortalOptions {
  readonly usual: Recursor
  readonly findServers: () => Promise<readonly string[]>
  readonly open: (servers: readonly string[]) => { readonly recursor: Recursor; close(): void }
  readonly clock: Clock
  readonly wallNow: () => number
  /** It is called when the mode begins and ends, because earlier answers are wrong then. */
  readonly onChange: (state: CaptivePortalState | null) => void
}

/** After the log-in, the same names have other addresses. */
const ttlS = 5

export function createCaptivePortal(options: CaptivePortalOptions): CaptivePortal {
  const { usual, clock, wallNow, onChange } = options
  let current: { readonly state: CaptivePortalState; readonly recursor: Recursor; close(): void } | undefined
  const end = (): void => {
    if (current === undefined) return
    current.close()
    current = undefined
    onChange(null)
  }
  return {
    recursor: {
      resolve: (name, type, wanted) =>
        current === undefined
          ? usual.resolve(name, type, wanted)
          : current.recursor.resolve(name, type, wanted).then(short),
      refusal: (name, type) => (current?.recursor ?? usual).refusal(name, type),
      expectKeys: zone => usual.expectKeys(zone),
      running: () => usual.running() + (current?.recursor.running() ?? 0),
      flush: matches => usual.flush(matches),
    },
    read: () => current?.state ?? null,
    async start(minutes) {
      const servers = await options.findServers()
      if (servers.length === 0) {
        throw new Fault('net/unreachable', 'This machine knows no DNS server of its network.', {
          hint: 'Is it connected?',
        })
      }
      end()
      const state = { servers, until: wallNow() + minutes * 60_000 }
      const opened = options.open(servers)
      const cancel = clock.after(minutes * 60_000, end)
      current = {
        state,
        recursor: opened.recursor,
        close() {
          cancel()
          opened.close()
        },
      }
      onChange(state)
      return state
    },
    end,
    [Symbol.dispose]: () => current?.close(),
  }
}

function short(resolution: Resolution): Resolution {
  const shorten = (sets: readonly Rrset[]) => sets.map(set => ({ ...set, ttlS: Math.min(set.ttlS, ttlS) }))
  const { answers, authorities } = resolution
  return {
    ...resolution,
    answers: shorten(answers),
    authorities: shorten(authorities),
    ttlS: Math.min(resolution.ttlS, ttlS),
  }
}
