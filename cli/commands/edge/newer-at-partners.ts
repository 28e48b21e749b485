// Tells the operator of a restored edge which sites and zones are newer at the partners of its network.

import { join } from 'node:path'
import * as v from 'valibot'
import { isFault, withoutFault } from '../../../base/fault.ts'
import { retry } from '../../../base/io/poll.ts'
import { checkState } from '../../../base/io/state-file.ts'
import { listed } from '../../../base/text/counted.ts'
import { listPartners } from '../../../client/team/partners.ts'
import { partnerStatement } from '../../../services/partners/partnerships.ts'
import { administrator } from '../network/administration.ts'
import type { ServicePaths } from './systemd-service.ts'

const unknown =
  'Partners may have sites and records that are newer than this backup. `inxt partner list` names them.'

const tableFile = v.object({ statements: v.array(v.tuple([v.string(), partnerStatement])) })

/** Whether another team keeps copies for this network. A damaged table may hide one. */
async function mayHavePartners(data: string): Promise<boolean> {
  const parse = (json: unknown) => (v.is(tableFile, json) ? json.statements : undefined)
  const table = await checkState(join(data, 'statements', 'partners.json'), parse).catch(withoutFault)
  if (table === undefined) return false
  return isFault(table) || table.state.some(([, one]) => one.type === 'owner' && one.endedBy === undefined)
}

/** Only a running edge can ask the partners. */
export async function newerAtPartners({ data, config }: ServicePaths, isStarted: boolean): Promise<string[]> {
  if (!(await mayHavePartners(data))) return []
  if (!isStarted) return [unknown]
  const list = async () => listPartners((await administrator({ data, config, json: true })).request)
  const partners = await retry({ withinMs: 15_000, pauseMs: 1000 }, list, isFault).catch(withoutFault)
  if (partners === undefined) return [unknown]
  return partners.flatMap(({ id, name, role, state, copies }) => {
    if (role === 'owner' && state === 'unreachable') return unknown
    const newer = copies.filter(copy => copy.state === 'newer').map(copy => `the ${copy.kind} ${copy.name}`)
    return newer.length === 0
      ? []
      : `Newer at ${name}: ${listed(newer)}. Take them with: inxt partner take ${id}`
  })
}
