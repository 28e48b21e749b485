// An edge that serves only the real routes of a domain's log, on loopback, and counts the bytes of their bodies.

import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { Fault, isFault } from '../base/fault.ts'
import { DamagedFiles } from '../base/io/damaged-files.ts'
import { silentLog } from '../base/io/log.ts'
import { realClockHistory } from '../base/io/real-clock-history.ts'
import { createMeter } from '../base/meter.ts'
import { settingsFrom } from '../config/merge-settings.ts'
import { callRoute } from '../edge/testing-routes.ts'
import { preparationRoute } from '../services/certificates/prepare-hosts.ts'
import { domainApi } from '../services/domains/api/domains.ts'
import { ChangeLogs } from '../services/domains/change-logs.ts'
import { domainRoutes } from '../services/domains/domain-routes.ts'
import type { Domains } from '../services/domains/domains.ts'
import type { LogExchange } from '../services/domains/log-exchange.ts'

export type ZoneEdge = Awaited<ReturnType<typeof startZoneEdge>>

/** The edge exchanges nothing with others, so it has only what clients send. */
export async function startZoneEdge(t: TestContext, address: string, domain: string) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-zone-edge-'))
  const context = {
    settings: settingsFrom([]),
    folder,
    log: silentLog,
    meter: createMeter(),
    date: Date.now,
    clockHistory: realClockHistory,
  }
  const damage = DamagedFiles.ofCaches(silentLog)
  const logs = await ChangeLogs.open({ ...context, damage, network: 'test', standingOf: () => 'served' })
  const exchange: Partial<LogExchange> = { unheard: () => [], propose: (...all) => logs.add(...all) }
  const ofDomains = domainRoutes({
    domains: { logs } as Domains,
    exchange: exchange as LogExchange,
    suffix: 'cdn.test',
    network: 'test',
    checkZoneFile: undefined,
    now: Date.now,
  })
  const routes = { ...ofDomains, ...preparationRoute(undefined) }
  const edge = {
    address,
    httpPort: 0,
    logs,
    bytes: 0,
    /** The last segment of each request's path. */
    asked: [] as string[],
    /** Returns the response that the edge sends in place of the true one. */
    alter: (_route: string, json: string): string => json,
    stop: () => server.close().closeAllConnections(),
  }
  let receivedAt = 0
  const server = createServer(async (request, response) => {
    const name = request.url!.split('/').at(-1)!
    const body = await text(request)
    edge.asked.push(name)
    try {
      const row = Object.values(domainApi).find(({ path }) => path.endsWith(`/${name}`))
      if (row === undefined) throw new Fault('edge/failed', 'no such route')
      receivedAt += 1000
      const json = edge.alter(
        name,
        JSON.stringify(await callRoute(routes, row, { params: { domain }, body, receivedAt })),
      )
      edge.bytes += body.length + json.length
      response.end(json)
    } catch (error) {
      if (!isFault(error)) throw error
      response.writeHead(400).end(JSON.stringify({ code: error.code, what: error.message }))
    }
  })
  await once(server.listen(0, address), 'listening')
  edge.httpPort = (server.address() as AddressInfo).port
  t.after(() => {
    edge.stop()
    return rm(folder, { recursive: true })
  })
  return edge
}
