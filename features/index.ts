// The list of the optional features, in the order in which an edge opens them. The other files of this folder list what
// they add to the other programs. To remove a feature, delete its folder, and each line here that names the folder.

import type { Feature } from '../services/feature.ts'

export const features: Readonly<Record<string, Feature>> = {
  stores: { load: () => import('./stores/edge.ts') },
  functions: { needs: ['stores'], load: () => import('./functions/edge.ts') },
  containers: { load: () => import('./containers/edge.ts') },
  discovery: { early: () => import('./discovery/edge.ts'), load: () => import('./discovery/edge.ts') },
  ipfs: { load: () => import('./ipfs/edge.ts') },
  partners: { standby: () => import('./partners/edge.ts') },
  payments: { early: () => import('./payments/edge.ts') },
}
