// Says how large a list of the resolver is, how fresh, and what was ignored.

import { sizeText } from '../../../base/bytes.ts'
import { counted } from '../../../base/text/counted.ts'
import { withoutKeys } from '../../../base/text/endpoint-url.ts'
import { agoText } from '../../../client/operations/duration-text.ts'
import type { ListState } from '../../../local-resolver/api/lists.ts'

const kinds: Readonly<Record<string, string>> = {
  block: 'block list',
  unblock: 'allow list',
  hosts: 'hosts file',
  records: 'file of records',
  services: 'list of services',
}

const units: Readonly<Record<string, string>> = { records: 'record', services: 'service' }

export function listText(list: ListState): string {
  const { file, title, kind, names, ignored, firstIgnored, bytes, updatedAt, checkedAt } = list
  const head = `${kinds[kind] ?? kind} ${file}${title === undefined ? '' : ` (${title})`}`
  const problem = list.problem?.replace(`${file}: `, '')
  if (list.isPending) return `${head}: not in force yet: ${problem ?? 'it is being downloaded'}`
  const size = counted(names, units[kind] ?? 'name')
  if (problem !== undefined) {
    const age = updatedAt === undefined ? '' : ` from ${agoText(updatedAt)}`
    return names === 0
      ? `${head}: not in force: ${problem}`
      : `${head}: not updated: ${problem}; the version${age} stays in force, with ${size}`
  }
  const facts = [
    list.isDisabled ? 'switched off' : size,
    bytes !== undefined && sizeText(bytes),
    updatedAt !== undefined && `updated ${agoText(updatedAt)}`,
    checkedAt !== undefined && `checked ${agoText(checkedAt)}`,
    firstIgnored &&
      `${counted(ignored, 'line')} ignored, first line ${firstIgnored.line}: ${firstIgnored.text}`,
  ]
  return `${head}: ${facts.filter(Boolean).join(', ')}`
}

/** For the output of the resolver itself, which a service manager writes to its log. */
export function listTextWithoutKey(list: ListState): string {
  return listText(list).replaceAll(list.file, withoutKeys)
}

/** For the installation: the lists that are not in force or out of date, and what follows from that. */
export function listWarnings(lists: readonly ListState[]): string[] {
  const warnings = lists.filter(list => list.isPending || list.problem).map(listTextWithoutKey)
  if (!lists.some(({ isPending }) => isPending)) return warnings
  const blockLists = lists.filter(({ kind, isDisabled }) => kind === 'block' && !isDisabled)
  const isUnfiltered = blockLists.length > 0 && blockLists.every(({ names }) => names === 0)
  const retry = 'The resolver keeps trying. `sudo inxt resolver update` tries now, and shows the result.'
  return [...warnings, isUnfiltered ? `No list blocks anything yet. ${retry}` : retry]
}
