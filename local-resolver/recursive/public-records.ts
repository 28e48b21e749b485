// Lines of a hosts file that replace only the addresses of a name, as in dnsmasq. Other lines keep all queries at home.

import { runToEnd } from '../../base/work-in-steps.ts'
import { isWithin, type Name, parentOf } from '../../resolver/wire/name.ts'
import { createBlockedNames } from '../filter/blocked-names.ts'
import { readHosts } from '../filter/parse-block-lists.ts'
import { routerDomains } from './local-domains.ts'

/** Ends such a line. It is a comment, so that the line stays valid in a hosts file. */
export const publicMark = ' # keep public records'

/** Leaves out the names that cannot exist in the public DNS. */
export function namesWithPublicRecords(lines: readonly string[]): Set<Name> {
  const rules = createBlockedNames('localRecords')
  runToEnd(readHosts(lines.filter(line => line.endsWith(publicMark)).join('\n'), rules))
  const mayBePublic = (name: Name): boolean =>
    parentOf(name) !== '' && !routerDomains.some(domain => isWithin(name, domain))
  return new Set([...rules.hosts.keys()].filter(mayBePublic))
}
