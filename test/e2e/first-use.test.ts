// Edges and commands load the code of a feature only when they use it (services/first-use.ts).

import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { reservePlace } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { startTeamNetwork, type TeamEdge, type TeamNetwork } from './team-network.ts'

/** Each process lists its modules in a file with its id, and each command also in one with its name. */
const recorder = `
  const { appendFileSync } = require('node:fs')
  require('node:module').registerHooks({
    load(url, context, next) {
      for (const name of [process.pid, process.argv[2]?.match(/^\\w+$/)])
        if (url.startsWith('file:')) appendFileSync(__dirname + '/loaded-' + name, url + '\\n')
      return next(url, context)
    },
  })`
const counter = `export default {
  async fetch(request, env) {
    if (request.url.endsWith('/write')) await env.KV.put('greeting', 'hello')
    return new Response(await env.KV.get('greeting'))
  },
}`
const heavyParts = {
  stores: /features\/stores\/service\/leader\/site-stores/,
  partners: /features\/partners\/service\//,
  'the runner of containers': /features\/containers\/service\/io\/run-applications/,
  billing: /features\/payments\/service\/payments/,
  publishing: /client\/publish\/publication-session|node_modules\/ethers\/lib/,
}

describe('three private edges without a Redis port', () => {
  const stack = new AsyncDisposableStack()
  let team: TeamNetwork

  before(async () => {
    const place = await reservePlace()
    writeFileSync(join(place.folder, 'recorder.cjs'), recorder)
    process.env['NODE_OPTIONS'] = `--require ${join(place.folder, 'recorder.cjs')}`
    team = await startTeamNetwork(3, stack, Array(3).fill(['redis.port=0']), place)
    await team.json('ada', `network join ${team.invitation} --as ada`)
  })
  after(() => stack.disposeAsync())

  function sourcesOf(name: string | number): string[] {
    const urls = readFileSync(join(team.folder, `loaded-${name}`), 'utf8').match(/.+/g)!
    return [...new Set(urls)].flatMap(url => {
      const map = `${fileURLToPath(url)}.map`
      return url.includes('/dist/') && existsSync(map) ? JSON.parse(readFileSync(map, 'utf8')).sources : url
    })
  }

  function partsOf(edge: TeamEdge): string[] {
    const sources = sourcesOf(team.pidOf(edge))
    return Object.entries(heavyParts).flatMap(([name, files]) =>
      sources.some(one => files.test(one)) ? name : [],
    )
  }

  async function publish(name: string, files: Record<string, string>): Promise<void> {
    mkdirSync(join(team.folder, name))
    for (const [path, text] of Object.entries(files)) writeFileSync(join(team.folder, name, path), text)
    await team.json('ada', `publish ${name} ${name}`)
  }

  async function visit(edge: TeamEdge, name: string, path = '/'): Promise<string> {
    return `${(await fetchSite(edge, `${name}.${team.suffix}`, path)).body}`
  }

  async function restart(edge: TeamEdge): Promise<void> {
    await team.kill(edge)
    await team.restart(edge)
  }

  test('serve a static site with a rule, and load neither stores nor partners', async () => {
    await publish('shop', { 'index.html': 'welcome' })
    await team.json('ada', 'rule add shop block --address 192.0.2.7')
    // The set-up has run in the first processes.
    for (const edge of team.edges) await restart(edge)
    for (const edge of team.edges) assert.equal(await visit(edge, 'shop'), 'welcome')
    assert.deepEqual(team.edges.map(partsOf), [[], [], []])
  })

  test('`publish` and `sites` load no service, command or page of a feature', async () => {
    await team.json('ada', 'sites')
    for (const command of ['publish', 'sites'])
      assert.deepEqual(
        sourcesOf(command).filter(path => /features\/\w+\/(service|commands|page)\//.test(path)),
        [],
      )
  })

  test('open the stores for a function, and for the edge that runs it', async () => {
    await publish('counter', { '_worker.js': counter, '_functions.json': '{}' })
    assert.equal(await visit(team.edges[0]!, 'counter', '/write'), 'hello')
    assert.deepEqual(team.edges.map(partsOf), [['stores'], ['stores'], ['stores']])
  })

  test('open stored data at the start, and keep it', async () => {
    for (const edge of team.edges) await team.kill(edge)
    await Promise.all(team.edges.map(team.restart))
    assert.deepEqual(team.edges.map(partsOf), [['stores'], ['stores'], ['stores']])
    await until('the value', 60_000, async () => (await visit(team.edges[1]!, 'counter')) === 'hello')
  })

  test('open the partners for the first invitation, also where only its statement arrives', async () => {
    await team.json('server', `partner invite --data ${team.edges[0]!.data}`)
    await until('all edges', 60_000, async () => team.edges.every(edge => partsOf(edge).includes('partners')))
  })
})
