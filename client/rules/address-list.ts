// Reads a list of addresses and networks, as block lists publish them: one on each line, with comments after # or ;.

import { Fault } from '../../base/fault.ts'
import { parseIpNetwork } from '../../base/ip-address.ts'
import { csvNote, looksLikeCsv } from '../../base/text/csv.ts'
import { ruleLimits } from '../../edge/rules/site-rule.ts'

/** `source` names the list in errors. Fault input/invalid. */
export function parseAddressList(text: string, source: string): string[] {
  const found = new Set<string>()
  for (const [i, line] of text.split(/\r\n?|\n/).entries()) {
    // A semicolon right after an address may separate it from another one, which must not be dropped.
    const entry = line.split(/#|(?<!\S);/, 1)[0]!.trim()
    if (entry === '') continue
    if (parseIpNetwork(entry) === undefined) {
      const what = `${source}, line ${i + 1}: ${JSON.stringify(entry.slice(0, 60))} is not an address or a network`
      throw new Fault('input/invalid', looksLikeCsv(text) ? `${what}; ${csvNote}` : what, {
        hint: 'Write one on each line, such as 192.0.2.0/24.',
      })
    }
    found.add(entry)
  }
  // A rule without addresses would apply to everybody.
  if (found.size > 0 && found.size <= ruleLimits.addressesMax) return [...found]
  const what = `${source} has ${found.size} addresses, and a rule takes 1 to ${ruleLimits.addressesMax}`
  throw new Fault('input/invalid', what, { hint: 'Check the file. Split a longer list into several rules.' })
}
