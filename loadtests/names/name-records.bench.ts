// What name records and questions to peers cost an edge: `npm run bench -- name-records [--names 1000]`, as root.
//
// Counts all bytes on the loopback interface of a network namespace with a devnet of five edges.
// Publishing every name once is the work of a day, because records are renewed daily. The count also includes the
// endpoint and all other traffic of that time, so the results are upper bounds.

import { readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { edgeApi } from '../../base/api/edge.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { attesterApi } from '../../services/names/api/attester.ts'
import { askMs } from '../../services/names/lag-watch.ts'
import { onDevnet } from '../../test/harness/launcher.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../../test/private-network.ts'
import { registerNames } from '../register-names.ts'

enterPrivateNetwork()
if (!isNetworkPrivate()) throw new Error('This benchmark needs root, for a network namespace.')
const { values } = parseArgs({ options: { names: { type: 'string', default: '1000' } } })
const count = Number(values.names)
const chainPort = 8594
const questions = 200
const warmUpMs = 60_000
const bytesSent = (): number => Number(/lo:\s*(\d+)/.exec(readFileSync('/proc/net/dev', 'utf8'))![1])
const perMonth = (bytesPerDay: number): string => `${((30 * bytesPerDay) / 1e9).toFixed(2)} GB a month`

/** One partition, so that every edge receives every record. */
const flags = ['--chain-port', `${chainPort}`, '--no-examples', '--set', 'pgrid.replicas=5']

await onDevnet(flags, async ({ folder, edges }) => {
  const statuses = () => Promise.all(edges.map(edge => callEdge(edge, edgeApi.status)))
  const total = async (name: string) =>
    (await statuses()).reduce((sum, { counts }) => sum + (counts[name] ?? 0), 0)
  const bytesOf = async (work: () => Promise<unknown>): Promise<number> => {
    const bytes = bytesSent()
    await work()
    return bytesSent() - bytes
  }
  // Edges first send each other large blocks, to warm and measure their connections.
  await delay(warmUpMs)
  const asking = await bytesOf(async () => {
    for (let i = 0; i < questions; i++)
      await callEdge(edges[0]!, attesterApi.view, { query: { nonce: 'x'.repeat(16) } })
  })
  console.log(`questions to peers: ${perMonth(((asking / questions) * 86_400_000) / askMs)} for each edge`)
  const before = await statuses()
  const root = before.flatMap(({ content }) => content.holds)[0]!
  const publishing = await bytesOf(async () => {
    await registerNames(
      folder,
      chainPort,
      Array.from({ length: count }, (_, i) => ({ label: `site-${i}`, root })),
    )
    const isDone = async () =>
      (await statuses()).every(
        ({ grid }, i) => grid.records.records >= before[i]!.grid.records.records + count,
      )
    while (!(await isDone())) await delay(5000)
  })
  console.log(`records of ${count} names: ${perMonth(publishing / edges.length)} for each edge`)
  const records = await total('names.published')
  const proofs = await total('chain.requests.eth_getProof')
  console.log(`all edges published ${records} records, with ${proofs} requests for proofs`)
})
