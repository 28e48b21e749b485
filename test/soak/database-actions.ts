// People make a mistake in a database, and undo it with a restore point. Rule 1 checks all rows of that database.
// They also move the stores of a site to another home edge.

import { setTimeout as delay } from 'node:timers/promises'
import type { HomeEdge } from '../../features/stores/client/site-values.ts'
import type { RestorePoint } from '../../services/key-value/api/database-operations.ts'
import { goLive, publish, writeRow } from './actions.ts'
import { linkTo } from './hidden-content.ts'
import { Fact, Violation } from './model.ts'
import { requireServed } from './served.ts'
import { impossible, type Soak, type Step, type Steps } from './soak.ts'
import type { Site } from './team.ts'

const mistakes = [
  { words: 'delete --yes', input: '' },
  { words: 'import /dev/stdin', input: 'DROP TABLE notes;' },
  { words: 'import /dev/stdin --replace', input: 'CREATE TABLE other (a);' },
]

/** The last point that each site was restored to. Faults may have struck since. */
const restoredPoints = new WeakMap<Site, string>()

/** Covers the longest pause that a leader makes after a few recent handovers. */
const moveMs = 180_000

export const databaseActions: Steps = {
  'move the home edge': {
    weight: 3,
    async run(soak) {
      const [site, edge] = [soak.pick(soak.team.sitesOf('app')), soak.pick(soak.network.edges)]
      if (site === undefined || edge === undefined) return impossible
      const home = (flags = '') => soak.as<HomeEdge>(soak.memberFor(site), `kv home ${site.name}${flags}`)
      const name = () => home(` --edge ${edge.address}`)
      // During a fault, the move may fail or wait. The checks of the stored values still apply.
      if (!soak.isBetweenFaults) return name()
      await soak.insist(name)
      for (const endAt = Date.now() + moveMs; Date.now() < endAt; await delay(1000)) {
        await writeRow(soak, site, 'a')
        const { leaders } = await soak.insist(home)
        if (`${leaders}` === edge.address) return undefined
      }
      throw new Violation(3, `the stores of ${site.name} have not moved to ${edge.address}`)
    },
  },
  'undo a mistake in a database': {
    weight: 3,
    async run(soak) {
      const site = soak.pick(soak.team.sitesOf('app'))
      if (site === undefined || !soak.isBetweenFaults) return impossible
      const value = soak.unique('text')
      const input =
        'CREATE TABLE IF NOT EXISTS notes (name PRIMARY KEY, value, padding); ' +
        `REPLACE INTO notes VALUES ('undone', '${value}', 0)`
      const row = soak.team.state(site, 'row', 'undone')
      await soak.insist(() => row.change(value, () => db(soak, site, 'query -', input)))
      const before = await pointsOf(soak, site)
      const former = restoredPoints.get(site)
      if (former !== undefined && !before.some(({ id }) => id === former))
        throw new Violation(1, `the restore point ${former} of ${site.name} is lost`)
      const mistake = soak.pick(mistakes)!
      const { result } = await db(soak, site, mistake.words, mistake.input)
      const point = (await pointsOf(soak, site)).find(({ id }) => !before.some(known => known.id === id))
      if (point === undefined && result === 'confirmed')
        throw new Violation(1, `\`db ${mistake.words}\` has left ${site.name} without a restore point`)
      if (point === undefined) return undefined
      await soak.insist(() => db(soak, site, `restore --to ${point.id} --yes`))
      for (const fact of soak.team.facts.values()) fact.isTouched ||= fact.name.endsWith(` of ${site.name}`)
      return restoredPoints.set(site, point.id)
    },
  },
}

/** Rule 15. The version stays in the history, so later rollbacks, restarts and failovers meet it again. */
export const undoMigration: Step = {
  weight: 2,
  async run(soak) {
    const site = soak.pick(soak.team.sitesOf('app'))
    if (site === undefined || !soak.isBetweenFaults) return impossible
    await soak.insist(() => writeRow(soak, site, 'a'))
    const list = "CREATE TABLE IF NOT EXISTS applied (name UNIQUE); REPLACE INTO applied VALUES ('first.sql')"
    await soak.insist(() => db(soak, site, 'query -', list))
    const good = site.versions.at(-1)!
    const mistake = { name: `${soak.unique('mistake')}.sql`, sql: 'DELETE FROM notes' }
    const migrations = { table: 'applied', files: [{ name: 'first.sql', sql: '' }, mistake] }
    await soak.insist(() => publish(soak, site, soak.memberFor(site), migrations))
    const bad = site.versions.at(-1)!
    const pointsOfMistake = async () =>
      (await pointsOf(soak, site)).filter(({ detail }) => detail === mistake.name)
    const [point] = await pointsOfMistake()
    if (point === undefined) throw new Violation(15, `publishing ${site.name} did not apply ${mistake.name}`)
    await soak.insist(() => db(soak, site, `restore --to ${point.id} --yes`))
    const row = soak.team.state(site, 'row', 'a')
    await requireServed(soak.network.edges, [row])
    await soak.insist(() => goLive(soak, site, good.version, `rollback ${site.name} ${good.root}`))
    const { hostname: host, search } = await linkTo(soak, site.name, bad.root)
    const visited = new Fact(
      `the row a at ${host}`,
      async address => `${(await soak.browser.load(address, host, `/state?row=a&${search.slice(1)}`)).body}`,
    )
    visited.possible = row.possible
    await requireServed(soak.network.edges, [visited])
    if ((await pointsOfMistake()).length > 1)
      throw new Violation(15, `${mistake.name} of ${site.name} ran again after its restore`)
    for (const fact of soak.team.facts.values()) fact.isTouched ||= fact.name.endsWith(` of ${site.name}`)
    return undefined
  },
}

export const db = <T>(soak: Soak, site: Site, words: string, input = '') =>
  soak.as<T>(soak.memberFor(site), `db ${words} ${site.name} --database main`, { input })

export const pointsOf = async (soak: Soak, site: Site): Promise<RestorePoint[]> =>
  (await soak.insist(() => db<{ points: RestorePoint[] }>(soak, site, 'restore'))).points
