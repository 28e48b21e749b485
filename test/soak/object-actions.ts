// People write and delete objects. Rule 1 checks that the function of the site reads each of them at every edge.

import { absent, type Fact } from './model.ts'
import { pageText } from './requests.ts'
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
}

export function objectFact(soak: Soak, site: Site, key: string): Fact {
  return soak.team.fact(`the object ${key} of ${site.name}`, async address => {
    const page = await soak.browser.load(address, hostOf(site), `/object?${key}`)
    return page.status === 200 ? `${page.body}` : pageText(page)
  })
}
