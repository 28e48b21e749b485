// The built-in chain of a private network: the CPU time and the disk space of a change, and how fast a new edge
// executes the chain. Everything runs in this process, without a network.
//
//     npm run bench -- built-in-chain

import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { TestNetwork } from '../../registry-contract/built-in/io/testing-network.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'

const changes = 200

async function cpuMs(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage()
  await work()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1000
}

await using network = await TestNetwork.found()
const first = network.edges[0]!
const names = new NameTransactions({ wallet: await first.wallet(), addresses: network.addresses })
await names.register('site')
async function diskBytes(): Promise<number> {
  await first.stop()
  const sizes = await Promise.all(['blocks', 'state.sqlite'].map(name => stat(join(first.folder, name))))
  await first.start()
  return sizes[0]!.size + sizes[1]!.size
}
const emptyBytes = await diskBytes()
const publishMs = await cpuMs(async () => {
  for (let i = 1; i <= changes; i++)
    await names.setContenthash('site', `0xe30101701220${i.toString(16).padStart(64, '0')}`)
})
const bytes = (await diskBytes()) - emptyBytes
const joinMs = await cpuMs(() => network.addEdge(first))
console.log(
  `a publication, wallet and sequencer together: ${(publishMs / changes).toFixed(0)} ms of CPU time`,
)
console.log(`a publication on the disk of each edge: ${(bytes / changes / 1000).toFixed(1)} kB`)
console.log(`a new edge after ${changes} publications: ${(joinMs / 1000).toFixed(1)} s of CPU time`)
