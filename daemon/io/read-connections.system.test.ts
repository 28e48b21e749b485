import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { Shell } from '../../base/io/shell.ts'
import { readConnections } from './read-connections.ts'

test('a transfer is a connection to another machine with a send queue', async t => {
  const shell = new Shell(output => new Error(output))
  const row = (queue: number, remote: string, details = ''): string =>
    `ESTAB 0      ${queue}  192.0.2.1:443 ${remote}:50000 cubic rtt:80/2 busy:900ms ${details} minrtt:40.1\n`
  const rows = [
    row(65_536, '198.51.100.7', 'rwnd_limited:90ms(10.0%)'),
    row(8192, '[2001:db8::1]', 'rwnd_limited:891ms(99.0%)'),
    row(4096, '198.51.100.8'),
    row(256, '198.51.100.9'),
    ...['127.0.0.1', '[::ffff:127.0.0.1]', '[::1]'].map(remote => row(65_536, remote)),
  ]
  t.mock.method(shell, 'run', async () => rows.join(''))
  const { transfers } = await readConnections(shell, [])
  assert.deepEqual(
    transfers.map(({ address, bytes, waitsForReceiver }) => [address, bytes, waitsForReceiver]),
    [
      ['198.51.100.7', 65_536, false],
      ['[2001:db8::1]', 8192, true],
      ['198.51.100.8', 4096, false],
    ],
  )
})

test('the kernel times handshakes with the edges that accept them', async t => {
  const shell = new Shell(output => new Error(output))
  const server = createServer(socket => socket.on('error', () => {}))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => Promise.all([shell.close(), server.close()]))
  const { port } = server.address() as AddressInfo
  const witnesses = ['127.0.0.1', '127.0.0.2'].map(address => ({ address, httpPort: port }))
  const { roundTripsMs } = await readConnections(shell, [...witnesses, undefined])
  assert.deepEqual(
    roundTripsMs.map(all => all.length),
    [2, 0, 0],
  )
})
