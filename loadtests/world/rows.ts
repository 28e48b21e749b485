// The rows of `npm run load -- world`.

import { oceanRow } from './ocean.ts'
import { type Area, failoverRow, restartRow } from './outages.ts'
import { placementRow } from './placement.ts'
import type { Row } from './row.ts'
import { steeringRow } from './steering.ts'

const edges = ['Frankfurt', 'New York', 'Singapore'] as const
const asia: Area = { edges, edge: 'Singapore', visitors: ['Bangalore', 'Tokyo', 'Sydney'] }

export const rows: readonly Row[] = [
  steeringRow('continents', 'three edges', edges, [
    'London',
    'Madrid',
    'Toronto',
    'Los Angeles',
    'Sao Paulo',
    ...asia.visitors,
  ]),
  // On the globe, Sao Paulo is nearest to Johannesburg, and Frankfurt to Dubai. By cable, they are not.
  steeringRow(
    'detours',
    'four edges and detours',
    [...edges, 'Sao Paulo'],
    ['Stockholm', 'Chicago', 'Lima', 'Johannesburg', 'Nairobi', 'Dubai', 'Seoul', 'Jakarta'],
  ),
  failoverRow(asia),
  restartRow(asia),
  oceanRow,
  placementRow,
]
