// POST /inxt/apps/<name>/commands: runs a command in a container of this machine.

import { boundedCache } from '../../../base/cache-bound.ts'
import { Fault } from '../../../base/fault.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { requireValid, serve } from '../../../edge/serve-route.ts'
import type { Host } from '../../../services/host.ts'
import { type CommandResponse, hostingApi } from '../api.ts'

export interface CommandRouteOptions {
  /** Peer id of this machine. */
  readonly self: string
  readonly publishers: Host['publishers']
  readonly execute: (name: string, service: string, command: readonly string[]) => Promise<CommandResponse>
}

const usedMax = 10_000

export function commandRoute({ self, publishers, execute }: CommandRouteOptions): Routes {
  const used = boundedCache<string, true>(usedMax)
  return serve(hostingApi.command, publishers, async ({ params, body, caller }) => {
    const { grant } = caller
    // A signature has several forms, so it cannot identify the grant.
    const id = `${grant.root} ${grant.untilAt}`
    if (used.has(id)) throw new Fault('access/denied', 'the grant was already used')
    if (body.machine !== self) throw new Fault('access/denied', 'the command is for another machine')
    used.set(id, true)
    await caller.record('command', `started a command in ${params.name}`)
    const result = await execute(params.name, body.service, body.command)
    requireValid(caller)
    return result
  })
}
