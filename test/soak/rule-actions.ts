// Members add and remove rules. Each rule has a path of its own, and its fact is the status of a page at or
// below that path.

import { absent, type Fact, Violation } from './model.ts'
import { impossible, type Steps } from './soak.ts'
import { hostOf, type Site } from './team.ts'

const statuses = {
  block: '403',
  'block --except-query open': '403',
  password: '401',
  'password --form': '401',
  'redirect /': '302',
}

export function ruleActions(): Steps {
  const confirmed = new Set<{ site: Site; id: string; fact: Fact }>()
  return {
    'add a rule': {
      weight: 5,
      async run(soak) {
        const site = soak.pick(soak.team.sitesOf('files', 'app'))
        if (site === undefined) return impossible
        const [action, status] = soak.pick(Object.entries(statuses))!
        const path = `/${soak.unique('gate')}/`
        const below = soak.pick(['', 'staff/list'])!
        // Only a rule that keeps visitors out covers the pages below its path without a star.
        const pattern = status === '302' || soak.chance(0.3) ? `${path}*` : path.slice(0, -1)
        const fact = soak.team.fact(`the rule for ${path} of ${site.name}`, async address => {
          const page = await soak.browser.load(address, hostOf(site), path + below)
          return page.status === 404 ? absent : `status ${page.status}`
        })
        const words = `rule add ${site.name} ${action} --path '${pattern}'`
        const add = () => soak.as<{ id: string }>(soak.memberFor(site), words, { input: 'sesame' })
        const { result, json } = await fact.change(`status ${status}`, add)
        if (result !== 'confirmed') return undefined
        for (const edge of soak.isBetweenFaults ? soak.network.edges : [])
          if ((await fact.read(edge.address)) === absent)
            throw new Violation(11, `${edge} ignores ${fact.name}, although it was confirmed`)
        return confirmed.add({ site, id: json.id, fact })
      },
    },
    'remove a rule': {
      weight: 3,
      async run(soak) {
        const rule = soak.pick([...confirmed])
        if (rule === undefined) return impossible
        const { site, id, fact } = rule
        confirmed.delete(rule)
        return fact.change(absent, () =>
          soak.as(soak.memberFor(site), `rule remove ${site.name} ${id} --yes`),
        )
      },
    },
  }
}
