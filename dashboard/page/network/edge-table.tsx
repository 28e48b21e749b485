// The table of edges: health, load, disk, certificates and version.

import { sizeText } from '../../../base/bytes.ts'
import { periodText } from '../../../client/operations/duration-text.ts'
import type { EdgeOverview } from '../../overviews/edge-summaries.ts'
import { Table } from '../controls/layout.tsx'
import { Badge, Message } from '../controls/states.tsx'
import { rateText } from '../format-text.ts'
import { checksOf, worstOf } from './edge-checks.ts'
import type { Rates } from './request-rates.ts'

interface EdgeTableProps {
  readonly edges: readonly EdgeOverview[]
  readonly rates: Rates
  readonly selected: string | undefined
}

const heads = [
  'Edge',
  'Health',
  'HTTP/s:number optional',
  'DNS/s:number optional',
  'Stored:number optional',
  'Certificates:number optional',
  'Version:optional',
  'Runs for:optional',
]

export function EdgeTable({ edges, rates, selected }: EdgeTableProps) {
  return (
    <Table heads={heads}>
      {edges.map(edge => {
        const { address, number, report } = edge
        const rate = rates[address]
        return (
          <tr key={address} class={address === selected ? 'selected' : ''}>
            <td class="day">
              <span class="soft">{number}</span> <a href={`#network/${address}`}>{address}</a>
            </td>
            <td>
              <Health edge={edge} edges={edges} />
            </td>
            <td class="number optional">{rate && rateText(rate.requests)}</td>
            <td class="number optional">{rate && rateText(rate.queries)}</td>
            <td class="number optional">{report && sizeText(report.content.bytes)}</td>
            <td class="number optional">{report?.certificates}</td>
            <td class="optional">{report?.version}</td>
            <td class="optional">{report && periodText(Date.now() - report.startedAt, 1)}</td>
          </tr>
        )
      })}
    </Table>
  )
}

export function Health({ edge, edges }: Pick<EdgeTableProps, 'edges'> & { readonly edge: EdgeOverview }) {
  const worst = worstOf(checksOf(edge, edges))
  if (worst === undefined) return <Badge tone="good">Serving</Badge>
  const [tone, label] =
    worst.state === 'failed' ? (['bad', 'Problem'] as const) : (['warning', 'Warning'] as const)
  return (
    <>
      <Badge tone={tone}>{edge.report ? label : 'Down'}</Badge> <Message text={worst.what} />
    </>
  )
}
