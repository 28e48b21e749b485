// Tells the operator of a restored edge which sites and zones are newer at the partners of its network.

import { join } from 'node:path'
import { isFault, withoutFault } from '../../../base/fault.ts'
import { fileLimits, readOptionalText } from '../../../base/io/file.ts'
import { retry } from '../../../base/io/poll.ts'
import { listed } from '../../../base/text/counted.ts'
import { listPartners } from '../../../client/team/partners.ts'
import { administrator } from '../network/administration.ts'
import type { ServicePaths } from './systemd-service.ts'

const unknown =
  'Partners may have sites and records that are newer than this backup. `inxt partner list` names them.'

/** Only a running edge can ask the partners. */
export async function newerAtPartners({ data, config }: ServicePaths, isStarted: boolean): Promise<string[]> {
  const table = await readOptionalText(join(data, 'statements', 'partners.json'), fileLimits.large).catch(
    withoutFault,
  )
  if (!table?.includes('"type":"owner"')) return []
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
