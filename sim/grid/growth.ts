// The structure state machines of the product: a grid grows from nothing, records are stored, and a third of the
// peers fails at once.
//
// Real state machines and codec (see `structure-world.ts`), devnet options, 5 to 10 ms one way. A record is lost if
// no responsible peer has it; a level is empty if the peer knows no live peer of the other side. A minute of
// churn follows.

import { integerBelow } from '../../base/random.ts'
import type { SignedRecord } from '../../overlay/records/record.ts'
import { devnetStructure } from '../devnet-tuning.ts'
import { mean } from '../scenario.ts'
import type { Section } from './section.ts'
import { StructureWorld } from './structure-world.ts'

const copies = 3
const deltaMax = 150
const churnMs = 60_000

export const growth: Section = {
  name: 'growth',
  description: 'Peers start together, split as records arrive, and a third of them fails at the same time.',
  simulate(seed, size) {
    const { machines, records } =
      size === 'small' ? { machines: 30, records: 400 } : { machines: 120, records: 2400 }
    const world = new StructureWorld({ seed, size: machines, tuning: { ...devnetStructure, deltaMax } })
    for (const node of world.nodes) world.start(node)
    world.run(5000)
    const unplaced = world.running().filter(({ machine }) => !machine.isPlaced()).length
    const all = Array.from({ length: records }, (_, i) => recordOf(i, world.nodes[0]!.id))
    for (const record of all) world.store(record, copies)
    world.run(60_000)
    const paths = new Set(world.running().map(({ machine }) => machine.self().path))
    const sizes = [...paths].map(path => world.running().filter(t => t.machine.self().path === path).length)
    const lostBefore = lost(world, all)
    const frames = world.nodes.reduce((sum, node) => sum + node.sentFrames, 0)
    const doomed = world.running().filter((_, i) => i % 3 === seed % 3)
    for (const node of doomed) world.kill(node)
    const healedMs = world.runUntil(() => lost(world, all) === 0 && emptyLevels(world) === 0, 10_000, 500)
    world.run(15_000)
    const lostAfter = lost(world, all)
    const emptyAfter = emptyLevels(world)
    const churn = churned(world, all)
    return {
      figures: [
        { name: 'peers without a position after 5 s', value: unplaced, min: 0, max: 0 },
        { name: 'partitions', value: paths.size, min: 2, max: machines / 5 },
        { name: 'minimum peers of a partition', value: Math.min(...sizes), min: 3, max: machines },
        { name: 'mean peers of a partition', value: mean(sizes), min: 5, max: 20 },
        { name: 'records lost while splitting', value: lostBefore, min: 0, max: 0 },
        { name: 'frames per peer in a minute', value: frames / machines, min: 0, max: 600 },
        { name: 'seconds until all is reachable after the loss', value: healedMs / 1000, min: 0, max: 10 },
        { name: 'records lost', value: lostAfter, min: 0, max: 0 },
        { name: 'levels without a live reference', value: emptyAfter, min: 0, max: 0 },
        { name: 'records unavailable during churn, %', value: churn.worstPercent, min: 0, max: 0.5 },
        { name: 'records lost after churn', value: churn.lost, min: 0, max: 0 },
      ],
    }
  },
}

export function recordOf(i: number, publisher: string): SignedRecord {
  const keys = [
    `holder/${i}`,
    `name/inxt/site${i}`,
    `client/4/${((i * 7919) % 65536).toString(2).padStart(16, '0')}`,
    `peer/${i}`,
  ]
  const signature = new Uint8Array(64)
  new DataView(signature.buffer).setUint32(0, i + 1)
  return { key: keys[i % 4]!, value: new Uint8Array(16), publisher, sequence: 1, expiresAt: 2e14, signature }
}

/** Stops 10 % of the peers for 30 s every minute. They restart with their stored records, one in four with none. */
function churned(
  world: StructureWorld,
  records: readonly SignedRecord[],
): { worstPercent: number; lost: number } {
  const stepMs = 60_000 / (0.1 * world.running().length)
  let worst = 0
  for (const endAt = world.now + churnMs; world.now < endAt; world.run(stepMs)) {
    const running = world.running()
    const node = running[integerBelow(world.random, running.length)]!
    world.kill(node)
    if (integerBelow(world.random, 4) === 0) node.partition.keepOnly('2')
    world.at(world.now + 30_000, () => world.start(node))
    worst = Math.max(worst, lost(world, records))
  }
  world.run(35_000)
  return { worstPercent: (100 * worst) / records.length, lost: lost(world, records) }
}

function lost(world: StructureWorld, records: readonly SignedRecord[]): number {
  return records.filter(
    ({ key }) => !world.responsibleFor(key).some(({ partition }) => partition.get(key).length > 0),
  ).length
}

function emptyLevels(world: StructureWorld): number {
  return world.running().reduce((sum, { machine }) => {
    const live = (level: number) =>
      machine
        .references(level)
        .some(({ peer }) => world.nodes.some(node => node.id === peer && node.isRunning))
    return sum + [...machine.self().path].filter((_, i) => !live(i + 1)).length
  }, 0)
}
