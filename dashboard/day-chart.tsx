// One bar for each of the last 30 days.

import type { UseOfDay } from '../client/dashboard/payment-sums.ts'
import { BarChart } from './bar-chart.tsx'
import { barsOf, inxtText } from './format-amounts.ts'

const daysShown = 30

export function DayChart({ rows, label }: { readonly rows: readonly UseOfDay[]; readonly label: string }) {
  const days = barsOf(rows, Date.now(), daysShown)
  const bars = days.map(({ day, wei, height }) => ({ title: `${day}: ${inxtText(wei)} INXT`, height }))
  return <BarChart bars={bars} label={label} from={days[0]!.day} to={days.at(-1)!.day} />
}
