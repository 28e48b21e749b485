// Says which edges lead the stores of a site, for the command line and the dashboard.

import { listed } from '../../../base/text/counted.ts'
import type { HomeEdge } from './site-values.ts'

export function homeText(name: string, { home, leaders, isSilent }: HomeEdge): string {
  if (home === undefined) return `${name} has no home edge yet. It will be the edge that first uses a store.`
  const others = leaders.filter(edge => edge !== home)
  const text = `The home edge of ${name} is ${home}.`
  if (others.length === 0) return text
  const lead = `${listed(others)} ${others.length === 1 ? 'leads' : 'lead'} the site's stores`
  if (isSilent) return `${text} It does not answer, so ${lead} until it is back.`
  return `${text} For now, ${lead}. The home edge takes over once it has copied them.`
}
