// The table of edges: state, load and content.

import { type EdgeOverview, isUp } from '../client/dashboard/edge-summaries.ts'
import { bytesText, durationText, rateText } from './format-text.ts'
import type { Rates } from './request-rates.ts'

interface EdgeTableProps {
  readonly edges: readonly EdgeOverview[]
  readonly rates: Rates
  readonly selected: string | undefined
  readonly select: (address: string | undefined) => void
}

export function EdgeTable({ edges, rates, selected, select }: EdgeTableProps) {
  return (
    <table>
      <thead>
        <tr>
          <th>Edge</th>
          <th>State</th>
          <th class="number">HTTP/s</th>
          <th class="number">DNS/s</th>
          <th class="number optional">Stored</th>
          <th class="number optional">Memory</th>
          <th class="number optional">Block</th>
          <th class="optional">Runs for</th>
        </tr>
      </thead>
      <tbody>
        {edges.map(edge => {
          const { address, number, report } = edge
          const rate = rates[address]
          return (
            <tr key={address} class={address === selected ? 'selected' : ''} onClick={() => select(address)}>
              <td>
                {number} <span class="soft">{address}</span>
              </td>
              <td class={isWell(edge) ? 'good' : 'bad'}>{stateText(edge)}</td>
              <td class="number">{rate ? rateText(rate.requests) : ''}</td>
              <td class="number">{rate ? rateText(rate.queries) : ''}</td>
              <td class="number optional">{report && bytesText(report.content.bytes)}</td>
              <td class="number optional">{report && bytesText(report.memoryBytes)}</td>
              <td class="number optional">{report?.chain.height}</td>
              <td class="optional">{report && durationText(Date.now() - report.startedAt)}</td>
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}

function isWell(edge: EdgeOverview): boolean {
  const { report } = edge
  if (report === undefined) return isUp(edge)
  return report.closedPorts.length === 0 && report.chain.healthy
}

function stateText({ report, seen, isUnread = false }: EdgeOverview): string {
  if (report === undefined && isUnread)
    return seen.alive > 0 ? 'alive, as another edge sees it' : 'not alive, as another edge sees it'
  if (report === undefined)
    return seen.by === 0
      ? 'does not answer'
      : `does not answer; ${seen.alive} of ${seen.by} edges think it is alive`
  if (report.closedPorts.length > 0) return `other edges cannot reach ${report.closedPorts.join(', ')}`
  return report.chain.healthy ? 'serves' : 'serves known names; the chain is out of reach'
}
