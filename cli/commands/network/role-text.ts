// The rights of a member in words.

import { listed } from '../../../base/text/counted.ts'
import type { ListedMember } from '../../../client/team/members.ts'

type Rights = Pick<ListedMember, 'role' | 'sites'> & Partial<Pick<ListedMember, 'domains'>>

/** A list shows every site, because it is where people look them up. */
export function sitesText({ sites, domains = [] }: Omit<Rights, 'role'>): string {
  if (typeof sites !== 'object') return sites ?? ''
  return [...sites, ...domains].join(', ') || 'none'
}

/** Returns "an administrator" or "a publisher of shop, blog". */
export function roleText({ role, sites = 'all', domains = [] }: Rights): string {
  if (role === 'administrator' || role === 'edge') return `an ${role}`
  return `a ${role} of ${sites === 'all' ? 'all sites' : listed([...sites, ...domains]) || 'no site yet'}`
}
