import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { createServer as createHttp2Server } from 'node:http2'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { createOrigin } from '../io/origin/origin-client.ts'
import { listen } from '../io/testing-proxy.ts'

const logins = [['NTLM dA=='], ['negotiate dA=='], ['Kerberos dA=='], ['Basic dA==', 'NTLM dA==']]

for (const http2 of [false, true])
  test(`no request follows a Windows login on its HTTP/${http2 ? 2 : 1.1} connection`, async t => {
    const server = http2
      ? createHttp2Server(({ socket }, response) => response.end(`${socket.remotePort}`))
      : createServer(({ socket }, response) => response.end(`${socket.remotePort}`))
    const url = `http://127.0.0.1:${await listen(t, server)}`
    const origin = createOrigin({ url, http2, connectMs: 20_000, headMs: 20_000, idleMs: 20_000 })
    t.after(() => origin.close())
    const portFor = async (...credentials: string[]): Promise<string> => {
      const fields = credentials.map(value => ['Authorization', value] as const)
      const request = { method: 'GET', path: '/', body: undefined, upgrade: undefined, client: '' }
      const outcome = await origin.request({ ...request, fields, signal: t.signal })
      return 'failure' in outcome ? assert.fail(outcome.what) : text(outcome.body)
    }
    assert.equal(await portFor('Bearer dA=='), await portFor())
    for (const login of logins) {
      const [own, concurrent] = await Promise.all([portFor(...login), portFor()])
      const later = await Promise.all([portFor(), portFor()])
      assert.ok(![concurrent, ...later].includes(own), `${login}`)
    }
  })
