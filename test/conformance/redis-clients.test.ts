// Unmodified clients of Redis use the cache of a site, with and without TLS.

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { Redis } from 'ioredis'
import { createClient } from 'redis'
import { createTestCertificate } from '../../base/io/testing-certificate.ts'
import { openTestStores } from '../../features/stores/service/io/testing-stores.ts'
import { temporaryFolder } from '../harness/place.ts'
import { ran } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'

const stack = new AsyncDisposableStack()
after(() => stack.disposeAsync())
const certificate = createTestCertificate('mysite.example')
const [edge] = await openTestStores(stack, {
  settings: { 'redis.engine': 'off' },
  authenticate: (user, password) => (user === 'mysite' && password === 'secret' ? () => true : undefined),
  certificateFor: async name => (name === undefined || name === 'mysite.example' ? certificate : undefined),
})
const { port } = edge!
const tls = { ca: certificate.chain }

describe('clients of Redis', { skip: toolsMissing('redis-check-rdb', 'openssl') }, () => {
  for (const scheme of ['redis', 'rediss']) {
    const url = `${scheme}://mysite:secret@127.0.0.1:${port}`
    const isSecure = scheme === 'rediss'

    test(`ioredis, ${scheme}`, async () => {
      const client = new Redis(url, isSecure ? { tls } : {})
      try {
        assert.equal(await client.set('a', 'ä', 'EX', 100), 'OK')
        const results = await client.pipeline().get('a').incr('n').hset('h', { one: 1 }).hgetall('h').exec()
        assert.deepEqual(
          results?.map(([error, result]) => error ?? result),
          ['ä', results?.[1]?.[1], results?.[2]?.[1], { one: '1' }],
        )
        const found: string[] = []
        for await (const keys of client.scanStream({ match: '[an]' })) found.push(...keys)
        assert.deepEqual(found.sort(), ['a', 'n'])
      } finally {
        client.disconnect()
      }
    })

    test(`redis of npm, ${scheme}`, async () => {
      const client = createClient({ url, ...(isSecure && { socket: { tls: true, ...tls } }) })
      await client.connect()
      try {
        await client.set('b', 'text', { expiration: { type: 'EX', value: 50 } })
        assert.deepEqual(await client.mGet(['b', 'missing']), ['text', null])
        assert.equal(await client.ttl('b'), 50)
        await client.hSet('map', { one: '1', two: '2' })
        assert.deepEqual({ ...(await client.hGetAll('map')) }, { one: '1', two: '2' })
      } finally {
        client.destroy()
      }
    })

    test(`redis-cli, ${scheme}`, async () => {
      const folder = await temporaryFolder('redis-cli', stack)
      await writeFile(join(folder, 'ca.pem'), certificate.chain)
      const words = isSecure ? ['--cacert', join(folder, 'ca.pem'), '--sni', 'mysite.example'] : []
      const { stdout } = await ran('redis-cli', [...words, '-u', url, 'set', 'c', 'text'])
      assert.equal(stdout, 'OK\n')
    })
  }

  test('a TLS client that wants another name is refused', async () => {
    const words = ['--tls', '--insecure', '--sni', 'other.example', '-p', `${port}`, 'ping']
    const { stdout, stderr } = await ran('redis-cli', words)
    assert.match(`${stdout}${stderr}`, /Could not connect|Error/)
  })
})
