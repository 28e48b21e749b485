// Measures a GET at an edge that does not store the site, beside an empty request over the same channel.
//
//   npm run bench -- remote-values
//
// Both edges run in this process. The difference is what the key-value store adds to a round trip.

import { silentLog } from '../../base/io/log.ts'
import { PeerRequests } from '../../overlay/io/peer-requests.ts'
import { type TestEdge, TestEdges } from '../../overlay/io/testing-channel.ts'
import { openSqliteStore } from '../../services/key-value/io/sqlite-store.ts'
import { createValueExchange } from '../../services/key-value/io/value-exchange.ts'
import { ReplicatedValues } from '../../services/key-value/replicated-values.ts'

const count = 2000
const limits = { path: ':memory:', bytesMax: 2 ** 26, siteBytesMax: 2 ** 26, now: Date.now, onBroken() {} }

await using edges = new TestEdges()
const near = await edges.add()
const far = await edges.add()

async function open({ peer, channel }: TestEdge) {
  const host = { log: silentLog, peers: { channel } }
  const { ask } = createValueExchange(
    host,
    () => true,
    question => values.answer(question),
  )
  const store = await openSqliteStore(limits)
  const values: ReplicatedValues = new ReplicatedValues({
    edgesOf: () => [far.peer],
    now: Date.now,
    store,
    self: peer,
    ask,
  })
  const echo = { name: 'echo', bytesMax: 1024, timeoutMs: 5000, answer: (bytes: Uint8Array) => bytes }
  return { values, bare: new PeerRequests(channel, { ...echo, onBug: console.error }) }
}

const asking = await open(near)
const storing = await open(far)
for (let i = 0; i < count; i++)
  await storing.values.put('site', `${i}`, new Uint8Array(100), { metadata: undefined, expiresAt: undefined })

async function medianMs(work: (i: number) => Promise<unknown>): Promise<number> {
  const times: number[] = []
  for (let i = 0; i < count; i++) {
    const startedAt = performance.now()
    await work(i)
    times.push(performance.now() - startedAt)
  }
  return times.sort((a, b) => a - b)[count / 2]!
}

for (let run = 0; run < 3; run++) {
  const bare = await medianMs(() => asking.bare.ask(far.peer, new Uint8Array(150)))
  const remote = await medianMs(i => asking.values.get('site', `${i}`))
  const figures = `remote hit ${remote.toFixed(2)} ms, bare request ${bare.toFixed(2)} ms`
  console.log(`${figures}, difference ${(remote - bare).toFixed(2)} ms`)
}
