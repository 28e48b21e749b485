// Visitors query DNS as a resolver does, then an edge as a browser does, and know every byte that they must receive.
//
// A silent name server and an address that refuses connections are replaced by the next one. After that, a wrong status
// or byte, a cut body and a silence are failures, unless the answering edge was killed or frozen meanwhile, which no
// network can hide from a connected client. A kept connection that ends before the response is opened once more, as
// browsers do.
//
// A response must begin within `headMsMax`, not counting the time until a frozen edge continues.
//
// An answer with one address is a failure too, if verdicts have removed the others.

import { delay } from '../../base/io/clock.ts'
import { integerBelow, type Random } from '../../base/random.ts'
import { type Connections, isPlain, manners } from '../harness/connections.ts'
import { resolveAt } from '../harness/visitor.ts'
import { describeFailure, describeSingleAddress } from './diagnostics.ts'
import { type Published, suffix, type TestedNetwork } from './network.ts'
import { type Outcome, type Seen, send, type Target, type Wanted } from './request.ts'

/** The figures of a run. */
export interface Figures {
  requests: number
  readonly failures: string[]
  bytes: number
  /** Number of addresses that refused the connection. */
  vain: number
  /** Requests retried at another address because their edge was killed or frozen. */
  moved: number
  /** Keep-alive connections that closed before the response. */
  reopened: number
  /** Longest time from a request to the head of its response, at an edge that was running all that time. */
  slowestHeadMs: number
}

export interface VisitorOptions {
  readonly network: TestedNetwork
  readonly sites: readonly Published[]
  readonly random: Random
  readonly figures: Figures
  /** Returns the interruption of the edge since then that excuses a failure. */
  readonly wasDown: (address: string, sinceAt: number) => string | undefined
  /** Lists the active faults, for the report. */
  readonly around: () => string
  readonly signal: AbortSignal
  readonly connections: Connections
}

/** The TTL of edge addresses in the devnet. */
const ttlMs = 5000
const headMsMax = 15_000
const queryMs = 2000
const serverFailure = 2
/** Maximum pause between two requests of one visitor. */
const restMs = 300
/** Above this size, most visitors request a range. */
const largeBytes = 8_000_000
const rangeBytesMax = 2_000_000

export function noFigures(): Figures {
  return { requests: 0, failures: [], bytes: 0, vain: 0, moved: 0, reopened: 0, slowestHeadMs: 0 }
}

/** Reads until the signal; a request that is running then does not count. */
export async function readOn(options: VisitorOptions): Promise<void> {
  const { signal, random, figures } = options
  const resolve = createResolver(options)
  const received = new Map<string, Seen>()
  while (!signal.aborted) {
    const wanted = draw(options)
    const { host, path, sizeBytes, manner, kind } = wanted
    const startedAt = performance.now()
    const failure = await visit(options, resolve, received, wanted)
    if (signal.aborted) return
    figures.requests++
    if (failure !== undefined) {
      const [atS, ms] = [startedAt / 1000, performance.now() - startedAt].map(Math.round)
      const what = `${kind} of ${host}/${path} by ${manner}, ${sizeBytes} B, at ${atS} s, after ${ms} ms`
      const words = `${what}: ${failure.what} [faults now: ${options.around()}]`
      const site = options.sites.find(({ name }) => host === `${name}.${suffix}`)!
      const edge = options.network.edges.find(({ address }) => address === failure.address)
      const diagnosis = edge && (await describeFailure(edge, site, options.network.edges))
      figures.failures.push(diagnosis === undefined ? words : `${words}\n    ${diagnosis}`)
    }
    await delay(restMs * random.next(), signal)
  }
}

function draw({ sites, random }: VisitorOptions): Wanted {
  const site = sites[integerBelow(random, sites.length)]!
  const number = integerBelow(random, site.files.length)
  const { path, bytes } = site.files[number]!
  const sizeBytes = bytes.length
  const kind = drawKind(sizeBytes, random)
  const isPart = kind === 'range' || kind === 'resume'
  const first = isPart ? integerBelow(random, sizeBytes) : 0
  const last = isPart ? Math.min(sizeBytes - 1, first + integerBelow(random, rangeBytesMax)) : sizeBytes - 1
  const manner = manners[integerBelow(random, manners.length)]!
  const versionsSince = (requestedAt: number): Buffer[] =>
    site.versionsSince(requestedAt).map(files => files[number]!.bytes)
  return { host: `${site.name}.${suffix}`, path, sizeBytes, manner, kind, first, last, versionsSince }
}

function drawKind(length: number, random: Random): Wanted['kind'] {
  const chance = random.next()
  if (length > largeBytes) return chance < 0.1 ? 'whole' : chance < 0.9 ? 'range' : 'resume'
  if (chance < 0.6) return 'whole'
  if (chance < 0.7) return 'range'
  if (chance < 0.8) return 'resume'
  return chance < 0.95 ? 'revalidate' : 'missing'
}

interface Failure {
  readonly what: string
  /** The edge at this address answered. */
  readonly address?: string
}

/** Returns the problem, or undefined for a right response. */
async function visit(
  options: VisitorOptions,
  resolve: Resolve,
  seenVersions: Map<string, Seen>,
  wanted: Wanted,
): Promise<Failure | undefined> {
  const { connections, network, wasDown, figures } = options
  const targets = await resolve(wanted.host)
  if (typeof targets === 'string') return { what: targets }
  const { httpPort, httpsPort } = network.edges[0]!
  const port = isPlain(wanted.manner) ? httpPort : httpsPort
  const vain: string[] = []
  for (const address of targets) {
    const sentAt = performance.now()
    const outcome = await retry(wanted, { connections, address, port }, seenVersions, figures)
    const headAt = outcome.headAt || performance.now()
    const headMs = Math.round(headAt - sentAt)
    const excuse = wasDown(address, sentAt)
    if (excuse === undefined) figures.slowestHeadMs = Math.max(figures.slowestHeadMs, headMs)
    if (headMs > headMsMax && wasDown(address, headAt - headMsMax) === undefined)
      return { what: `${address}: no response began for ${headMs} ms. ${outcome.what}`, address }
    if (outcome.kind === 'good') return undefined
    const description = `${address}: ${outcome.what}${excuse === undefined ? '' : ` (${excuse})`}`
    if (!isExcused(outcome, excuse)) return { what: description, address }
    if (outcome.kind === 'vain') figures.vain++
    else figures.moved++
    vain.push(description)
  }
  return { what: `none of the targets that DNS named: ${vain.join('; ')}` }
}

/** Kept connections of one visitor to one edge, which may all have ended together. */
const staleMax = 4

async function retry(
  wanted: Wanted,
  target: Target,
  previous: Map<string, Seen>,
  figures: Figures,
): Promise<Outcome> {
  for (let stale = 0; ; stale++) {
    const outcome = await send(wanted, target, previous)
    figures.bytes += outcome.bytes
    if (outcome.kind !== 'stale' || stale === staleMax) return outcome
    figures.reopened++
  }
}

function isExcused({ kind }: Outcome, excuse: string | undefined): boolean {
  return kind === 'vain' || (kind === 'cut' && excuse !== undefined)
}

/** The addresses of a host in the order of the DNS answer, or the reason why there are none. */
type Resolve = (host: string) => Promise<readonly string[] | string>

function createResolver({ network, random, figures, wasDown }: VisitorOptions): Resolve {
  const { edges } = network
  const known = new Map<string, { targets: readonly string[]; untilAt: number }>()
  let turn = integerBelow(random, edges.length)
  const lookUp: Resolve = async name => {
    for (let tries = 0; tries < 2 * edges.length; tries++) {
      const asked = edges[turn]!
      const { address: server, dnsPort: port } = asked
      const askedAt = performance.now()
      const { addresses, rcode } = await resolveAt(server, name, port, queryMs)
      if (addresses.length === 1) figures.failures.push(...(await describeSingleAddress(asked, name)))
      // An edge that wakes from a freeze cannot know the newest names, and sends resolvers to another server.
      const isBehind = rcode === serverFailure && wasDown(server, askedAt) === 'frozen'
      if (rcode === undefined || isBehind) turn = (turn + 1) % edges.length
      else return addresses.length > 0 ? addresses : `${server} names no target, rcode ${rcode}`
    }
    return 'no name server answers'
  }
  return async host => {
    const kept = known.get(host)
    if (kept !== undefined && kept.untilAt > performance.now()) return kept.targets
    const targets = await lookUp(host)
    if (typeof targets !== 'string') known.set(host, { targets, untilAt: performance.now() + ttlMs })
    return targets
  }
}
