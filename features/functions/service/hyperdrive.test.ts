import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { duplexPair } from 'node:stream'
import { test } from 'node:test'
import { parseOptions } from '../../../services/function-files/options-file.ts'
import { serversWithTls } from './hyperdrive.ts'
import { TcpTunnels, type TunnelOptions } from './io/tcp-tunnels.ts'

test('every database needs TLS, unless its URL says otherwise or names this machine', () => {
  const env = {
    A: 'postgres://ann:localhost@DB.example/shop?sslmode=prefer',
    B: 'mysql://db.example/shop',
    C: 'postgres://db.example:1/shop?sslmode=disable',
    D: 'postgres://ann:a@localhost:5432/shop',
  }
  const options = parseOptions(JSON.stringify({ env, hyperdrive: [...Object.keys(env), 'UNSET'] }))
  assert.deepEqual(serversWithTls(options), ['db.example:5432', 'db.example:3306'])
})

test('such a database receives the request for TLS, and nothing else in plain text', async t => {
  const server = createServer().listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  const target = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const failures: string[] = []
  const tunnels = new TcpTunnels({
    settings: { 'functions.requestsMax': 1, 'origin.connectMs': 10_000, 'origin.idleMs': 10_000 },
    rules: { refuses: () => undefined, guard: { permits: () => true } },
    serversWithTls: [target],
    onFailure: (text: string) => failures.push(text),
  } as unknown as TunnelOptions)
  t.after(() => tunnels.close())
  const [driver, client] = duplexPair()
  tunnels.accept(target, client)
  const [socket] = await once(server, 'connection')
  const sslRequest = Buffer.from('0000000804d2162f', 'hex')
  driver.write(sslRequest)
  assert.deepEqual(await once(socket, 'data'), [sslRequest])
  driver.write('user ann')
  assert.deepEqual(await socket.toArray(), [])
  assert.match(failures.join(), /Hyperdrive requires TLS/)
})
