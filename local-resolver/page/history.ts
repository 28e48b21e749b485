// Answers the routes for the counts, the query log and the devices.

import type { Device, historyRoutes } from '../api/history.ts'
import type { LocalResolver } from '../io/local-resolver.ts'
import type { Handlers } from './call.ts'

const topRows = 10

export function historyHandlers(resolver: LocalResolver): Handlers<typeof historyRoutes> {
  const namesOf = (address: string, devices: readonly Device[]) => ({
    label: resolver.policy.clientAt(address)?.name ?? '',
    device: devices.find(({ addresses }) => addresses.includes(address))?.name ?? '',
  })
  return {
    async history({ query: { days }, isAdmitted }) {
      const log = isAdmitted ? resolver.history.queries() : undefined
      const top = async (kind: 'allowed' | 'blocked' | 'client') =>
        (await log?.top(kind, days))?.slice(0, topRows) ?? []
      const allowed = await top('allowed')
      const blocked = await top('blocked')
      const counted = await top('client')
      const devices = counted.length === 0 ? [] : await resolver.devices.list()
      const clients = counted.map(one => ({ ...one, ...namesOf(one.name, devices) }))
      return { ...resolver.history.overTime(), allowed, blocked, clients }
    },
    async queries({ query: { search: typed, only, before } }) {
      const search = typed.toLowerCase()
      const devices = await resolver.devices.list()
      const isWanted = (name = ''): boolean => search !== '' && name.toLowerCase().includes(search)
      const clients = devices.flatMap(({ name, addresses }) =>
        addresses.filter(address => isWanted(name) || isWanted(resolver.policy.clientAt(address)?.name)),
      )
      const { queries = [], hasMore = false } =
        (await resolver.history.queries()?.search({ search, clients, only }, before)) ?? {}
      return { queries: queries.map(one => ({ ...one, ...namesOf(one.client, devices) })), hasMore }
    },
    devices: async () => ({ devices: await resolver.devices.list(), problems: resolver.devices.problems() }),
  }
}
