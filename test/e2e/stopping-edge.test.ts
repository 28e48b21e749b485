// An edge that is stopped leaves gossip, but still serves visitors. It and the others need each other meanwhile.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { writeFiles } from '../frameworks/sample-project.ts'
import { EdgeProcess, startDevnet } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { projectRoot, ran, until } from '../harness/processes.ts'
import { loadPage } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'
import { edgeView, publish } from './edge-view.ts'
import { allServe } from './suite-devnet.ts'

const worker = `const stores = {
  object: ({ FILES }) => ({
    put: (key, text) => FILES.put(key, text),
    get: async key => (await FILES.get(key))?.text(),
  }),
  upload: env => ({
    ...stores.object(env),
    async put(key, text) {
      const upload = await env.FILES.createMultipartUpload(key)
      await upload.complete([await upload.uploadPart(1, text)])
    },
  }),
  value: ({ KV }) => KV,
  cache: () => ({
    put: (key, text) => caches.default.put(key, new Response(text, { headers: { 'cache-control': 'max-age=600' } })),
    get: async key => (await caches.default.match(key))?.text(),
    delete: key => caches.default.delete(key),
  }),
  visitor: (env, request) => ({ get: () => env.KEY + ' ' + request.headers.get('cf-connecting-ip') }),
}
export default { async fetch(request, env) {
  const { pathname } = new URL(request.url)
  const store = stores[pathname.split('/')[1]](env, request)
  const key = 'https://keys.example' + pathname
  if (request.method === 'PUT') await store.put(key, await request.text())
  if (request.method === 'DELETE') await store.delete(key)
  return new Response(request.method === 'GET' ? ((await store.get(key)) ?? 'none') : 'done')
} }`
const options = { buckets: { FILES: 'files' } }
const sizes = { object: 600_000, upload: 600_000, value: 2_000_000, cache: 1000 }

async function ask(edge: NetworkEdge, method: string, path: string, body?: string, host = 'shop.inxt') {
  const { address, httpPort: port } = edge
  const page = await loadPage({ address, port, host, path, method, body, localAddress: '127.0.0.9' })
  assert.equal(page.status, 200, `${method} ${path} at ${address}: ${page.body.subarray(0, 300)}`)
  return `${page.body}`
}

describe('an edge that stops', { skip: toolsMissing('bwrap') }, () => {
  const stack = new AsyncDisposableStack()
  let others: readonly NetworkEdge[]
  let leaver: NetworkEdge
  /** Runs a command with this text as its input. */
  let type: (text: string, line: string) => Promise<void>
  /** The origin's responses to /held, which wait for the test. */
  const held: ServerResponse[] = []
  const origin = createServer(({ url, headers }, response) =>
    url === '/held' ? held.push(response) : response.end(`${headers['cdn-loop']}`),
  )
  let heldPage: Promise<string>

  before(async () => {
    const place = stack.use(await reservePlace(3))
    const devnet = stack.use(await startDevnet(place))
    const { edges, folder: data } = devnet
    leaver = edges.at(-1)!
    others = edges.slice(0, -1)
    const running = stack.use(EdgeProcess.adopt(data, leaver))
    await running.stop()
    for (const [name, more] of Object.entries({ shop: {}, keyed: { secrets: ['KEY'] } })) {
      const folder = join(place.folder, name)
      await writeFiles(folder, { '_worker.js': worker, '_functions.json': { ...options, ...more } })
      await publish(data, folder, name)
    }
    type = async (text, line) => {
      const words = [process.execPath, 'cli/inxt.mjs', ...line.split(' '), '--data', data]
      const done = await ran('sh', ['-c', `printf ${text} | "$0" "$@"`, ...words], { cwd: projectRoot })
      assert.equal(done.code, 0, done.stderr)
    }
    await type('hidden', 'secret set KEY keyed')
    await type('the-first-password', 'secret set STAFF shop')
    await type('unused', 'rule add shop password --secret STAFF --path /visitor/staff')
    await once(origin.listen(0, '127.0.0.1'), 'listening')
    stack.defer(() => origin.close().closeAllConnections())
    const [url, front] = [
      `http://127.0.0.1:${(origin.address() as AddressInfo).port}`,
      join(place.folder, 'front'),
    ]
    await type('unused', `proxy front ${url} --folder ${front}`)
    const file = JSON.parse(await readFile(join(front, '_proxy.json'), 'utf8'))
    await writeFiles(front, { '_proxy.json': { ...file, origins: { [url]: { shield: leaver.address } } } })
    await publish(data, front, 'front')
    await until('the other edges use the secret', 60_000, async () => {
      const pages = others.map(({ address, httpPort: port }) =>
        loadPage({ address, port, host: 'keyed.inxt', path: '/visitor' }),
      )
      return (await Promise.all(pages)).every(({ status }) => status === 200) || undefined
    })
    await running.start(['edge.shutdownDelayMs=600000'])
    await allServe(await devnet.network())
    // It was down when the sites chose their edges.
    for (const site of ['shop', 'keyed', 'front']) await type('unused', `trust ${site} --edges all`)
    await until('it can read the address of the origin', 60_000, () =>
      ask(leaver, 'GET', '/direct', undefined, 'front.inxt').catch(() => undefined),
    )
    // The edge that stops leads the stores.
    for (const kind of Object.keys(sizes)) await ask(leaver, 'PUT', `/${kind}/earlier`, 'earlier')
    let round = 0
    await until('it is the shield', 60_000, async () => {
      const proxies = await ask(others[0]!, 'GET', `/${round++}`, undefined, 'front.inxt')
      return proxies.includes(',') || undefined
    })
    heldPage = ask(others[0]!, 'GET', '/held', undefined, 'front.inxt')
    heldPage.catch(() => {})
    await until('the origin has the request', 10_000, async () => held[0])

    const gone = running.stop()
    stack.defer(async () => {
      process.kill(running.pid!, 'SIGTERM')
      await gone
    })
    await until('the others know that it has left', 60_000, async () => {
      const views = await Promise.all(others.map(edgeView))
      return views.every(({ aliveAddresses }) => !aliveAddresses.includes(leaver.address)) || undefined
    })
  })
  after(() => stack.disposeAsync())

  test('as a shield, it finishes the requests that it has, so that no edge repeats them', async () => {
    // The round trip gives a repeated request the time to arrive.
    await ask(others[0]!, 'GET', '/afterwards', undefined, 'front.inxt')
    for (const [i, response] of held.entries()) response.end(`response ${i + 1}`)
    assert.deepEqual([await heldPage, held.length], ['response 1', 1])
  })

  for (const [kind, size] of Object.entries(sizes))
    test(`it and the others read each other's writes: ${kind}`, async () => {
      const text = kind.padEnd(size, '.')
      assert.equal(await ask(leaver, 'GET', `/${kind}/earlier`), 'earlier')
      await ask(leaver, 'PUT', `/${kind}/own`, text)
      for (const edge of others) assert.ok((await ask(edge, 'GET', `/${kind}/own`)) === text)
      await ask(others[0]!, 'PUT', `/${kind}/other`, text)
      const isRead = async () => (await ask(leaver, 'GET', `/${kind}/other`)) === text || undefined
      // For a second after leaving, it may look for responses in its own store, to which the others no longer write.
      assert.ok(await (kind === 'cache' ? until('it finds the response', 30_000, isRead) : isRead()))
    })

  test('it deletes a cached response at all edges', async () => {
    await ask(others[0]!, 'PUT', '/cache/outdated', 'outdated')
    await ask(leaver, 'DELETE', '/cache/outdated')
    for (const edge of others) assert.equal(await ask(edge, 'GET', '/cache/outdated'), 'none')
  })

  test('it asks for the current password of a page', async () => {
    const page = {
      address: leaver.address,
      port: leaver.httpsPort,
      host: 'shop.inxt',
      path: '/visitor/staff',
    }
    const statusWith = async (password: string): Promise<number> =>
      (await loadPage({ ...page, scheme: 'https', rejectUnauthorized: false, auth: `staff:${password}` }))
        .status
    assert.deepEqual([await statusWith('the-first-password'), await statusWith('a-wrong-one')], [200, 401])
    await type('the-second-password', 'secret set STAFF shop')
    await until('the new password works', 30_000, async () => {
      return (await statusWith('the-second-password')) === 200 || undefined
    })
    assert.equal(await statusWith('the-first-password'), 401)
  })

  test('a function with secrets answers, and sees the address of the visitor', async () => {
    assert.equal(await ask(leaver, 'GET', '/visitor', undefined, 'keyed.inxt'), 'hidden 127.0.0.9')
    await ask(leaver, 'PUT', '/object/keyed', 'sent', 'keyed.inxt')
    assert.equal(await ask(leaver, 'GET', '/object/keyed', undefined, 'keyed.inxt'), 'sent')
  })
})

test('of two edges, both write objects while one stops, and none is confirmed once it is down', {
  skip: toolsMissing('bwrap'),
}, async () => {
  await using place = await reservePlace(2)
  await using devnet = await startDevnet(place)
  const [healthy, leaver] = devnet.edges as [NetworkEdge, NetworkEdge]
  await using running = EdgeProcess.adopt(devnet.folder, leaver)
  await running.stop()
  await running.start(['edge.shutdownDelayMs=600000'])
  await allServe(await devnet.network())
  const folder = join(place.folder, 'shop')
  await writeFiles(folder, { '_worker.js': worker, '_functions.json': options })
  await publish(devnet.folder, folder, 'shop')
  for (const edge of devnet.edges) await ask(edge, 'PUT', '/object/earlier', 'earlier')

  const paths = Array.from({ length: 50 }, (_, i) => `/${i % 10 === 0 ? 'upload' : 'object'}/${i}`)
  const gone = running.stop()
  try {
    await until('the other edge knows that it has left', 60_000, async () => {
      return !(await edgeView(healthy)).aliveAddresses.includes(leaver.address) || undefined
    })
    for (const path of paths) await ask(healthy, 'PUT', path, path)
    await ask(leaver, 'PUT', '/object/own', 'own')
    assert.equal(await ask(healthy, 'GET', '/object/own'), 'own')
  } finally {
    process.kill(running.pid!, 'SIGTERM')
    await gone
  }
  await assert.rejects(ask(healthy, 'PUT', '/object/alone', 'alone'), /PUT \/object\/alone at/)

  await running.start()
  await allServe(await devnet.network())
  await until('the bucket answers', 60_000, () => ask(leaver, 'GET', '/object/own').catch(() => undefined))
  for (const path of paths) assert.equal(await ask(leaver, 'GET', path), path)
  assert.equal(await ask(leaver, 'GET', '/object/alone'), 'none')
})
