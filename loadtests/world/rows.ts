// The rows of `npm run load -- world`.

import { edges, faultRows } from './faults.ts'
import { fullDiskRow } from './full-disk.ts'
import { hourRow, sequencerRow, starvedRow } from './harmless-events.ts'
import { oceanRow } from './ocean.ts'
import { placementRow } from './placement.ts'
import { restartRow } from './restart.ts'
import type { Row } from './row.ts'
import { shieldRow } from './shield.ts'
import { steeringRow } from './steering.ts'

const asia = ['Bangalore', 'Tokyo', 'Sydney'] as const

/** The rows of `--row faults`. */
export const rowsOfFaults: readonly Row[] = [...faultRows, fullDiskRow, starvedRow, sequencerRow]

export const rows: readonly Row[] = [
  steeringRow('continents', 'three edges', edges, [
    'London',
    'Madrid',
    'Toronto',
    'Los Angeles',
    'Sao Paulo',
    ...asia,
  ]),
  // On the globe, Sao Paulo is nearest to Johannesburg, and Frankfurt to Dubai. By cable, they are not.
  steeringRow(
    'detours',
    'four edges and detours',
    [...edges, 'Sao Paulo'],
    ['Stockholm', 'Chicago', 'Lima', 'Johannesburg', 'Nairobi', 'Dubai', 'Seoul', 'Jakarta'],
  ),
  ...rowsOfFaults,
  restartRow(edges, 'Singapore', asia),
  oceanRow,
  shieldRow,
  placementRow,
  hourRow,
]
