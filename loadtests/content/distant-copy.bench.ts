// The rate at which an edge copies a large private file from another one, at a round trip of 100 ms.
//
//     npm run bench -- distant-copy
//
// It needs root for the test bed, whose relay delays every packet. The time includes handshakes and slow start.

import { randomBytes } from 'node:crypto'
import { openTestbed } from '../../test/bed/testbed.ts'
import { enterPrivateNetwork } from '../../test/private-network.ts'
import { PrivateNetwork, until } from '../steady/private-network.ts'

enterPrivateNetwork()

const rttMs = 100
const megabytes = 200

await using stack = new AsyncDisposableStack()
const machines = await openTestbed([
  [0, rttMs],
  [rttMs, 0],
])
stack.defer(() => machines.close())
const network = stack.use(new PrivateNetwork(undefined, machines))
await network.start(2)
const folder = network.writeSite('large', [['large.bin', randomBytes(megabytes * 1e6)]])

async function timeOfCopies(count: number): Promise<number> {
  await until(`${count} edges store the file`, async () => {
    const all = await Promise.all([1, 2].map(edge => network.status(edge)))
    return all.filter(({ content }) => content.bytes >= megabytes * 1e6).length >= count
  })
  return performance.now()
}

// The blocks of a preview stay private. With one copy, the command does not upload to the second edge itself.
const [firstAt, secondAt] = await Promise.all([
  timeOfCopies(1),
  timeOfCopies(2),
  network.command('publish', folder, 'large', '--preview', '--copies', '1'),
])
const seconds = (secondAt - firstAt) / 1000
console.log(
  `${megabytes} MB at a round trip of ${rttMs} ms: ${seconds.toFixed(1)} s, ${(megabytes / seconds).toFixed(1)} MB/s`,
)
