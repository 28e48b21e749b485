// Parses a list of one kind, the same way in the resolver and in the process that compiles large lists.

import { randomInt } from 'node:crypto'
import { runInSlices } from '../../../base/io/yield.ts'
import { type BlockedNames, createBlockedNames, type Matcher } from '../blocked-names.ts'
import type { CompiledList } from '../compiled-list.ts'
import { firstLinesOf, type ListText } from '../list-lines.ts'
import { readBlockList, readHosts } from '../parse-block-lists.ts'

export interface ListFormat {
  readonly kind: 'hosts' | 'block' | 'unblock'
  /** Somebody else's list may block names, but not lead them to another address. */
  readonly isDownloaded: boolean
}

export async function parseList(
  text: ListText,
  { kind, isDownloaded }: ListFormat,
  matcher: Matcher,
): Promise<CompiledList> {
  const rules: BlockedNames = createBlockedNames('', matcher, randomInt(2 ** 30))
  const options = { isAllowList: kind === 'unblock', hasAddresses: !isDownloaded }
  const counts = await runInSlices(
    kind === 'hosts' ? readHosts(text, rules) : readBlockList(text, rules, options),
  )
  rules.names.packed()
  return { counts, rules, firstLines: firstLinesOf(text) }
}
