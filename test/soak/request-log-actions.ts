// Rule 12: the id on an error page finds its line in the request log, whatever faults the edge has had.

import type { PastRequests } from '../../client/request-log/read-requests.ts'
import { Violation } from './model.ts'
import { impossible, type Steps } from './soak.ts'
import { hostOf } from './team.ts'

export const requestLogActions: Steps = {
  'look up an error page': {
    weight: 2,
    async run(soak) {
      const served = soak.team.sitesOf('files').filter(site => soak.reader.hosts.has(hostOf(site)))
      const [site, edge] = [soak.pick(served), soak.pick(soak.spared)]
      if (site === undefined || edge === undefined || !soak.isBetweenFaults) return impossible
      const path = `/${soak.unique('missing')}.txt`
      const sentAt = Date.now()
      const { body } = await soak.browser.load(edge.address, hostOf(site), `${path}?token=secret`)
      const id = /Request id: (\w+)/.exec(`${body}`)?.[1]
      if (id === undefined) throw new Violation(12, `${edge} shows no request id for ${hostOf(site)}${path}`)
      const { result, json } = await soak.as<PastRequests>(
        soak.memberFor(site),
        `logs ${site.name} --requests --id ${id}`,
      )
      if (result !== 'confirmed') return undefined
      const { state, beginsAt = 0 } = json.edges.find(({ address }) => address === edge.address) ?? {}
      const isLossReported = json.isSampled || state === 'failed' || beginsAt >= sentAt
      const urls = json.requests.map(({ url }) => url).join()
      if (urls === `https://${hostOf(site)}${path}` || (urls === '' && isLossReported)) return undefined
      throw new Violation(12, `the id of ${path} at ${edge} finds ${JSON.stringify(json)}`)
    },
  },
}
