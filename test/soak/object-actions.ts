// People write and delete objects. Rule 1 checks that the function of the site reads each of them at every edge.

import type { History } from '../../client/team/history.ts'
import { pageText } from '../harness/visitor.ts'
import { absent, type Fact, Violation } from './model.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { hostOf, type Site } from './team.ts'

export const objectActions: Steps = {
  'change an object': {
    weight: 6,
    async run(soak) {
      const site = soak.pick(soak.team.sitesOf('app'))
      if (site === undefined) return impossible
      const key = soak.pick(['a', 'b', 'c'])!
      const fact = objectFact(soak, site, key)
      const by = soak.actorFor(site)
      if (fact.value !== absent && soak.chance(0.25))
        return fact.change(absent, () => soak.as(by, `bucket delete files/${key} ${site.name}`))
      const input = soak.unique('object')
      return fact.change(input, () => soak.as(by, `bucket put files/${key} - ${site.name}`, { input }))
    },
  },
  'find a deletion in the history': {
    weight: 1,
    async run(soak) {
      const site = soak.pick(soak.team.sitesOf('app'))
      if (site === undefined || !soak.isBetweenFaults) return impossible
      const [member, bucket] = [soak.memberFor(site), soak.unique('bucket')]
      const deletion = await soak.as(member, `bucket delete ${bucket}/private ${site.name}`)
      const { result, json } = await soak.as<History>(member, `network history ${site.name} --limit 1000`)
      if (deletion.result !== 'confirmed' || result !== 'confirmed' || json.gaps.length > 0) return undefined
      const expected = `deleted objects in the bucket ${bucket} of ${site.name}`
      if (!soak.isBetweenFaults || json.changes.some(({ what }) => what === expected)) return undefined
      throw new Violation(14, `the history lacks "${member.name} ${expected}"`)
    },
  },
}

export function objectFact(soak: Soak, site: Site, key: string): Fact {
  return soak.team.fact(`the object ${key} of ${site.name}`, async address => {
    const page = await soak.browser.load(address, hostOf(site), `/object?${key}`)
    return page.status === 200 ? `${page.body}` : pageText(page)
  })
}
