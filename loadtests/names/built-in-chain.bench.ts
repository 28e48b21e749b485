// The built-in chain of a private network: the cost of a change and the memory while its history grows, and how fast
// an edge starts and joins. Everything runs in this process, without a network.
//
//     npm run bench -- built-in-chain

import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { TestNetwork } from '../../registry-contract/built-in/io/testing-network.ts'
import { labelOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import { childNode } from '../../registry-contract/names/label.ts'

const rounds = 10
const namesPerRound = 100

async function cpuMs(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage()
  await work()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1000
}

await using network = await TestNetwork.found()
const first = network.edges[0]!
const { addresses } = network
const names = new NameTransactions({ wallet: await first.wallet(), addresses })

/** Returns the mean CPU time of `work` for the names of a round. */
async function eachMs(round: number, work: (label: string) => Promise<unknown>): Promise<string> {
  const totalMs = await cpuMs(async () => {
    for (let i = 0; i < namesPerRound; i++) await work(`site-${round}-${i}`)
  })
  return `${(totalMs / namesPerRound).toFixed(1)} ms`
}

let versions = 0
const publish = (label: string) =>
  names.setContenthash(label, `0xe30101701220${(++versions).toString(16).padStart(64, '0')}`)

console.log('CPU time of wallet and sequencer together, with two publications for each name')
for (let round = 1; round <= rounds; round++) {
  const register = await eachMs(round, label => names.register(label))
  await eachMs(round, publish)
  const publication = await eachMs(round, publish)
  const search = await eachMs(round, label =>
    labelOn(first.rpc, addresses, childNode(addresses.suffixNode, label)),
  )
  const { rss, heapUsed } = process.memoryUsage()
  console.log(
    `${round * namesPerRound} names: a name ${register}, a publication ${publication}, its events ${search}, ` +
      `${Math.round(rss / 2 ** 20)} MiB resident, ${Math.round(heapUsed / 2 ** 20)} MiB of heap`,
  )
}
await first.stop()
const sizes = await Promise.all(['blocks', 'state.sqlite'].map(name => stat(join(first.folder, name))))
console.log(`on the disk of each edge: ${((sizes[0]!.size + sizes[1]!.size) / 1e6).toFixed(1)} MB`)
console.log(`a start: ${(await cpuMs(() => first.start())).toFixed(0)} ms of CPU time`)
console.log(`a new edge: ${((await cpuMs(() => network.addEdge(first))) / 1000).toFixed(1)} s of CPU time`)
