// Hashed code outlives its version, however many publications follow, and no other file does.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { utf8 } from '../../base/bytes.ts'
import { writeWhole } from '../../base/io/file.ts'
import { listVersions, openKey, publish as publishSite, rollback } from '../../client/inxt.ts'
import { cidOf, formatCid, rawCodec } from '../../content/dag/cid.ts'
import { blockPathOf } from '../../content/io/block-files.ts'
import { until } from '../harness/processes.ts'
import { loadPage } from '../harness/visitor.ts'
import { startTeamNetwork, type TeamNetwork } from './team-network.ts'

const scriptOf = (build: number): string => `assets/lazy-3f9a1c${10 + build}.js`
const photoOf = (build: number): string => `assets/photo-3f9a1c${10 + build}.webp`
const filesOf = (build: number): Record<string, string> => ({
  'index.html': `page ${build}`,
  _redirects: '/* /index.html 200\n',
  [scriptOf(build)]: `script ${build}`,
  [photoOf(build)]: `photo ${build}`,
})

describe('earlier code', () => {
  const stack = new AsyncDisposableStack()
  let network: TeamNetwork
  let signer: Awaited<ReturnType<typeof openKey>>

  before(async () => {
    const settings = ['content.unreferencedTtlMs=1s', 'content.uploadTtlMs=10s', 'content.siteBytesMax=1MiB']
    network = await startTeamNetwork(3, stack, Array(3).fill(settings))
    await network.json('ada', `network join ${network.invitation} --as ada`)
    for (const site of ['shop', 'club']) await network.json('ada', `name register ${site} --yes`)
    const made = await network.json<{ token: string }>('ada', 'key new ci --site shop --site club --yes')
    signer = await openKey(made.token)
  })
  after(() => stack.disposeAsync())

  async function publish(site: string, files: Record<string, string>, options = {}): Promise<string[]> {
    const folder = join(network.folder, site)
    await rm(folder, { recursive: true, force: true })
    for (const [path, text] of Object.entries(files)) await writeWhole(join(folder, path), text)
    const warnings: string[] = []
    await publishSite(folder, site, { ...signer, ...options, onWarning: text => warnings.push(text) })
    return warnings.filter(text => /scripts/.test(text))
  }

  async function read(url: string, { address, httpPort: port } = network.edges[0]!, accept = '*/*') {
    const [site, ...path] = url.split('/')
    const host = `${site}.${network.suffix}`
    const page = await loadPage({ address, port, host, path: `/${path.join('/')}`, headers: { accept } })
    return page.status === 200 ? `${page.body}` : page.status
  }

  const isStored = (text: string): boolean =>
    network.edges.some(({ data }) =>
      existsSync(blockPathOf(join(data, 'blocks'), formatCid(cidOf(rawCodec, utf8(text))))),
    )

  test('scripts outlast their deleted versions', async () => {
    const builds = [...Array(13).keys()]
    for (const build of builds) assert.deepEqual(await publish('shop', filesOf(build)), [])
    assert.equal(await read(`shop/${photoOf(11)}`), 404)
    await until('the first version is deleted', 120_000, async () => !isStored('photo 0') || undefined)
    for (const edge of network.edges)
      for (const build of builds) assert.equal(await read(`shop/${scriptOf(build)}`, edge), `script ${build}`)
    assert.doesNotMatch(JSON.stringify(await listVersions({ ...signer, site: 'shop' })), /branch/)
  })

  test('a missing script gets 404, and only a visit to such a route gets the start page', async () => {
    const edge = network.edges[0]
    for (const path of [scriptOf(50), 'chart.js', 'site.css', 'a.wasm', 'a.woff2', 'chart.js']) {
      const isHashed = path === scriptOf(50)
      assert.equal(await read(`shop/${path}`), 404, path)
      assert.equal(await read(`shop/${path}`, edge, 'text/html,*/*'), isHashed ? 404 : 'page 12', path)
    }
    assert.equal(await read('shop/users/ada.lovelace'), 'page 12')
  })

  test('a rollback keeps the scripts of the version that it undoes', async () => {
    await rollback({ ...signer, site: 'shop' })
    const paths = [scriptOf(12), scriptOf(0), photoOf(12), '']
    const answers = await Promise.all(paths.map(path => read(`shop/${path}`)))
    assert.deepEqual(answers, ['script 12', 'script 0', 404, 'page 11'])
  })

  test('a script cannot change under its name', async () => {
    const changed = { ...filesOf(11), [scriptOf(11)]: 'edited' }
    await assert.rejects(publish('shop', changed), { code: 'publish/stopped' })
    assert.equal(await read(`shop/${scriptOf(11)}`), 'script 11')
    const returning = { ...filesOf(11), [scriptOf(3)]: 'edited' }
    await assert.rejects(publish('shop', returning), { code: 'publish/stopped' })
    await publish('shop', { ...filesOf(11), [scriptOf(3)]: 'script 3' })
  })

  test('the rules of the site protect earlier code, and --drop-earlier deletes it', async () => {
    await network.json('ada', `rule add shop block --path /${scriptOf(1)} --yes`)
    assert.equal(await read(`shop/${scriptOf(1)}`), 403)
    await publish('shop', filesOf(13), { dropEarlier: true })
    for (const edge of network.edges)
      for (const build of [0, 11, 12]) assert.equal(await read(`shop/${scriptOf(build)}`, edge), 404)
    await until('the first script is deleted', 120_000, async () => !isStored('script 0') || undefined)
  })

  test('a script that its version kept from visitors does not become public', async () => {
    await publish('club', { ...filesOf(0), _redirects: `/${scriptOf(0)} /absent 404!\n` })
    await publish('club', filesOf(1))
    assert.equal(await read(`club/${scriptOf(0)}`), 404)
    const access = [{ path: '/assets/*', allow: ['192.0.2.1'] }]
    for (const build of [2, 3])
      await publish('club', { ...filesOf(build), '_proxy.json': JSON.stringify({ access }) })
    assert.equal(await read(`club/${scriptOf(2)}`), 403)
    await publish('club', filesOf(4), { ask: async () => true })
    for (const build of [2, 3]) assert.equal(await read(`club/${scriptOf(build)}`), 403)
  })

  test('too much code stops no publication, and edges that were offline serve the rest', async () => {
    const [restarted, , offline] = network.edges
    await network.kill(offline!)
    const large = (build: number) => ({ ...filesOf(build), [scriptOf(build)]: `${build}`.repeat(200_000) })
    const warnings = []
    for (const build of [20, 21, 22, 23]) warnings.push(...(await publish('shop', large(build))))
    assert.match(warnings.join(), /stay for at most three publications/)
    await network.restart(offline!)
    await network.kill(restarted!)
    await network.restart(restarted!)
    for (const edge of network.edges)
      for (const build of [23, 22, 21, 20, 13]) {
        const isServed = async () => typeof (await read(`shop/${scriptOf(build)}`, edge)) === 'string'
        await until(
          `${edge.address} serves script ${build}`,
          60_000,
          async () => (await isServed()) || undefined,
        )
      }
  })
})
