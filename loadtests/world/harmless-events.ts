// Events that a healthy network must not notice: an edge that lacks CPU time, and a reboot of the sequencer.

import { randomBytes } from 'node:crypto'
import { dirname } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { losePackets } from '../../test/bed/link-faults.ts'
import { type Cdn, data, serverIn, untilServed } from './cdn.ts'
import { addResources, edges, summaryOf, verdict } from './faults.ts'
import { privateNetwork } from './private-network.ts'
import type { Line, Row } from './row.ts'
import { visitDuring } from './traffic.ts'
import type { World } from './world.ts'

const [homeCity, , nearCity] = edges
const starvedS = 120
const readers = { count: 12, bytesPerS: 62_500 }
const video = { path: '/video.bin', bytes: 16_000_000 }
const rebootS = 70
const hour = { cities: ['Sao Paulo', 'Johannesburg', 'Sydney'], ms: 3_600_000, lossPercent: 2 } as const

const lineOf = (label: string, column: string, count: number, all?: number): Line<string> => ({
  label: `${label} (aim: 0)`,
  cells: { [column]: all === undefined ? `${count}` : `${count} of ${all}`, aim: verdict(count === 0) },
})

/** Runs `action` after each pause until `end`. Returns the results. */
async function repeatUntil<T>(
  end: Promise<unknown>,
  pauseMs: number,
  action: () => Promise<T>,
): Promise<T[]> {
  const ended = end.then(() => true)
  const results: T[] = []
  do results.push(await action())
  while (!(await Promise.race([ended, delay(pauseMs)])))
  return results
}

async function problemsOf(world: World, cdn: Cdn): Promise<string[]> {
  const history = await cdn.inxt!('network', 'history', '--limit', '1000')
  const problems = history.split('\n').filter(row => row.includes('(problem)'))
  world.logs.set('problems.txt', () => problems.join('\n'))
  return problems
}

export const starvedRow: Row = {
  name: 'starved',
  note: `The edge in ${nearCity} runs for 15 ms of each 100 for ${starvedS} s, and has ${readers.count} slow readers.`,
  edges,
  visitors: ['Jakarta'],
  network: privateNetwork,
  async measure({ world, cdns, visitors }) {
    const [cdn, { host, run }] = [cdns[0]!, visitors[0]!]
    const [home, near] = [serverIn(cdn, homeCity), serverIn(cdn, nearCity)]
    const file = await world.write(cdn.owner!, `site${video.path}`, randomBytes(video.bytes))
    await cdn.inxt!('publish', dirname(file), 'site', '--yes')
    await untilServed(cdn, video)
    for (let i = 0; i < readers.count; i++) {
      const from = host.addresses[i % host.addresses.length]!
      const options = `-sk -o /dev/null --limit-rate ${readers.bytesPerS} --interface ${from}`.split(' ')
      const target = ['--resolve', `${cdn.site}:443:${near.address}`, `https://${cdn.site}${video.path}`]
      world.start(host, 'curl', ...options, ...target)
    }
    const starving = cdn.starve!(near, 1000 * starvedS)
    const answers = await repeatUntil(starving, 1000, () => run('askServer', home.address, cdn.site))
    const distant = answers.filter(([first]) => first !== near.address)
    const problems = await problemsOf(world, cdn)
    return [
      lineOf('starved: answers for Jakarta with another edge', cdn.name, distant.length, answers.length),
      lineOf('starved: problems in the history', cdn.name, problems.length),
    ]
  },
}

export const sequencerRow: Row = {
  name: 'sequencer',
  note: `The sequencer gets SIGTERM, and starts again ${rebootS} s after its exit. Publications follow each other.`,
  edges,
  visitors: [],
  network: privateNetwork,
  async measure({ world, cdns }) {
    const cdn = cdns[0]!
    const publish = async (): Promise<string | undefined> => {
      const file = await world.write(cdn.owner!, 'site/time.txt', `${performance.now()}`)
      return cdn.inxt!('publish', dirname(file), 'site', '--yes').then(() => undefined, String)
    }
    const outcomes = await repeatUntil(cdn.restart!(serverIn(cdn, homeCity), 1000 * rebootS), 2000, publish)
    const failures = outcomes.filter(Boolean)
    world.logs.set('failures.txt', () => failures.join('\n'))
    return [lineOf('sequencer: failed publications', cdn.name, failures.length, outcomes.length)]
  },
}

export const hourRow: Row = {
  name: 'hour',
  note: `For an hour, three distant edges run for 15 ms of each 100, and lose ${hour.lossPercent} % of their packets.`,
  edges: hour.cities,
  visitors: hour.cities,
  network: privateNetwork,
  async measure({ world, cdns, visitors }) {
    const cdn = cdns[0]!
    await addResources(world, cdn)
    await untilServed(cdn, data)
    const machines = [...cdn.servers, ...visitors.map(({ host }) => host)].map(({ machine }) => machine)
    for (const [i, { machine }] of cdn.servers.entries())
      losePackets(world.bed, [machine], machines.slice(i + 1), hour.lossPercent)
    const visits = await visitDuring(visitors, cdn, data, async () => {
      await Promise.all(cdn.servers.map(server => cdn.starve!(server, hour.ms)))
    })
    world.logs.set('visits.jsonl', () => visits.map(one => `${JSON.stringify(one)}\n`).join(''))
    const distant = visits.filter(({ city, addresses }) => addresses[0] !== serverIn(cdn, city).address)
    const percent = (100 * distant.length) / visits.length
    return [
      lineOf('hour: problems in the history', cdn.name, (await problemsOf(world, cdn)).length),
      {
        label: 'hour: answers with another continent, % (aim: under 1)',
        cells: { [cdn.name]: percent.toFixed(2), aim: verdict(percent < 1) },
      },
      { label: 'hour: failed visits', cells: { [cdn.name]: summaryOf(visits), aim: '' } },
    ]
  },
}
