// Collects what the features add to the page.

import * as features from '../../features/pages.tsx'
import type { FeaturePages } from './page-parts.tsx'

const all = Object.values<FeaturePages>(features)
export const featurePages = new Map(all.flatMap(({ pages = {} }) => Object.entries(pages)))
export const featureParts = all
  .flatMap(({ siteParts = [] }) => siteParts)
  .sort((a, b) => a.position - b.position)
