// Test fixture: the sites `shop` and `other` on real sockets, with the real client for origins.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type RequestListener, request } from 'node:http'
import { type AddressInfo, connect, createServer as createRelay, type Server, type Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { realClock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { relayedHeadBytesMax } from '../../base/limits/head-sizes.ts'
import { createMeter } from '../../base/meter.ts'
import type { Purge } from '../cache/purge-request.ts'
import { noHeuristic } from '../cache/response-age.ts'
import type { Content } from '../dependencies.ts'
import { createIngress, type IngressOptions } from '../ingress.ts'
import { createOriginPull, type OriginPullOptions } from '../proxy/origin-pull.ts'
import { allocateOriginMemory, OriginState } from '../proxy/origin-state.ts'
import type { OtherEdges } from '../proxy/other-edges.ts'
import { checkRule } from '../rules/check-rule.ts'
import { packRules, packSiteRule } from '../rules/packed-rules.ts'
import type { SiteRule } from '../rules/site-rule.ts'
import { createSpoolFile } from './body-files.ts'
import { createOrigin } from './origin/origin-client.ts'
import { serveHttp } from './server.ts'

export const sliceBytes = 16 * 1024
export const buffers = {
  bytesMax: 64 << 20,
  totalBytesMax: 1 << 30,
  filesMax: 64,
  createFile: createSpoolFile,
}

/** Returns the port. The server ends with the test. */
export async function listen(t: TestContext, server: Server, port = 0): Promise<number> {
  const sockets = new Set<Socket>()
  server.on('connection', socket => sockets.add(socket))
  await once(server.listen(port, '127.0.0.1', 4096), 'listening')
  t.after(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  return (server.address() as AddressInfo).port
}

/** Returns a port that leads to `port` with this round trip. */
export function startDistantRelay(t: TestContext, port: number, roundTripMs: number): Promise<number> {
  const relay = createRelay({ noDelay: true }, near => {
    const far = connect({ port, host: '127.0.0.1', noDelay: true })
    far.on('error', () => {}).pipe(near)
    near.on('error', () => {}).on('data', bytes => realClock.after(roundTripMs, () => far.write(bytes)))
  })
  return listen(t, relay)
}

/** `seen` has every request that reached the origin. */
export async function startOrigin(t: TestContext, answer: RequestListener, port = 0) {
  const seen: IncomingMessage[] = []
  const server = createServer({ maxHeaderSize: relayedHeadBytesMax }, (from, to) => {
    seen.push(from)
    answer(from, to)
  })
  return { url: `http://127.0.0.1:${await listen(t, server, port)}`, seen, server }
}

export interface TestSite {
  /** The origin of all paths, unless `files` has a `_redirects`. */
  readonly origin?: string
  /** The origin's settings in `_proxy.json`. */
  readonly settings?: object
  readonly cache?: readonly object[]
  readonly access?: readonly object[]
  readonly rules?: readonly SiteRule[] | 'unknown'
  readonly files?: Readonly<Record<string, string>>
  readonly secrets?: Readonly<Record<string, string>>
  readonly pull?: Partial<OriginPullOptions>
  readonly ingress?: Partial<IngressOptions>
  readonly otherEdges?: Partial<OtherEdges>
}

function contentOf({ origin, settings, cache, access, files }: TestSite): Content {
  const origins = settings && { [origin!]: settings }
  const all: Readonly<Record<string, string | undefined>> = {
    _redirects: origin && `/* ${origin}/:splat 200!`,
    '_proxy.json': (settings ?? cache ?? access) && JSON.stringify({ origins, cache, access }),
    ...files,
  }
  return {
    // The version `earlier` had no settings yet.
    resolve: async (root, path) =>
      all[path] === undefined || (root === 'earlier' && path === '_proxy.json')
        ? { kind: 'missing' }
        : { kind: 'file', cid: path, sizeBytes: utf8(all[path]).length },
    async *read(_root, cid, { start, end }) {
      yield utf8(all[cid]!).subarray(start, end)
    },
    block: async () => undefined,
  }
}

export interface Sent {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string
  readonly localAddress?: string
}

/** The host `shop.example` and its subdomains belong to the site `shop`. */
export async function startEdge(t: TestContext, site: TestSite) {
  const meter = createMeter()
  const secretsOf = () => ({ values: site.secrets ?? {} })
  let applyPurge: Parameters<OtherEdges['onPurge'] & {}>[0]
  const pull = createOriginPull({
    name: 'inxt',
    meter,
    now: Date.now,
    after: realClock.after,
    open(url, _, connection) {
      const origin = createOrigin({ url, connectMs: 20_000, headMs: 60_000, idleMs: 60_000, ...connection })
      t.after(() => origin.close())
      return origin
    },
    refuses: () => undefined,
    secretsOf,
    otherEdges: {
      onPurge: apply => (applyPurge = apply),
      tell() {},
      knowsPurges: () => true,
      shieldOf: async () => undefined,
      checkWays: async () => undefined,
      sparesOf: async () => [],
      ...site.otherEdges,
    },
    headMs: 60_000,
    backoffMs: 0,
    backoffMaxMs: 0,
    staleOnErrorMs: 0,
    sharesCookies: false,
    heuristic: noHeuristic,
    state: new OriginState(allocateOriginMemory(20 << 20), realClock),
    bodyBytesMax: 1 << 20,
    sliceBytes,
    connectionsMax: 256,
    requestsPerSiteMax: 256,
    waitingPerSiteMax: 1000,
    streamsPerSiteMax: 1000,
    buffers,
    onFull() {},
    onBug: error => assert.fail(String(error)),
    ...site.pull,
  })
  const rules =
    typeof site.rules === 'object'
      ? packRules(site.rules.map((rule, i) => packSiteRule(`${i}`, checkRule(rule))))
      : site.rules
  const ingress = createIngress({
    suffixes: ['cdn.example.org'],
    ownHosts: [],
    content: contentOf(site),
    routes: {},
    meter,
    pull,
    secretsOf,
    sites: {
      find: () => ({ root: 'root', sequence: 1 }),
      rulesOf: label => (label === 'shop' ? rules : undefined),
      findVersion: () => ({ label: 'shop', root: 'earlier', sequence: 0 }),
      labelOfDomain: host => (host.endsWith('shop.example') ? 'shop' : 'other'),
    },
    ...site.ingress,
  })
  const server = await serveHttp({ address: '127.0.0.1', port: 0, ingress, log: silentLog, meter })
  t.after(async () => {
    await server.close(0)
    assert.equal(meter.read()['http.bugs'] ?? 0, 0)
  })
  const { port } = server
  const open = async (path: string, { headers, body, ...sent }: Sent = {}): Promise<IncomingMessage> => {
    const options = {
      host: '127.0.0.1',
      port,
      path,
      agent: false,
      headers: { host: 'shop.example', ...headers },
    }
    return (await once(request({ ...options, ...sent }).end(body), 'response'))[0]
  }
  const send = async (path: string, sent?: Sent) => {
    const response = await open(path, sent)
    const bytes = await buffer(response)
    const { statusCode: status, headers } = response
    return { status, headers, bytes, text: `${bytes}`, isHit: /; hit/.test(`${headers['cache-status']}`) }
  }
  const purge = (named: Purge, label = 'shop'): void => applyPurge(label, named)
  return { port, ingress, pull, open, send, purge, counts: meter.read }
}
