// An edge of today starts with the data folder and the settings of release 0.1.0, while the chain is unreachable.
// That release had no private networks; test/e2e/released-data.test.ts opens those of later ones.

import assert from 'node:assert/strict'
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { get } from 'node:https'
import { devNull, tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { edgeApi } from '../base/api/edge.ts'
import { isFault } from '../base/fault.ts'
import { callEdge } from '../base/io/edge-client.ts'
import { eventually } from '../base/io/eventually.ts'
import { createLog } from '../base/io/log.ts'
import { readSettings } from '../config/io/read-settings.ts'
import { convertFolder } from '../migrations/convert-folder.ts'
import { queryDns } from '../resolver/io/dns-client.ts'
import { types } from '../resolver/wire/codes.ts'
import { type Edge, startEdge } from './edge.ts'

const stored = join(import.meta.dirname, '..', 'test', 'releases', '0.1.0')
const root = 'bafybeifybqe3dchzhasi73rx3m6ntu32j73xleplea24lgnapxvpssplw4'
const address = '127.0.44.2'
const httpPort = 39_080
// An edge sets the level of its log, which would make the shared `silentLog` print in all later test files.
const log = createLog({ name: 'test', file: devNull })

/** The stored registry names these ports, so another run of this test must end first. */
async function start(options: Parameters<typeof startEdge>[0]): Promise<Edge> {
  let edge: Edge | undefined
  await eventually('the ports are free', async () => {
    edge = await startEdge(options).catch(error => {
      if (isFault(error, 'net/port-taken')) return undefined
      throw error
    })
    return edge !== undefined
  })
  return edge!
}

describe('the data folder of release 0.1.0', () => {
  let folder: string
  let edge: Edge
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-stored-'))
    await cp(join(stored, 'data'), folder, { recursive: true })
    const set = [
      `chain.addresses=${join(stored, 'addresses.json')}`,
      `chain.wallet=${join(folder, 'no-wallet.json')}`,
      // Nothing listens there.
      'chain.rpc=http://127.0.44.2:39545',
    ]
    const { settings, converted } = await readSettings({
      preset: 'devnet',
      config: join(stored, 'edge.json'),
      mayBeOld: true,
      set,
    })
    assert.deepEqual(
      converted?.changes.map(change => change.split(' ')[0]),
      ['edge.leaveMs', 'dns.placeTtlS', 'grid.restIntervalMs', 'records.lifeMs'],
    )
    await convertFolder({ settings, folder, log })
    edge = await start({ settings, folder, log })
  })
  after(async () => {
    await edge?.stop()
    await rm(folder, { recursive: true })
  })

  test('keeps its identity', () => {
    assert.equal(edge.peer, '12D3KooWBeGZ7kxPncW6qp4oxyMsTRXR7DgMRkkxVDSmmpLpHf6h')
  })

  test('keeps its names and content', async () => {
    const status = await callEdge({ address, httpPort }, edgeApi.status)
    assert.equal(status.names, 1)
    assert.deepEqual(status.content.holds, [root])
    const query = { server: address, port: 39_530, name: 'mysite.inxt', type: types.A, timeoutMs: 60_000 }
    const { answers } = await queryDns(query)
    assert.equal(answers.length, 1)
  })

  test('applies changed limits without a restart, and names the settings that need one', async () => {
    const headLength = async (): Promise<number> => {
      const response = await fetch(`http://${address}:${httpPort}/`, {
        headers: { 'x-long': 'x'.repeat(12_000) },
      })
      await response.body?.cancel()
      return response.status
    }
    assert.equal(await headLength(), 200)
    const changed = { ...edge.settings, 'http.headBytesMax': 8000, 'dns.port': 53, 'origin.ports': '443' }
    const expected = { applied: ['http.headBytesMax', 'origin.ports'], needRestart: ['dns.port'] }
    assert.deepEqual(edge.reload(changed), expected)
    assert.equal(await headLength(), 431)
  })

  test('keeps its certificate authority, under which it serves the site', async () => {
    const ca = await readFile(join(stored, 'data', 'authority', 'local-authority.pem'))
    const { promise, resolve, reject } = Promise.withResolvers<string>()
    const options = { host: address, port: 39_443, servername: 'mysite.inxt', ca }
    get({ ...options, headers: { host: 'mysite.inxt:39443' } }, async response => {
      resolve((await response.toArray()).join(''))
    }).once('error', reject)
    assert.equal(await promise, '<h1>kept</h1>\n')
  })
})

test('an edge starts with empty and damaged files', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-stored-'))
  t.after(() => rm(folder, { recursive: true }))
  await cp(join(stored, 'data'), folder, { recursive: true })
  const set = ['edge.address=127.0.44.3', 'edge.shutdownDelayMs=0', 'dns.port=39530', 'http.port=39080']
  set.push(`chain.addresses=${join(stored, 'addresses.json')}`, 'chain.rpc=http://127.0.44.2:39545')
  set.push('overlay.port=39001', 'certificates.authority=local', 'http.tlsPort=39443')
  const { settings } = await readSettings({ preset: 'devnet', set })
  for (const content of ['', '{"version":99}']) {
    const files = [
      'sites.json',
      'zones.json',
      'domains.json',
      'scrubbed',
      'records/records.sqlite',
      'lock',
      'usage.sqlite',
      'values.sqlite',
    ]
    for (const file of files) await writeFile(join(folder, file), content)
    const edge = await start({ settings, folder, log })
    await edge.stop()
  }
})
