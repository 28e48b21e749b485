// What sites used in the last 30 days, in INXT: a bar for each day, the sums of each site and service, and a row for
// each day, site and service, which opens to the receipts behind it.

import { useState } from 'preact/hooks'
import { Chart } from '../../../dashboard/page/controls/chart.tsx'
import { Table } from '../../../dashboard/page/controls/layout.tsx'
import { Shares } from '../../../dashboard/page/controls/lists.tsx'
import { inxtText } from '../../../dashboard/page/format-amounts.ts'
import type { Receipt, UseOfDay } from '../overviews/payment-sums.ts'
import { barsOf, sumsByCause } from './day-sums.ts'

interface UseByDayProps {
  readonly rows: readonly UseOfDay[]
  readonly label: string
}

const rowsShown = 12
const keyOf = ({ day, site, service }: UseOfDay): string => `${day} ${site} ${service}`

export function UseByDay({ rows, label }: UseByDayProps) {
  const [opened, open] = useState<string>()
  const [isWhole, showAll] = useState(false)
  const shown = isWhole ? rows : rows.slice(0, rowsShown)
  return (
    <>
      <div class="pair">
        <DayChart rows={rows} label={label} />
        <Causes rows={rows} />
      </div>
      <Table heads={['Day', 'Site', 'Service', 'INXT:number']}>
        {shown.flatMap(row => {
          const isOpen = keyOf(row) === opened
          const toggle = (): void => open(isOpen ? undefined : keyOf(row))
          return [
            <tr key={keyOf(row)}>
              <td class="day">{row.day}</td>
              <td>{row.site}</td>
              <td>{row.service}</td>
              <td class="number">
                {row.receipts === undefined ? (
                  inxtText(row.wei)
                ) : (
                  <button type="button" class="opens" aria-expanded={isOpen} onClick={toggle}>
                    {inxtText(row.wei)}
                    <span class="hidden"> INXT, receipts</span>
                  </button>
                )}
              </td>
            </tr>,
            isOpen && (
              <tr key={`${keyOf(row)} receipts`} class="receipts">
                <td colspan={4}>
                  <Receipts receipts={row.receipts ?? []} />
                </td>
              </tr>
            ),
          ]
        })}
      </Table>
      {rows.length > shown.length && (
        <button type="button" onClick={() => showAll(true)}>
          Show all {rows.length} rows
        </button>
      )}
    </>
  )
}

const daysShown = 30

function DayChart({ rows, label }: UseByDayProps) {
  const days = barsOf(rows, Date.now(), daysShown)
  return (
    <Chart
      label={label}
      step="day"
      times={days.map(({ day }) => Date.parse(day))}
      series={[{ label: 'INXT', colour: 'accent', values: days.map(({ wei }) => Number(wei) / 1e18) }]}
      valueText={value => inxtText(`${BigInt(Math.round(value * 1e9)) * 10n ** 9n}`)}
    />
  )
}

function Causes({ rows }: Pick<UseByDayProps, 'rows'>) {
  const shares = sumsByCause(rows).map(({ site, service, wei, share }) => ({
    title: site,
    note: service,
    amount: share,
    text: inxtText(wei),
  }))
  return (
    <div>
      <Shares rows={shares} none="" />
    </div>
  )
}

function Receipts({ receipts }: { readonly receipts: readonly Receipt[] }) {
  return (
    <ul class="files">
      {receipts.map(({ edge, unit, amount, wei }) => (
        <li key={`${edge} ${unit}`}>
          {inxtText(wei)} INXT for {amount.toLocaleString('en')} {unit}, as {edge} counted it
        </li>
      ))}
    </ul>
  )
}
