// The tabs for the data of a site.

import type { FeaturePages } from '../../dashboard/page/page-parts.tsx'
import { Databases } from './page/databases.tsx'
import { Objects } from './page/objects.tsx'
import { Values } from './page/values.tsx'

export const siteParts: Required<FeaturePages>['siteParts'] = [
  {
    name: 'values',
    title: 'Stored values',
    position: 50,
    Part: Values,
    needs: 'values',
    offer: 'Read and change the values that functions store.',
    // Listing a store would create it, and start its engine.
    findUse: find =>
      find(['values', 'databases', 'objects'], 'site.functions', ({ hasFunctions }) => hasFunctions),
  },
  {
    name: 'databases',
    title: 'Databases',
    position: 51,
    Part: Databases,
    needs: 'values',
    offer: 'Query and restore SQL databases.',
  },
  {
    name: 'objects',
    title: 'Objects',
    position: 52,
    Part: Objects,
    needs: 'values',
    offer: 'Upload and download the files in buckets.',
  },
]
