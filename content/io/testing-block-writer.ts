// A process that stores blocks in a folder until it is killed, and prints each stored CID: for the test of crashes.

import { createMeter } from '../../base/meter.ts'
import { blockOf } from '../dag/block.ts'
import { formatCid, rawCodec } from '../dag/cid.ts'
import { noise } from '../dag/testing-dags.ts'
import { openDiskStore } from './disk-store.ts'

const store = await openDiskStore({
  folder: process.argv[2]!,
  bytesMax: 1e9,
  meter: createMeter(),
})
for (let seed = 0; ; seed++) {
  const block = blockOf(rawCodec, noise(seed, 20_000))
  await store.put(block)
  process.stdout.write(`${formatCid(block.cid)}\n`)
}
