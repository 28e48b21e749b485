// Uploads over HTTP/2 that are rejected early or arrive slowly, and header fields as browsers split them.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type ClientHttp2Session, connect } from 'node:http2'
import { afterEach, describe, test } from 'node:test'
import { collect } from '../semantics/body.ts'
import { bytesResponse, fieldValue, type Handler } from '../semantics/message.ts'
import { ConnectionTimeouts } from './connections/connection-timeouts.ts'
import { defaultLimits } from './http-limits.ts'
import { address, start, stopAll } from './testing-server.ts'

afterEach(stopAll)

const signal = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(60_000) })

/** Returns the status and the body of the response. */
async function send(
  session: ClientHttp2Session,
  fields: Record<string, string | string[]>,
  body?: Buffer,
): Promise<[number, string]> {
  const stream = session.request({ ':path': '/', ...fields })
  stream.on('error', () => {})
  stream.end(body)
  const [head] = await once(stream, 'response', signal())
  let text = ''
  stream.setEncoding('utf8').on('data', chunk => (text += chunk))
  await once(stream, 'end', signal())
  return [head[':status'], text]
}

async function withSession(
  handler: Handler,
  use: (session: ClientHttp2Session) => Promise<void>,
): Promise<void> {
  const { port } = await start(handler)
  const session = connect(`http://${address}:${port}`, { maxSendHeaderBlockLength: 1 << 20 })
  try {
    await use(session)
  } finally {
    session.destroy()
  }
}

describe('HTTP/2 uploads', () => {
  test('those that are rejected unread leave room for others on the connection', async () => {
    const handler: Handler = async ({ method, body }) => {
      if (method === 'POST') return bytesResponse(405, [], Buffer.from('no'))
      const { length } = await collect(body, 10_000_000)
      return bytesResponse(200, [], Buffer.from(`${length}`))
    }
    await withSession(handler, async session => {
      const upload = Buffer.alloc(300_000)
      for (let i = 0; i < 10; i++)
        assert.deepEqual(await send(session, { ':method': 'POST' }, upload), [405, 'no'])
      const large = Buffer.alloc(3_000_000)
      assert.deepEqual(await send(session, { ':method': 'PUT' }, large), [200, '3000000'])
    })
  })
})

describe('HTTP/2 header fields', () => {
  test('a browser may send more cookies than there may be fields', async () => {
    const cookies = Array.from({ length: 150 }, (_, i) => `name-${i}=value`)
    const handler: Handler = ({ fields }) =>
      bytesResponse(200, [], Buffer.from(fieldValue(fields, 'cookie')!))
    await withSession(handler, async session => {
      assert.deepEqual(await send(session, { cookie: cookies }), [200, cookies.join('; ')])
    })
  })

  test('too many bytes get a 431, and the connection stays usable', async () => {
    const handler: Handler = () => bytesResponse(200, [], Buffer.from('yes'))
    await withSession(handler, async session => {
      assert.equal((await send(session, { cookie: Array<string>(30).fill('a'.repeat(3000)) }))[0], 431)
      assert.deepEqual(await send(session, {}), [200, 'yes'])
    })
  })
})

describe('time limits of a connection', () => {
  const minuteMs = 60_000
  const progress = { awaitsBody: true, receivedBytes: 0, awaitsReader: false, sentBytes: 0 }

  /** Checks once a second; returns the exceeded limit and the minute. */
  function run(
    minutes: number,
    at: (second: number) => Partial<typeof progress>,
  ): [string, number] | undefined {
    const timeouts = new ConnectionTimeouts(defaultLimits, 0)
    timeouts.enter('body', 0)
    for (let second = 0; second <= minutes * 60; second++) {
      const exceeded = timeouts.exceeded(second * 1000, { ...progress, ...at(second) })
      if (exceeded !== undefined) return [exceeded, Math.ceil((second * 1000) / minuteMs)]
    }
    return undefined
  }

  test('an upload may take hours while bytes arrive, and ends without them', () => {
    assert.equal(
      run(300, second => ({ receivedBytes: second })),
      undefined,
    )
    assert.deepEqual(
      run(300, second => ({ receivedBytes: Math.min(second, 600) })),
      ['body', 11],
    )
  })

  test('an upload that the handler does not read does not count as stalled', () => {
    assert.equal(
      run(300, () => ({ awaitsBody: false })),
      undefined,
    )
  })

  test('a response may take hours at the minimum rate, but not below it', () => {
    const reading = { awaitsBody: false, awaitsReader: true }
    assert.equal(
      run(300, second => ({ ...reading, sentBytes: second * 500 })),
      undefined,
    )
    assert.deepEqual(
      run(300, second => ({ ...reading, sentBytes: second * 100 })),
      ['rate', 1],
    )
  })
})
