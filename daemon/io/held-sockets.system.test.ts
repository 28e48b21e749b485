import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { listenTcp } from '../../base/io/listen.ts'
import { openLog } from '../../base/io/log.ts'
import { missingAddOns } from '../../base/io/native-addon.ts'
import { createMeter } from '../../base/meter.ts'
import { serveUdp } from '../../resolver/io/udp.ts'
import { ownListeners } from './held-sockets.ts'

const address = '127.0.0.1'
const options = { skip: missingAddOns().length > 0 && 'the add-ons are missing', timeout: 120_000 }

test(
  'the next process answers who came in between, and closes the ports that it does not want',
  options,
  async t => {
    const { log } = openLog({ name: 'last', level: 'error', file: '' })
    const respond = () => Buffer.from('last')
    const udp = await serveUdp({ address, port: 0, workers: 2, respond, log, meter: createMeter() })
    const servers = [createServer(), createServer(), createServer()] as const
    const ports = {
      'dns.port': udp.port,
      'dns.tlsPort': await listenTcp(servers[0], 'DNS over TLS', { address, port: 0 }),
      'dns.httpsPort': 0,
      'http.port': await listenTcp(servers[1], 'HTTP', { address, port: 0 }),
      'http.tlsPort': await listenTcp(servers[2], 'HTTPS', { address: '0.0.0.0', port: 0 }),
    }
    const held = ownListeners(ports).map(({ descriptor }) => descriptor)
    assert.equal(held.length, 5)
    const next = spawn(
      process.execPath,
      [join(import.meta.dirname, 'testing-next-process.ts'), JSON.stringify(ports)],
      {
        stdio: ['pipe', 'pipe', 'inherit', ...held],
        env: { PATH: process.env['PATH'], LISTEN_FDNAMES: held.map(() => 'listener').join(':') },
      },
    )
    t.after(() => next.kill('SIGKILL'))
    await Promise.all([udp.close(), ...servers.map(server => once(server.close(), 'close'))])

    const page = text(connect(ports['http.port'], address))
    const clients = Array.from({ length: 20 }, () => createSocket('udp4').unref())
    const answers = clients.map(async client => `${(await once(client, 'message'))[0]}`)
    await Promise.all(
      clients.map(client => new Promise(sent => client.send('query', udp.port, address, sent))),
    )
    next.stdin!.write('start')
    await once(next.stdout!, 'data')
    assert.deepEqual(new Set(await Promise.all([page, ...answers])), new Set(['next']))
    await assert.rejects(once(connect(ports['dns.tlsPort'], address), 'connect'), { code: 'ECONNREFUSED' })
  },
)

for (const [socketCount, isSharedPort] of [
  [1, true],
  [2, true],
  [1, false],
] as const)
  test(
    `workers that start on demand follow ${socketCount} ${isSharedPort ? 'shared' : 'unshared'} sockets`,
    options,
    async t => {
      const servers = Array.from({ length: socketCount }, () => createServer())
      let port = 0
      for (const server of servers) port = await listenTcp(server, 'HTTP', { address, port, isSharedPort })
      const ports = {
        'dns.port': 0,
        'dns.tlsPort': 0,
        'dns.httpsPort': 0,
        'http.port': port,
        'http.tlsPort': 0,
      }
      const held = ownListeners(ports).map(({ descriptor }) => descriptor)
      const next = spawn(
        process.execPath,
        [join(import.meta.dirname, 'testing-next-workers.ts'), JSON.stringify(ports)],
        {
          stdio: ['pipe', 'pipe', 'inherit', ...held],
          env: { PATH: process.env['PATH'], LISTEN_FDNAMES: held.map(() => 'listener').join(':') },
        },
      )
      t.after(() => next.kill('SIGKILL'))
      await Promise.all(servers.map(server => once(server.close(), 'close')))

      const visitors = Array.from({ length: isSharedPort ? 20 : 0 }, () => connect(port, address))
      await Promise.all(visitors.map(visitor => once(visitor, 'connect')))
      for (const visitor of visitors) visitor.write('GET / HTTP/1.0\r\nHost: welcome.inxt\r\n\r\n')
      next.stdin!.write('start')
      await once(next.stdout!, 'data')
      for (const visitor of visitors) assert.match(await text(visitor), /^HTTP\/1.1 200/)
      // A further thread binds the port in this way.
      const further = createServer()
      await listenTcp(further, 'HTTP', { address, port, isSharedPort: true })
      further.close()
    },
  )

test('descriptors that the launcher has lost are not closed', () => {
  const script = `
    import { receiveSockets } from ${JSON.stringify(join(import.meta.dirname, 'held-sockets.ts'))}
    Object.assign(process.env, { LISTEN_PID: process.pid, LISTEN_FDNAMES: Array(64).fill('listener').join(':') })
    receiveSockets()()
    setImmediate(() => console.log('runs'))`
  assert.equal(`${execFileSync(process.execPath, ['--input-type=module', '-e', script])}`, 'runs\n')
})
