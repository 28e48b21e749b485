// Says where the stores of a site are led, for the command line and the dashboard.

import { listed } from '../../base/text/counted.ts'
import type { HomeEdge } from './site-values.ts'

export function homeText(name: string, { home, leaders }: HomeEdge): string {
  if (home === undefined) return `${name} has no home edge yet. It will be the edge that first uses a store.`
  const others = leaders.filter(edge => edge !== home)
  const away =
    ` For now, its stores are led at ${listed(others)}. They move within seconds, unless ${home} is down, is still` +
    ' copying them, or runs release 0.8.0.'
  return `The home edge of ${name} is ${home}.${others.length > 0 ? away : ''}`
}
