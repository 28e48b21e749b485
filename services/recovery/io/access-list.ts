// An owner of release 0.7.0 sends its partner no state, but a sealed list of its sites and rights. A restore reads the
// list only to name what its backup lacks.

import { join } from 'node:path'
import { inflateSync } from 'node:zlib'
import { parseChecksummed } from '../../../base/checksummed-json.ts'
import { withoutFault } from '../../../base/fault.ts'
import { fileLimits, readTextFile } from '../../../base/io/file.ts'
import type { PartnerKey } from '../../partners/partner-key.ts'
import { fileOf, parseSaved } from '../../statement-table.ts'
import type { readSavedNames } from './saved-names.ts'

export interface AccessList {
  /** `closing` has the ids of the rules that keep visitors out. */
  readonly sites: readonly (readonly [label: string, site: { state: string; closing: readonly string[] }])[]
  readonly rights: {
    readonly height: number
    readonly members: readonly { readonly account: string }[]
    readonly grants: readonly (readonly [kind: string, subject: string])[]
  }
}

interface Answer {
  readonly accessList?: string | undefined
  readonly sendsState?: boolean | undefined
}

/** Only a later release sets `sendsState`. An edge that has missed its offers still has a list from before. */
export function openAccessLists(key: PartnerKey, answers: readonly Answer[]): AccessList[] {
  if (answers.some(({ sendsState }) => sendsState !== undefined)) return []
  return answers.flatMap(({ accessList = '' }): AccessList[] => {
    const packed = key.open('compressed access list', accessList, 'base64')
    return packed === undefined ? [] : [JSON.parse(`${inflateSync(Buffer.from(packed, 'base64'))}`)]
  })
}

/** Returns phrases for what differs from the backup in `data`. They name every site, as each needs a step. */
export async function newerInLists(
  offered: readonly AccessList[],
  data: string,
  { registry, team, height = 0 }: Awaited<ReturnType<typeof readSavedNames>>,
): Promise<string[]> {
  // A list from before the backup lacks sites and rights that nobody has removed.
  const lists = offered.filter(({ rights }) => rights.height >= height)
  const rules = (await savedRules(data).catch(withoutFault)) ?? new Set<string>()
  const names = [...registry.names()]
  const sites = lists.flatMap(list => list.sites)
  const added = sites.map(([label]) => label).filter(label => !names.some(name => name.label === label))
  const closed = sites.filter(([label, { closing }]) => closing.some(id => !rules.has(`${label} ${id}`)))
  const gone = names.filter(
    ({ label, contenthash }) =>
      contenthash !== '0x' &&
      lists.some(list => !list.sites.some(([one, { state }]) => one === label && state === 'live')),
  )
  const rights = lists.map(
    ({ rights: { members, grants } }) =>
      new Set([...members.map(({ account }) => account), ...grants.map(([, subject]) => subject)]),
  )
  const people = team?.people
  const removed = [
    ...(people?.members() ?? []).filter(({ isRemoved }) => !isRemoved),
    ...[...(people?.keys() ?? []), ...(people?.devices.all() ?? [])].filter(({ isRevoked }) => !isRevoked),
  ].filter(({ account }) => rights.some(accounts => !accounts.has(account)))
  return Object.entries({
    'sites that lose a password or an access rule': closed.map(([label]) => label),
    'unpublished or denied sites that come back': gone.map(({ label }) => label),
    'new sites that are lost': added,
    'removed members, devices and keys that come back': removed.map(({ name, account }) => name || account),
  }).flatMap(([what, all]) => (all.length === 0 ? [] : `${what}: ${[...new Set(all)].join(', ')}`))
}

async function savedRules(data: string): Promise<Set<string>> {
  const statements = parseSaved(
    parseChecksummed(await readTextFile(join(data, fileOf('rules')), fileLimits.large)),
  )
  return new Set(statements?.map(([label, change]) => `${label} ${(change as { id?: string } | null)?.id}`))
}
