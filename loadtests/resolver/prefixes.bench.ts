// Memory and time of a table with 600,000 prefixes of IPv4. Each look-up is for another random address, the worst
// case for the caches of the processor. The best of 100 short rounds counts, because other programs interrupt longer
// ones.
//
//   npm run bench -- prefixes
//
// Times depend on the machine, so no build fails on them.

import { realClock } from '../../base/io/clock.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { networkOf } from '../../resolver/selection/client-subnet.ts'
import { PrefixMap } from '../../resolver/selection/prefix-map.ts'

const prefixes = 600_000
const rounds = 100
const lookups = 2000
const random = seededRandom(1)
const randomAddress = (): Uint8Array =>
  Uint8Array.from([
    1 + integerBelow(random, 222),
    ...Array.from({ length: 3 }, () => integerBelow(random, 256)),
  ])

function bytesInUse(): number {
  globalThis.gc?.()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}

const before = bytesInUse()
const map = new PrefixMap<number>()
for (let count = 0; count < prefixes;) {
  const prefix = networkOf(randomAddress(), 24 - integerBelow(random, 3))
  if (map.find(prefix.octets).scopeBits >= prefix.bits) continue
  map.set(prefix, count++)
}
const bytes = bytesInUse() - before

let bestNs = Number.POSITIVE_INFINITY
let found = 0
for (let round = 0; round < rounds; round++) {
  const asked = Array.from({ length: lookups }, randomAddress)
  const startedAt = realClock.now()
  for (const address of asked) if (map.find(address).value !== undefined) found++
  bestNs = Math.min(bestNs, ((realClock.now() - startedAt) * 1e6) / lookups)
}
console.log(`${prefixes} prefixes  ${(bytes / 2 ** 20).toFixed(0)} MiB`)
console.log(
  `one look-up      ${bestNs.toFixed(0)} ns, ${Math.round((100 * found) / rounds / lookups)} % found`,
)
