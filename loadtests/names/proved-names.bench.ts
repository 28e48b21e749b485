// The first answer of `inxt resolver` to names of the network, and how soon it is ready after its start.
//
//     npm run bench -- proved-names
//
// Twelve edges in network namespaces have the round trips of cities, and the chain is in one of these cities. In some
// others a resolver starts with an empty cache and asks for each name once. Every answer is proved by the chain.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { realClock } from '../../base/io/clock.ts'
import { profileOf } from '../../client/network/network-profile.ts'
import { readAddresses } from '../../registry-contract/io/deployment/read-contract-addresses.ts'
import { publishSites } from '../../test/bed/distant-sites.ts'
import { testbedRtts } from '../../test/bed/matrix.ts'
import { openTestbedNetwork } from '../../test/bed/network.ts'
import { openTestbed } from '../../test/bed/testbed.ts'
import { edgeView } from '../../test/e2e/edge-view.ts'
import { temporaryFolder } from '../../test/harness/place.ts'
import { ran, until } from '../../test/harness/processes.ts'
import { enterPrivateNetwork } from '../../test/private-network.ts'

enterPrivateNetwork()

const size = 12
const chainCity = 1
const readerCities = [2, 5, 8, 11]
const chainPort = 8545
const deadlineMs = 240_000
const inxt = join(import.meta.dirname, '../../cli/inxt.mjs')
const { rtts } = testbedRtts(size)

await using stack = new AsyncDisposableStack()
const machines = await openTestbed(rtts)
stack.defer(() => machines.close())
const network = await openTestbedNetwork(machines, size, stack)
const { edges } = network
const sites = await publishSites(
  network,
  Object.fromEntries(edges.map(({ number }) => [`site-${number}`, 1000])),
)
await until('every edge sees every other', deadlineMs, async () => {
  const views = await Promise.all(edges.map(edgeView))
  return views.every(({ serving }) => serving.length === size) || undefined
})

/** Starts a program in a city. Resolves to the first line of its output that matches. */
async function started(city: number, words: readonly string[], pattern: RegExp, env = {}): Promise<string> {
  const [program, ...rest] = [...machines.inside(city), process.execPath, ...words]
  const child = spawn(program!, rest, {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, ...env },
  })
  const ended = once(child, 'exit')
  stack.defer(async () => {
    child.kill()
    await ended
  })
  for await (const line of createInterface(child.stdout)) if (pattern.test(line)) return line
  throw new Error(`${words[0]} ended`)
}

const folder = await temporaryFolder('names', stack)
const { hostname, port } = new URL(network.rpc)
const chainAddress = machines.address(chainCity)
const relay = join(import.meta.dirname, '../../test/bed/chain-relay.ts')
await started(chainCity, [relay, chainAddress, `${chainPort}`, hostname, port], /ready/)
const addresses = (await readAddresses(network.addressesFile))!
const profile = profileOf({ ...network, addresses, rpc: `http://${chainAddress}:${chainPort}` })
const profileFile = join(folder, 'network.json')
await writeFile(profileFile, JSON.stringify(profile))

const rows: object[] = []
for (const city of readerCities) {
  const cache = join(folder, `city-${city}`)
  const words = [inxt, 'resolver', '--network', profileFile, '--page', 'off', '--listen', '127.0.0.1:5300']
  const startedAt = realClock.now()
  await started(city, words, /^ready/, { XDG_CACHE_HOME: cache })
  const readyMs = realClock.now() - startedAt
  const times: number[] = []
  for (const { name } of sites) {
    const dig = ['dig', '-u', '@127.0.0.1', '-p', '5300', `${name}.${network.suffix}`]
    const [program, ...rest] = [...machines.inside(city), ...dig]
    const { stdout } = await ran(program!, rest)
    const found = /status: NOERROR[\s\S]*ANSWER: [1-9][\s\S]*Query time: (\d+) usec/.exec(stdout)
    if (found === null) throw new Error(stdout)
    times.push(Number(found[1]) / 1000)
  }
  const [first, ...others] = times
  const sorted = others.toSorted((a, b) => a - b)
  const nearestMs = Math.min(...rtts[city - 1]!.filter((_, i) => i !== city - 1))
  const figures = {
    readyMs,
    toTheChainMs: rtts[city - 1]![chainCity - 1]!,
    nearestEdgeMs: nearestMs,
    firstNameMs: first!,
    medianMs: sorted[sorted.length >> 1]!,
    longestMs: sorted.at(-1)!,
  }
  rows.push({
    city,
    ...Object.fromEntries(Object.entries(figures).map(([what, ms]) => [what, Math.round(ms)])),
  })
}
if (process.argv.includes('--json')) console.log(JSON.stringify(rows))
else console.table(rows)
