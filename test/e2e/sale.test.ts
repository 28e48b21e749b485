// Two sites with the same function and origin are sold: one without its data, and one after `inxt name hand-over`.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import type { SiteStatistics } from '../../client/usage/site-statistics.ts'
import { until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'
import { startCommandProcess } from './command-process.ts'
import { publish } from './edge-view.ts'
import { shareDevnet } from './suite-devnet.ts'

const program = `export default {
  async fetch(request, env) {
    const customer = new URL(request.url).searchParams.get('customer')
    if (customer) {
      console.log('order of ' + customer)
      await env.KV.put('customer', customer)
      const headers = { 'cache-control': 'max-age=600' }
      await caches.default.put('http://shop/order', new Response(customer, { headers }))
    }
    const cached = await caches.default.match('http://shop/order')
    return Response.json([await env.KV.get('customer'), (await cached?.text()) ?? null])
  },
}`

describe('a sale', { skip: toolsMissing('bwrap') }, () => {
  const shared = shareDevnet('sale')
  const { run, stop } = startCommandProcess()
  after(stop)

  async function command(...words: string[]) {
    const ran = await run([...words, '--data', shared.data])
    assert.equal(ran.code, 0, ran.stderr)
    return ran
  }

  test('the buyer gets code, values, cached responses, logs and statistics only by a hand-over', async t => {
    const { data, folder, network } = shared
    let answers = 0
    const origin = createServer((_, response) =>
      response.setHeader('cache-control', 'max-age=600').end(`${++answers}`),
    )
    await once(origin.listen(0, '127.0.0.1'), 'listening')
    t.after(() => origin.close().closeAllConnections())
    await mkdir(join(folder, 'functions'))
    await writeFile(join(folder, '_functions.json'), '{}')
    await writeFile(join(folder, 'functions', 'order.js'), program)
    await writeFile(
      join(folder, '_redirects'),
      `/pulled http://127.0.0.1:${(origin.address() as AddressInfo).port}/ 200`,
    )
    const edge = network.edges[0]!
    const wallet = ['--wallet', join(data, `edge-${edge.number}`, 'operator.json')]
    const [buyer] = /0x[0-9a-f]{40}/.exec((await command('wallet', 'show', ...wallet)).stdout)!
    for (const name of ['sold', 'given']) {
      const isGiven = name === 'given'
      const get = async (path: string): Promise<string> =>
        `${(await fetchSite(edge, `${name}.inxt`, path)).body}`
      await publish(data, folder, name, run)
      assert.equal(await get('/order?customer=Ann'), '["Ann","Ann"]')
      const pulled = await get('/pulled')
      assert.equal(await get('/pulled'), pulled)
      if (isGiven) {
        await command('rule', 'add', name, 'block', '--path', '/staff')
        const refused = await run(['name', 'hand-over', name, buyer, '--yes', '--data', data])
        assert.match(refused.stderr, /\/staff.* would be public/s)
        await command('name', 'hand-over', name, buyer, '--weaken-protection')
      }
      const { stderr } = await command('name', 'transfer', name, buyer, '--yes')
      assert.match(stderr, /start empty.*unless you have run: inxt name hand-over/s)
      const requests = await until('every edge knows the buyer', 60_000, async () => {
        const { code, stdout } = await run(['stats', name, '--json', '--data', data, ...wallet])
        const found = code === 0 ? (JSON.parse(stdout) as SiteStatistics) : undefined
        return found?.missingEdges.length === 0
          ? found.days.reduce((sum, day) => sum + day.requests, 0)
          : undefined
      })
      assert.equal(requests > 0, isGiven, `${requests} requests`)
      assert.equal((await command('logs', name, ...wallet)).stdout.includes('order of Ann'), isGiven)
      if (!isGiven) {
        assert.match(await get('/order'), /no edge has the key of this version/)
        await command('publish', folder, name, ...wallet)
        await until(
          'the functions run again',
          60_000,
          async () => (await get('/order'))[0] === '[' || undefined,
        )
      }
      assert.equal(await get('/order'), isGiven ? '["Ann","Ann"]' : '[null,null]')
      assert.equal((await get('/pulled')) === pulled, isGiven)
    }
  })
})
