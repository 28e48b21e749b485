// The pages about what an owner spends, and what an edge earns.

import type { FeaturePages } from '../../dashboard/page/page-parts.tsx'
import { Earnings } from './page/earnings.tsx'
import { Spending } from './page/spending.tsx'

export const pages: Required<FeaturePages>['pages'] = {
  spending: { title: 'Spending', network: 'open', Page: Spending },
  earnings: { title: 'Earnings', network: 'open', Page: Earnings },
}
