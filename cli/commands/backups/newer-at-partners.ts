// Tells the operator of a restored edge which sites and zones are newer at the partners of its network.

import { isFault, withoutFault } from '../../../base/fault.ts'
import { retry } from '../../../base/io/poll.ts'
import { listed } from '../../../base/text/counted.ts'
import { listPartners } from '../../../client/partners/partners.ts'
import type { ServicePaths } from '../edge/systemd-service.ts'
import { administrator } from '../network/administration.ts'
import { savedPartners } from './saved-partners.ts'

const unknown =
  'Partners may have sites and records that are newer than this backup. `inxt partner list` names them.'

/** Only a running edge can ask the partners. */
export async function newerAtPartners(
  { data, config, createdAt = '' }: ServicePaths & { readonly createdAt?: string },
  isStarted: boolean,
): Promise<string[]> {
  // A damaged table may hide a partner.
  if ((await savedPartners(data).catch(withoutFault))?.active.length === 0) return []
  if (!isStarted) return [unknown]
  const list = async () => listPartners((await administrator({ data, config, json: true })).request)
  const partners = await retry({ withinMs: 15_000, pauseMs: 1000 }, list, isFault).catch(withoutFault)
  if (partners === undefined) return [unknown]
  return partners.flatMap(({ id, name, role, state, copies, backup }) => {
    if (role === 'owner' && state === 'unreachable') return unknown
    if (role === 'owner' && (backup?.createdAt ?? 0) > Date.parse(createdAt))
      return `${name} has a newer backup, which \`inxt edge restore --partner\` takes on an empty server. ${unknown}`
    const newer = copies.filter(copy => copy.state === 'newer').map(copy => `the ${copy.kind} ${copy.name}`)
    return newer.length === 0
      ? []
      : `Newer at ${name}: ${listed(newer)}. Take them with: inxt partner take ${id}`
  })
}
