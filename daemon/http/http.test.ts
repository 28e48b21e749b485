import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { processKey } from '../../base/io/pinned/key-certificate.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import type { ServiceContext } from '../../services/edge-context.ts'
import { openHttp } from './http.ts'
import type { HttpSources } from './http-sources.ts'

/** The edge has only what it needs to make its table of routes. */
async function openWith(route: string): Promise<void> {
  using data = mkdtempDisposableSync(join(tmpdir(), 'inxt-http-'))
  await using stack = new AsyncDisposableStack()
  const onChange = (): void => {}
  const overlay = { key: processKey(), publicKey: new Uint8Array(32) }
  const sources = {
    edge: {
      network: { onChange, overlay, follower: { registry: {} } },
      content: { onDenyListChange: onChange, blocks: {} },
      workers: { group: { handle: onChange } },
      privacy: {},
      services: { routes: { [route]: {} } },
    },
    sites: { payments: { onChange }, origins: {}, otherVersions: {}, domains: {} },
    api: { routes: { health: { 'GET /inxt/condition': {} } } },
  }
  const context = { settings: settingsFrom([]), folder: data.path, stack, meter: createMeter() }
  await openHttp(context as ServiceContext, sources as unknown as HttpSources)
}

test('an edge does not start if a service has one of its routes', async () => {
  for (const [route, owner] of [
    ['GET /inxt/status', 'the edge'],
    ['GET /inxt/holders/<root>', 'the edge'],
    ['GET /inxt/edges', 'the registry'],
    ['GET /inxt/condition', 'health'],
  ] as const)
    await assert.rejects(openWith(route), new RegExp(`${owner} and a service both add ${route}`))
})
