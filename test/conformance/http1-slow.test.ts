// Deliberately slow clients made by slowhttptest (slow headers, bodies and readers) beside a normal client.
//
// The limits are seconds instead of minutes. The server must keep answering others at once and disconnect the slow
// clients.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { after, before, describe, test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { type HttpServer, serveHttp } from '../../edge/io/server.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { createTestIngress } from '../../edge/transcripts/testing-sites.ts'
import { until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'

const connections = 200
const big = new Uint8Array(4 * 1024 * 1024)

describe('slow clients', { skip: toolsMissing('slowhttptest') }, () => {
  const world = createTestIngress()
  const ingress: Handler = async request => {
    if (request.method === 'POST') for await (const _ of request.body);
    return request.target === '/big' || request.method === 'POST'
      ? { status: 200, fields: [['Content-Length', String(big.length)]], body: big, sizeBytes: big.length }
      : world(request)
  }
  const meter = createMeter()
  let server: HttpServer
  before(async () => {
    const limits = { headTimeoutMs: 1500, bodyTimeoutMs: 1500, idleTimeoutMs: 1500, lingerMs: 200 }
    server = await serveHttp({ address: '127.0.0.1', port: 0, ingress, log: silentLog, meter, limits })
  })
  after(() => server.close(0))

  const attacks: [title: string, path: string, ...words: string[]][] = [
    ['slow heads (slowloris)', '/', '-H', '-i', '1'],
    ['slow bodies', '/', '-B', '-i', '1', '-s', '8192'],
    ['slow readers', '/big', '-X', '-w', '10', '-y', '20', '-n', '2', '-z', '32', '-k', '1'],
  ]
  for (const [title, path, ...words] of attacks) {
    test(`${title} are disconnected, and meanwhile others are served`, async t => {
      const url = `http://127.0.0.1:${server.port}${path}`
      const before = meter.read()['http.slow'] ?? 0
      const options = ['-c', `${connections}`, '-r', '100', '-l', '300', '-u', url]
      const attack = spawn('slowhttptest', [...options, ...words], { stdio: 'ignore' })
      t.after(() => attack.kill('SIGKILL'))
      await until('half of the connections are cut', 240_000, async () => {
        const answer = await fetch(`http://127.0.0.1:${server.port}/inxt/status`)
        assert.equal(answer.status, 200)
        await answer.arrayBuffer()
        return (meter.read()['http.slow'] ?? 0) - before >= connections / 2 || undefined
      })
    })
  }
})
