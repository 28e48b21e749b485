// People make a mistake in a database, and undo it with a restore point. Rule 1 checks all rows of that database.

import type { RestorePoint } from '../../base/databases/operations.ts'
import { Violation } from './model.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import type { Site } from './team.ts'

const mistakes = [
  { words: 'delete --yes', input: '' },
  { words: 'import /dev/stdin', input: 'DROP TABLE notes;' },
  { words: 'import /dev/stdin --replace', input: 'CREATE TABLE other (a);' },
]

/** The last point that each site was restored to. Faults may have struck since. */
const restoredPoints = new WeakMap<Site, { readonly id: string; readonly leaps: number | undefined }>()

export const databaseActions: Steps = {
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
      // Points expire while all clocks are far ahead.
      const leaps = soak.counts.get('all clocks wrong')
      if (former !== undefined && former.leaps === leaps && !before.some(({ id }) => id === former.id))
        throw new Violation(1, `the restore point ${former.id} of ${site.name} is lost`)
      const mistake = soak.pick(mistakes)!
      const { result } = await db(soak, site, mistake.words, mistake.input)
      const point = (await pointsOf(soak, site)).find(({ id }) => !before.some(known => known.id === id))
      if (point === undefined && result === 'confirmed')
        throw new Violation(1, `\`db ${mistake.words}\` has left ${site.name} without a restore point`)
      if (point === undefined) return undefined
      await soak.insist(() => db(soak, site, `restore --to ${point.id} --yes`))
      for (const fact of soak.team.facts.values()) fact.isTouched ||= fact.name.endsWith(` of ${site.name}`)
      return restoredPoints.set(site, { id: point.id, leaps })
    },
  },
}

const db = <T>(soak: Soak, site: Site, words: string, input = '') =>
  soak.as<T>(soak.memberFor(site), `db ${words} ${site.name} --database main`, { input })

const pointsOf = async (soak: Soak, site: Site): Promise<RestorePoint[]> =>
  (await soak.insist(() => db<{ points: RestorePoint[] }>(soak, site, 'restore'))).points
