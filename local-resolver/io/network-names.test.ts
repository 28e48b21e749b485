import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { createResponder } from '../../resolver/authoritative/responder.ts'
import { explainAnswer } from '../../services/selection/explain-answer.ts'
import { startPage } from '../registry-answers.ts'
import { siteEdgesAmong } from './network-names.ts'

const edges = [1, 2].map(n => ({ peer: `e${n}`, address: `192.0.2.${n}`, httpPort: 80, httpsPort: 443 }))
const fit = edges.slice(0, 1)

/** Answers like an edge of a network without sites. */
function explain(suffix: string, name: string) {
  const options = {
    suffix,
    respond: createResponder({
      suffixes: [suffix],
      names: { site: () => undefined, serial: () => 1, hasStartPage: suffix.includes('.') },
      edges: { near: () => [{ ipv4: '192.0.2.1' }], servers: () => [] },
      meter: createMeter(),
      addressesMax: 2,
    }),
    clients: {
      explain: (_: unknown, ask: () => unknown) => ({
        answer: ask(),
        area: '',
        choice: { preferred: [] },
        distanceTo: () => ({ isMeasured: false }),
      }),
      loads: { loadOf() {} },
    },
    registered: () => edges,
    members: () => fit,
    serving: () => fit,
    namedFor: (label: string) => (label === startPage ? fit : []),
    withdrawals: { of() {} },
    reputationOf: () => ({ score: 1, excluded: false, evidence: [] }),
  }
  return explainAnswer(options as never, name, '198.51.100.7')
}

for (const suffix of ['inxt', 'cdn.example.org'])
  test(`edges tell the resolver which of them are fit for any host under ${suffix}`, async () => {
    await using server = createServer(({ url }, response) => {
      response.end(JSON.stringify(explain(suffix, new URL(url!, 'http://edge').searchParams.get('name')!)))
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const near = () => [
      { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port, httpsPort: 443 },
    ]
    const siteEdges = siteEdgesAmong(suffix, () => edges, near)
    await siteEdges.load(startPage)
    assert.deepEqual(siteEdges.of(startPage), fit)
  })
