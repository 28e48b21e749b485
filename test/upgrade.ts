// `npm run test:long -- upgrade [--from COMMIT]`: edges of an earlier commit and of this checkout serve one network
// together.
//
// A devnet of the earlier program starts. One edge after the other is then stopped and started again by the program of
// this checkout, with the same data folder, while readers look a site up at every edge and read it. The exit code is 1
// if a reader met a failure, if old and new edges do not share their stored values, or if one is not paid
// (upgrade-payments.ts).

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { delay } from '../base/io/clock.ts'
import type { NetworkEdge } from '../client/network-profile.ts'
import { sendCommand } from './e2e/cache-load.ts'
import { edgeView } from './e2e/edge-view.ts'
import { digShort } from './e2e/tools.ts'
import { checkOutEarlier, previousRelease } from './earlier-checkout.ts'
import { EdgeProcess, startDevnet } from './harness/launcher.ts'
import { reservePlace } from './harness/place.ts'
import { projectRoot, ran, until } from './harness/processes.ts'
import { fetchSite } from './harness/reader.ts'
import { enterPrivateNetwork } from './private-network.ts'
import { PaymentUpgrade } from './upgrade-payments.ts'
import { Publisher } from './upgrade-work.ts'

enterPrivateNetwork()
const { values } = parseArgs({ options: { from: { type: 'string', default: previousRelease } } })
const site = 'welcome.inxt'

await using stack = new AsyncDisposableStack()
const place = stack.use(await reservePlace())
const earlier = join(place.folder, 'earlier')
checkOutEarlier(values.from, earlier)

const devnet = stack.use(await startDevnet({ ...place, program: join(earlier, 'cli', 'inxt.mjs') }))
const network = await devnet.network()
const { edges } = network
console.log(`${edges.length} edges of ${values.from} serve`)

const counts = { requests: 0, failures: [] as string[] }
const programs = [earlier, projectRoot].map(root => join(root, 'cli', 'inxt.mjs')) as [string, string]
/** The first release has no key-value store. */
const hasValues = ['cache', 'key-value'].some(folder => existsSync(join(earlier, 'services', folder)))
/** Edges before 0.3.0 lack the channel, and share no values with those of this checkout. */
const hasChannel = existsSync(join(earlier, 'overlay', 'io', 'peer-channel.ts'))
const earlierUrls = hasValues ? await redisUrls(programs[0]) : []
if (hasValues) await sendCommand(earlierUrls[0]!, 'SET', 'earlier', 'kept')
const over = new AbortController()
const readers = edges.map(edge => readOn(edge, over.signal))
const hasVouchers = existsSync(join(earlier, 'daemon', 'payments', 'approve-voucher.ts'))
const payments = hasVouchers ? new PaymentUpgrade(join(place.folder, '.inxt'), network, programs) : undefined
const processes = new Map(edges.map(edge => [edge, stack.use(EdgeProcess.adopt(devnet.folder, edge))]))
stack.defer(() => over.abort())
const env = { HOME: join(place.folder, 'home'), INXT_NETWORK: join(place.folder, '.inxt') }
const hasDatabases = existsSync(join(earlier, 'cli', 'commands', 'db.ts'))
const publisher = hasDatabases
  ? new Publisher({ folder: place.folder, suffix: 'inxt', edges, env })
  : undefined
await publisher?.changeSite(earlier, 'before')
await payments?.begin()
for (const edge of edges) {
  await startAgain(edge)
  if (hasValues && (hasChannel || edge === edges.at(-1))) await checkValues(edge.number)
  const { counts: own } = await edgeView(edge)
  console.log(`edge ${edge.number} is of this checkout now and serves (${Object.keys(own).length} counters)`)
  if (edge.number === 1) await payments?.claimSideBySide()
  if (edge.number === 1) await publisher?.changeSite(projectRoot, 'one-edge-upgraded')
}
await publisher?.changeSite(earlier, 'all-upgraded-earlier-client')
await payments?.replaceContract(async () => {
  for (const edge of edges) await startAgain(edge)
})
over.abort()
await Promise.all(readers)
console.log(`${counts.requests} requests, ${counts.failures.length} failures`)
for (const failure of counts.failures.slice(0, 20)) console.log(failure)
process.exitCode = counts.failures.length > 0 ? 1 : 0

/** Starts the program of this checkout with the folder of the edge. */
async function startAgain(edge: NetworkEdge): Promise<void> {
  // The commands collect, so that their amounts can be checked.
  await processes.get(edge)!.start(['payments.inxtPerEth=0'])
  await until('every edge names it again', 60_000, async () => {
    const named = await Promise.all(edges.map(({ address, dnsPort }) => digShort(address, dnsPort, site)))
    return named.every(addresses => addresses.includes(edge.address)) || undefined
  })
}

/** Reads like a browser: asks an edge for the addresses, or another if it is down, and tries them in order. */
async function readOn(first: NetworkEdge, signal: AbortSignal): Promise<void> {
  const order = [first, ...edges.filter(edge => edge !== first)]
  while (!signal.aborted) {
    await delay(200)
    counts.requests++
    const problems: string[] = []
    const isRead = await readOnce(order, problems)
    if (!isRead) counts.failures.push(`at edge ${first.number}: ${problems.join('; ')}`)
  }
}

async function readOnce(order: readonly NetworkEdge[], problems: string[]): Promise<boolean> {
  for (const { address, dnsPort } of order) {
    const found = await digShort(address, dnsPort, site).catch(() => [])
    // Each reader prefers its own edge, so that all edges earn.
    for (const target of found.toSorted((a, b) => Number(b === address) - Number(a === address))) {
      try {
        const { status, body } = await fetchSite({ address: target, httpPort: order[0]!.httpPort }, site, '/')
        if (status === 200 && body.length > 0) return true
        problems.push(`${target} answered ${status}`)
      } catch (error) {
        problems.push(`${target}: ${(error as Error).message}`)
      }
    }
  }
  return false
}

async function command(program: string, ...words: string[]): Promise<string> {
  const data = ['--data', join(place.folder, '.inxt'), '--json']
  const { code, stdout, stderr } = await ran(process.execPath, [program, ...words, ...data])
  if (code !== 0) throw new Error(`${program} ${words.join(' ')} failed: ${stdout}${stderr}`)
  return stdout
}

async function redisUrls(program: string): Promise<string[]> {
  return JSON.parse(await command(program, 'redis', 'welcome')).urls
}

/** A counter must rise by one at each edge, with old and new passwords. Both programs must read statistics. */
async function checkValues(step: number): Promise<void> {
  const urls = [...earlierUrls, ...(await redisUrls(programs[1]))]
  let attempt = 0
  // Edges avoid a restarted edge for some seconds.
  await until('all edges count together', 60_000, async () => {
    const key = `step ${step}.${attempt++}`
    const results: unknown[] = []
    for (const url of urls) results.push(await sendCommand(url, 'INCR', key).catch(String))
    return results.every((result, i) => result === i + 1) || undefined
  })
  // The store gets its leader some seconds after the last edge is upgraded.
  if (step === edges.length)
    await until('the store has an engine', 60_000, () => sendCommand(urls.at(-1)!, 'EVAL', 'return 1', '0'))
  for (const url of urls)
    if (`${await sendCommand(url, 'GET', 'earlier')}` !== 'kept') throw new Error('an earlier value is lost')
  for (const program of programs) await command(program, 'stats', 'welcome')
  console.log(`${urls.length} Redis addresses count together`)
}
