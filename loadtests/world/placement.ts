// A page with five reads of D1, one after the other, for a visitor across an ocean from the site's home edge.
//
// The visitor's connection is open already. A figure is the median of the visits, which are a second apart.

import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { until } from '../../test/harness/processes.ts'
import { loadPage } from '../../test/harness/visitor.ts'
import { privateNetwork } from './private-network.ts'
import type { Line, Row, Scene } from './row.ts'

const [homeCity, nearCity, visitorCity] = ['Frankfurt', 'Singapore', 'Jakarta'] as const
const visits = 9

const worker = `export default {
  async fetch(request, { DB }) {
    if (new URL(request.url).pathname !== '/reads') return new Response('no reads')
    const rows = []
    for (let id = 1; id <= 5; id++) rows.push(await DB.prepare('SELECT * FROM items WHERE id = ?').bind(id).first())
    return Response.json(rows)
  },
}`
const migration =
  'CREATE TABLE items (id INTEGER PRIMARY KEY); INSERT INTO items VALUES (1), (2), (3), (4), (5);'

export const placementRow: Row = {
  name: 'placement',
  edges: [homeCity, 'New York', nearCity],
  visitors: [visitorCity],
  network: privateNetwork,
  note: `Five reads of D1 in ${homeCity}, for a visitor in ${visitorCity} at the edge in ${nearCity}.`,
  async measure(scene) {
    const { world, cdns, visitors } = scene
    const inxt = cdns[0]!
    const { host: visitor, run } = visitors[0]!
    const roundTripMs = world.roundTripMs(visitor, world.host('private', homeCity).address)
    const line = (label: string, figure: number): Line => ({ label, cells: { [inxt.name]: figure } })
    const lines = [line(`${visitorCity}: one round trip to the home edge, ms`, roundTripMs)]
    for (const isPlaced of [false, true]) {
      const label = isPlaced ? 'placed' : 'unplaced'
      const host = await publish(scene, label, isPlaced)
      const target = { host, address: world.host('private', nearCity).address, port: 443 }
      const times: number[] = []
      for (let i = 0; i < visits; i++)
        times.push(await run('timedVisit', target, { paths: ['/reads'], afterPageMs: 1000 }))
      const ms = times.sort((a, b) => a - b)[visits >> 1]!
      const title = `${visitorCity}: five reads ${isPlaced ? 'with' : 'without'} placement`
      lines.push(line(`${title}, ms`, ms), line(`${title}, % of that round trip`, (100 * ms) / roundTripMs))
      const isAdvised = (await inxt.inxt!('stats', label)).includes('"placement"')
      assert.equal(isAdvised, !isPlaced, `whether the statistics of ${label} advise placement`)
    }
    return lines
  },
}

/** Returns the host of the site. Its owner is in the home city, so the edge there is the first to use the database. */
async function publish({ world, cdns }: Scene, label: string, isPlaced: boolean): Promise<string> {
  const inxt = cdns[0]!
  const write = (name: string, text: string) =>
    world.write(world.host('private-owner', homeCity), `${label}/${name}`, text)
  const config = {
    main: 'main.js',
    compatibility_date: '2025-10-08',
    d1_databases: [{ binding: 'DB', database_name: 'shop' }],
    ...(isPlaced && { placement: { mode: 'smart' } }),
  }
  await write('main.js', worker)
  await write('migrations/0001.sql', migration)
  await inxt.inxt!('publish', dirname(await write('wrangler.json', JSON.stringify(config))), label, '--yes')
  const host = inxt.site.replace(/^[^.]+/, label)
  for (const { address, city } of inxt.servers)
    await until(`the edge in ${city} reads the database in ${homeCity}`, 120_000, async () => {
      const page = await loadPage({
        scheme: 'https',
        address,
        host,
        path: '/reads',
        rejectUnauthorized: false,
      })
      const isAtHome = !isPlaced || `${page.headers.via}`.includes(world.host('private', homeCity).address)
      return (isAtHome && `${page.body}`.endsWith('{"id":5}]')) || undefined
    })
  return host
}
