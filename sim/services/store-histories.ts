// Records what concurrent clients of a store see while its edges are cut off, killed, without power, full or wrong
// about the time. The disk of one edge is also rolled back, the owner names other home edges, and clients pause until
// the store sleeps.

import { integerBelow, sample } from '../../base/random.ts'
import { firstViolation, type Operation } from './linearizability.ts'
import { type DiskImage, StoreWorld } from './store-world.ts'

export interface HistoryOptions {
  readonly seed: number
  readonly edges: number
  readonly seconds: number
}

export interface HistoryResult {
  readonly confirmed: number
  readonly failed: number
  readonly violations: readonly string[]
  /** Time from killing the leader of the healed network until writes resumed. */
  readonly resumedMs: number
}

const keys = ['a', 'b', 'c', 'd']

/** Functions that inject a fault and return a function that clears it. */
const faults: readonly ((world: StoreWorld, victim: number) => () => void)[] = [
  ({ network, random, edges }, victim) => {
    const side = [victim, ...sample(random, [...edges.keys()], integerBelow(random, 2))]
    return network.cut((from, to) => side.includes(from) !== side.includes(to))
  },
  ({ network }, victim) => network.cut(from => from === victim),
  ({ network }, victim) => network.cut((_, to) => to === victim),
  (world, victim) => {
    world.kill(victim)
    return () => world.start(victim)
  },
  world => {
    for (const number of world.edges.keys()) world.kill(number)
    return () => [...world.edges.keys()].map(number => world.start(number))
  },
  world => {
    for (const number of world.edges.keys()) world.cutPower(number)
    return () => [...world.edges.keys()].map(number => world.start(number))
  },
  ({ edges }, victim) => {
    edges[victim]!.isFull = true
    return () => Object.assign(edges[victim]!, { isFull: false })
  },
  ({ edges, random }, victim) => {
    edges[victim]!.offsetMs = (random.next() - 0.5) * 7_200_000
    return () => {}
  },
]

export async function simulateHistories({ seed, edges, seconds }: HistoryOptions): Promise<HistoryResult> {
  const world = await StoreWorld.create(seed, edges, 0.002)
  const { clock, random } = world
  const histories = new Map(keys.map((key): [string, Operation[]] => [key, []]))
  const counts = { confirmed: 0, failed: 0 }
  let isOver = false
  let quietUntil = 0
  const operate = async (number: number, kind: 'get' | 'put' | 'delete', key: string): Promise<boolean> => {
    const startAt = clock.now()
    const written = kind === 'put' ? `${number} ${clock.now()}` : undefined
    const result = await world.request(
      number,
      kind === 'put' ? { kind, key, value: Buffer.from(written!) } : { kind, key },
    )
    const seen = result?.found && Buffer.from(result.found.value).toString()
    counts[result === undefined ? 'failed' : 'confirmed']++
    if (result !== undefined || kind !== 'get')
      histories.get(key)!.push({
        text: `${kind} ${key} ${written ?? seen} at edge ${number}, ${startAt.toFixed()} ms`,
        startAt,
        endAt: result === undefined ? Number.POSITIVE_INFINITY : clock.now(),
        apply: state => (kind === 'get' ? state === seen && state : written),
      })
    return result !== undefined
  }
  const client = async (number: number): Promise<void> => {
    while (!isOver) {
      const kind = sample(random, ['get', 'get', 'get', 'get', 'put', 'put', 'put', 'delete'] as const, 1)[0]!
      if (world.edges[number]!.stores !== undefined && clock.now() >= quietUntil)
        await operate(number, kind, sample(random, keys, 1)[0]!)
      await clock.wait(400 * random.next())
    }
  }
  const restored = integerBelow(random, edges)
  const backups: DiskImage[] = []
  const disturb = async (): Promise<void> => {
    for (let endAt = 1000 * seconds; clock.now() < endAt;) {
      if (random.next() < 0.5) void world.nameHome(integerBelow(random, edges), integerBelow(random, edges))
      // The next faults strike a handover, or a store that sleeps or wakes.
      const quietMs = random.next() < 0.25 ? 75_000 : 0
      endAt += quietMs
      quietUntil = clock.now() + quietMs
      await clock.wait(quietMs > 0 ? quietMs - 3000 + 3200 * random.next() : 9000 * random.next())
      backups.push(world.edges[restored]!.image())
      const ends = sample(random, faults, 1 + integerBelow(random, 2)).map(fault =>
        fault(world, world.leader >= 0 && random.next() < 0.7 ? world.leader : integerBelow(random, edges)),
      )
      // Some faults last so long that a member is replaced.
      await clock.wait((random.next() < 0.15 ? 60_000 : 7000) * random.next())
      if (random.next() < 0.4) {
        world.kill(restored)
        world.edges[restored]!.restore(sample(random, backups.slice(-3), 1)[0]!)
        // The only edge with the last writes may then be down.
        const away = integerBelow(random, edges)
        for (const end of ends.splice(0)) end()
        world.start(restored)
        world.kill(away)
        await clock.wait(10_000 * random.next())
        world.start(away)
      }
      for (const end of ends) end()
      await clock.wait(8000 * random.next())
    }
    isOver = true
  }
  const finish = async (): Promise<number> => {
    await Promise.all([disturb(), ...[...world.edges.keys(), 0].map(client)])
    world.network.weather.lossShare = 0
    await clock.wait(10_000)
    for (const key of keys) if (!(await operate(0, 'get', key))) return Number.POSITIVE_INFINITY
    await clock.wait(5000)
    const leader = world.leader
    const killedAt = clock.now()
    world.kill(leader)
    return (await operate((leader + 1) % edges, 'put', 'a'))
      ? clock.now() - killedAt
      : Number.POSITIVE_INFINITY
  }
  const resumedMs = await world.run(finish())
  const violations = [...histories.values()].flatMap(
    history => firstViolation(withoutUnseen(history))?.text ?? [],
  )
  return {
    ...counts,
    resumedMs,
    violations: [...violations, ...world.bugs.map(bug => `${(bug as Error).stack}`)],
  }
}

/** A put without a reply whose value nobody read may as well never have happened, and only slows the search. */
function withoutUnseen(history: readonly Operation[]): Operation[] {
  const reads = history.filter(({ text }) => text.startsWith('get'))
  return history.filter(({ text, endAt, apply }) => {
    if (endAt < Number.POSITIVE_INFINITY || !text.startsWith('put')) return true
    return reads.some(read => read.apply(apply(undefined) as string) !== false)
  })
}
