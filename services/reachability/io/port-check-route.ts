// GET /inxt/ports?tcp=80,443&dns=53: which of these ports of the requesting machine this edge can reach.
//
// An operator uses it before the edge is registered, when nobody observes it yet. Only the address that sent the
// request is contacted, so nobody can have a third party scanned.

import { Fault } from '../../../base/fault.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import { reachabilityApi } from '../api.ts'
import { reachesDns, reachesTcp } from './probe-port.ts'

const timeoutMs = 3_000
const checksMax = 8

export function createPortCheck(): Routes {
  let running = 0
  return serve(reachabilityApi.ports, async ({ client, query }) => {
    if (running >= checksMax) throw new Fault('net/limited', 'too many ports are checked at the moment')
    const reached = async (
      ports: readonly number[],
      reaches: typeof reachesTcp,
    ): Promise<Record<string, boolean>> =>
      Object.fromEntries(
        await Promise.all(ports.map(async port => [port, await reaches(client, port, timeoutMs)])),
      )
    running++
    try {
      const [tcp, dns] = await Promise.all([reached(query.tcp, reachesTcp), reached(query.dns, reachesDns)])
      return { address: client, tcp, dns }
    } finally {
      running--
    }
  })
}
