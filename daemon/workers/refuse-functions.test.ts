import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import type { Content } from '../../edge/dependencies.ts'
import { createIngress } from '../../edge/ingress.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import { content, request, sites } from '../../edge/transcripts/testing-sites.ts'
import { refuseFunctions } from './refuse-functions.ts'

async function statusWith(files: Pick<Content, 'resolve'>): Promise<number> {
  const about = { suffixes: ['inxt'], ownHosts: [], routes: {}, hstsS: 0, meter: createMeter() } as const
  const ingress = createIngress({ ...about, sites, content, functions: refuseFunctions(files) })
  return (await ingress(request())).status
}

test('a program without functions serves no file of a site that has some', async () => {
  assert.equal(await statusWith(content), 200)
  const resolve: Content['resolve'] = (root, path, signal) =>
    content.resolve(root, path === optionsFile ? 'index.html' : path, signal)
  assert.equal(await statusWith({ resolve }), 503)
})
