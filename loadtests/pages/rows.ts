// The rows of `npm run load -- pages`: which site is loaded over which link.

import type { AccessLink } from '../../test/bed/testbed.ts'
import type { SiteName } from './sites.ts'

export interface Row {
  readonly name: string
  readonly site: SiteName
  readonly link: AccessLink
  /** An edge in this state is compared with a warm one, and not with the peers. */
  readonly state?: 'cold' | 'restarted'
  /** Default: Chromium. */
  readonly browser?: 'firefox'
}

const mobile: AccessLink = { rttMs: 100, downMbps: 8, upMbps: 2, queueMs: 100, lossShare: 0 }
const fast: AccessLink = { rttMs: 20, downMbps: 50, upMbps: 10, queueMs: 20, lossShare: 0 }
const distant: AccessLink = { rttMs: 100, downMbps: 200, upMbps: 50, queueMs: 100, lossShare: 0 }
export const warmUpLink: AccessLink = { rttMs: 0, downMbps: 1000, upMbps: 1000, queueMs: 100, lossShare: 0 }

function pageRows(name: string, conditions: Pick<Row, 'link' | 'state'>): Row[] {
  return (['shop', 'docs', 'app'] as const).map(site => ({ name: `${site}-${name}`, site, ...conditions }))
}

export const rows: readonly Row[] = [
  ...pageRows('mobile', { link: mobile }),
  ...pageRows('fast', { link: fast }),
  ...pageRows('mobile-loss', { link: { ...mobile, lossShare: 0.01 } }),
  ...pageRows('fast-loss', { link: { ...fast, lossShare: 0.01 } }),
  { name: 'docs-firefox', site: 'docs', link: mobile, browser: 'firefox' },
  { name: 'download', site: 'download', link: distant },
  ...pageRows('cold', { link: mobile, state: 'cold' }),
  ...pageRows('restarted', { link: mobile, state: 'restarted' }),
]
