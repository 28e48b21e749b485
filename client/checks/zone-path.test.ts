import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { type TestContext, test } from 'node:test'
import { ZonePath } from './zone-path.ts'

const address = '127.0.0.1'

/** Sets the flags QR and AA, which makes a query its own empty answer. */
const answerTo = (query: Buffer, flagsAt: number) => query.with(flagsAt, 0x84)

/** Starts a name server that answers over these protocols, and returns its port. */
async function serve(t: TestContext, protocols: string): Promise<number> {
  const tcp = createServer(socket =>
    socket.once('data', (query: Buffer) => socket.end(protocols.includes('tcp') ? answerTo(query, 4) : '')),
  )
  await once(tcp.listen(0, address), 'listening')
  const { port } = tcp.address() as AddressInfo
  const udp = createSocket('udp4', (query, from) => {
    if (protocols.includes('udp')) udp.send(answerTo(query, 2), from.port, address)
  })
  await once(udp.bind(port, address), 'listening')
  t.after(() => void [tcp.close(), udp.close()])
  return port
}

test("a name server without TCP is blamed, unless this machine's network blocks TCP", async t => {
  const blamed = `the name server ${address} does not answer over TCP`
  for (const [server, root, expected] of [
    ['udp tcp', 'udp', []],
    ['udp', 'udp tcp', [blamed]],
    ['udp', '', [blamed]],
    ['udp', 'udp', ["not checked: this machine's network blocks DNS over TCP"]],
  ] as const) {
    using path = new ZonePath({ roots: [address], rootPort: await serve(t, root) })
    const { withoutTcp } = await path.ask(
      'shop.test',
      [],
      [{ address, port: await serve(t, server) }],
      [],
      [],
    )
    assert.deepEqual(
      withoutTcp.map(({ what }) => what),
      expected,
    )
  }
})
