// An edge with an empty store and providers with different behaviours on a virtual network.
//
// A provider has a round trip, a bandwidth that its answers share, and a behaviour. A new connection costs a
// round trip. Blocks are real, and so is all code between the request and the bytes: hedged requests, provider
// statistics, prefetching, verification, store.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { createMeter, type Meter } from '../../base/meter.ts'
import { exportBlocks } from '../../content/dag/block-batch-car.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { exportCar } from '../../content/dag/export-car.ts'
import { readFile } from '../../content/dag/read-file.ts'
import { type GetOnPath, resolvePath } from '../../content/dag/resolve-path.ts'
import type { Fixture } from '../../content/dag/testing-dags.ts'
import type { MismatchReport } from '../../content/fetch/block-fetcher.ts'
import type { BlockRequest, CarRequest, Gateway } from '../../content/fetch/gateway-interface.ts'
import type { Provider } from '../../content/fetch/provider-lookup.ts'
import { type Blocks, createBlocks } from '../../content/store/get-block.ts'
import { createMemoryStore } from '../../content/store/memory-store.ts'
import type { VirtualClock } from './virtual.ts'

export const behaviours = [
  'honest',
  'silent',
  'refusing',
  'missing',
  'mismatched',
  'dying',
  'trickling',
] as const
export type Behaviour = (typeof behaviours)[number]

export type SimulatedProvider = {
  readonly id: string
  readonly rttMs: number
  /** 1,250 is 10 Mbit/s. */
  readonly bytesPerMs: number
  readonly isWarm: boolean
  /** May change during a run. */
  behaviour: Behaviour
}

export type ContentWorldOptions = {
  readonly clock: VirtualClock
  readonly site: Fixture
  readonly providers: readonly SimulatedProvider[]
  /** Time to find the providers. */
  readonly lookUpMs: number
  readonly supportsCar: boolean
  /** IDs of the responsible edges. With them, the site counts as one with a single source. */
  readonly responsible?: readonly string[]
  readonly mayPreload?: (root: CID, cid: CID) => boolean
}

export type ContentWorld = {
  readonly blocks: Blocks
  readonly meter: Meter
  readonly mismatches: readonly MismatchReport[]
  requests(): number
  /** Reads the file at a path of the site from its first byte. */
  read(path: string): AsyncGenerator<Uint8Array>
}

/** The default of an edge: `content.fetchTimeoutMs`. */
const idleMs = 10_000
const pieceBytes = 16 * 1024
/** Low enough that every block exceeds its timeout. */
const trickleBytesPerMs = 1

export function createContentWorld(options: ContentWorldOptions): ContentWorld {
  const { clock, site, providers } = options
  const meter = createMeter()
  const mismatches: MismatchReport[] = []
  const found: Provider[] = providers.map(({ id, rttMs }) => ({ id, host: '192.0.2.1', port: 80, rttMs }))
  const blocks = createBlocks({
    providers: {
      async find() {
        await clock.wait(options.lookUpMs)
        return found
      },
      responsible: () => found.filter(({ id }) => options.responsible?.includes(id)),
    },
    ...(options.mayPreload && { mayPreload: options.mayPreload }),
    clock,
    meter,
    gateway: gatewayOf(options, count => meter.count('asks', count)),
    store: createMemoryStore({ bytesMax: 1e9 }),
    memoryBytesMax: 64 * 1024 * 1024,
    requestsMax: 3,
    hedgeMs: 400,
    timeoutMs: idleMs,
    roundsMax: 7,
    pauseMs: 200,
    requestsPerProviderMax: 8,
    cacheTtlMs: 2000,
    coldBelow: options.responsible ? Number.POSITIVE_INFINITY : 1,
    banMs: 600_000,
    onMismatch: mismatch => mismatches.push(mismatch),
  })
  return {
    blocks,
    meter,
    mismatches,
    requests: () => meter.read()['asks'] ?? 0,
    async *read(path) {
      const get: GetOnPath = (cid, rest) =>
        blocks.get(cid, { root: site.root, ...(rest !== undefined && { position: { path, rest } }) })
      const file = await resolvePath(get, site.root, path)
      if (file.kind !== 'file') throw new Error(`${path} is not a file`)
      const inSite = (cid: CID, signal: AbortSignal) => blocks.get(cid, { root: site.root, signal })
      yield* readFile({ get: inSite, cid: file.cid, now: clock.now })
    },
  }
}

function gatewayOf(
  { clock, site, providers, supportsCar }: ContentWorldOptions,
  count: (by: number) => void,
): Gateway {
  const lines = new Map(
    providers.map(provider => [provider.id, { provider, busyUntil: 0, isOpen: provider.isWarm }]),
  )

  /** Resolves when the provider has received the request and starts to answer. */
  const connect = async (id: string, signal?: AbortSignal) => {
    const line = lines.get(id)!
    const { rttMs } = line.provider
    count(1)
    await clock.wait(line.isOpen ? rttMs : 2 * rttMs, signal)
    line.isOpen = true
    const { behaviour } = line.provider
    if (behaviour === 'refusing') throw new Fault('net/unreachable', 'refused')
    if (behaviour === 'missing') throw new Fault('content/missing', 'missing')
    if (behaviour === 'silent') {
      await clock.wait(idleMs, signal)
      throw new Fault('net/unreachable', 'silence')
    }
    return { line, behaviour }
  }
  const transfer = async (
    { line, behaviour }: Awaited<ReturnType<typeof connect>>,
    bytes: number,
    signal?: AbortSignal,
  ) => {
    const rate = behaviour === 'trickling' ? trickleBytesPerMs : line.provider.bytesPerMs
    line.busyUntil = Math.max(clock.now(), line.busyUntil) + bytes / rate
    await clock.wait(line.busyUntil - clock.now(), signal)
  }

  return {
    async get({ id }: Provider, { cid, signal }: BlockRequest) {
      const answer = await connect(id, signal)
      const bytes = await site.get(cid)
      const isDying = answer.behaviour === 'dying'
      await transfer(answer, isDying ? bytes.length / 2 : bytes.length, signal)
      if (isDying) throw new Fault('net/unreachable', 'connection closed')
      if (answer.behaviour !== 'mismatched') return bytes
      return bytes.map((byte, i) => (i === bytes.length >> 1 ? byte ^ 1 : byte))
    },
    ...(supportsCar && {
      async *car({ id }: Provider, { target, body, signal }: CarRequest) {
        const answer = await connect(id, signal)
        const parts = body
          ? exportBlocks(site.get, JSON.parse(body).cids.map(parseCid))
          : exportPath(site, target)
        let sent = 0
        for await (const part of parts) {
          for (let at = 0; at < part.length; at += pieceBytes) {
            const piece = part.slice(at, at + pieceBytes)
            await transfer(answer, piece.length, signal)
            sent += piece.length
            if (answer.behaviour === 'dying' && sent > pieceBytes)
              throw new Fault('net/unreachable', 'connection closed')
            if (answer.behaviour === 'mismatched') piece[piece.length >> 1]! ^= 1
            yield piece
          }
        }
      },
    }),
  }
}

function exportPath(site: Fixture, target: string): AsyncIterable<Uint8Array> {
  const { pathname, searchParams } = new URL(target, 'http://holder')
  const [root = '', ...segments] = pathname.split('/').slice(2).map(decodeURIComponent)
  const bytes = { first: 0, last: Number(searchParams.get('entity-bytes')?.split(':')[1]) }
  const path = segments.join('/')
  return exportCar(site.get, { root: parseCid(root), path, scope: 'entity', duplicates: false, bytes })
}

/** Describes the providers for the messages of failed checks. */
export function describeProviders({ providers }: Pick<ContentWorldOptions, 'providers'>): string {
  return providers.map(({ id, behaviour, rttMs }) => `${id} ${behaviour} ${Math.round(rttMs)} ms`).join(', ')
}
