import assert from 'node:assert/strict'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { silentLog } from '../../../base/io/log.ts'
import { createTestCertificate } from '../../../base/io/testing-certificate.ts'
import { createMeter } from '../../../base/meter.ts'
import { emptyResponse } from '../../semantics/message.ts'
import { serveHttp } from '../server.ts'
import { address, get } from '../testing-server.ts'

test('clients that send two requests and end their side at once get both responses', async t => {
  const certificate = createTestCertificate('welcome.inxt')
  const server = await serveHttp({
    address,
    port: 0,
    log: silentLog,
    meter: createMeter(),
    secure: { certificates: { find: async () => certificate } },
    ingress: ({ target }) => emptyResponse(204, [['Location', target]]),
  })
  t.after(() => server.close(0))
  const clients = Array.from({ length: 40 }, () =>
    connect(server.port, address, { rejectUnauthorized: false }),
  )
  await Promise.all(clients.map(client => once(client, 'secureConnect')))
  const answers = await Promise.all(
    clients.map((client, i) => text(client.end(get(`/${i}a`) + get(`/${i}b`)))),
  )
  assert.deepEqual(
    answers.map(answer => answer.match(/(?<=Location: )\S+/g)),
    clients.map((_, i) => [`/${i}a`, `/${i}b`]),
  )
})
