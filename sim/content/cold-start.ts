// Measures the time to the first byte of a popular site on an edge that was just started.
//
// The minimum is one round trip to the nearest provider. Added to it are the look-up of providers, a new
// connection, a round trip per directory and one for the file, and hashing, because a byte is sent only when
// its whole block has arrived.

import { buildFixture, noise } from '../../content/dag/testing-dags.ts'
import { createContentWorld, type SimulatedProvider } from './content-world.ts'
import { VirtualClock } from './virtual.ts'

export type Start = {
  readonly firstByteMs: number
  readonly wholeMs: number
  /** Requests to providers until the file was complete. */
  readonly requests: number
}

export type Preparation = {
  /**
   * The providers are known and a connection to the nearest one is open, as after a few seconds of operation.
   */
  readonly isWarm: boolean
  readonly supportsCar: boolean
}

export type Case = { readonly rttMs: number; readonly fileBytes: number; readonly folders: number }

const bytesPerMs = 12_500 // 100 Mbit/s
const lookUpRtts = 2
const chunkBytes = 256 * 1024

export async function coldStart(
  { rttMs, fileBytes, folders }: Case,
  preparation: Preparation,
): Promise<Start> {
  const clock = new VirtualClock()
  const page = noise(1, fileBytes)
  let tree: { [name: string]: object | Uint8Array } = { 'index.html': page, 'style.css': noise(2, 3000) }
  for (let depth = 0; depth < folders; depth++) tree = { folder: tree }
  const site = await buildFixture(tree as Parameters<typeof buildFixture>[0], chunkBytes)
  const providers = [1, 1.5, 2, 3].map((factor, i): SimulatedProvider => {
    return {
      id: `holder ${i}`,
      rttMs: factor * rttMs,
      bytesPerMs,
      isWarm: preparation.isWarm,
      behaviour: 'honest',
    }
  })
  const world = createContentWorld({
    clock,
    site,
    providers,
    supportsCar: preparation.supportsCar,
    lookUpMs: preparation.isWarm ? 0 : lookUpRtts * rttMs,
  })
  const path = [...Array(folders).fill('folder'), 'index.html'].join('/')
  let firstByteMs = Number.NaN
  let read = 0
  const task = async (): Promise<void> => {
    for await (const { length } of world.read(path)) {
      if (read === 0) firstByteMs = clock.now()
      read += length
    }
  }
  await clock.run(task())
  if (read !== fileBytes) throw new Error(`${read} bytes of ${fileBytes}`)
  return { firstByteMs, wholeMs: clock.now(), requests: world.requests() }
}

/** The required time to the first byte. */
export function boundMs(rttMs: number): number {
  return 1.3 * rttMs + 20
}
