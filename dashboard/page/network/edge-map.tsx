// The map: a circle for each edge, larger with its requests. A click shows the round trips of one edge.

import { useRef } from 'preact/hooks'
import { type EdgeOverview, isUp } from '../../overviews/edge-summaries.ts'
import { msText } from '../format-text.ts'
import { layOut, type Point, spreadOver } from './map-layout.ts'
import type { Rates } from './request-rates.ts'

interface EdgeMapProps {
  readonly edges: readonly EdgeOverview[]
  readonly rates: Rates
  readonly selected: string | undefined
  readonly select: (address: string | undefined) => void
  /** Addresses in a DNS answer. */
  readonly named: readonly string[] | undefined
  /** In the units of the drawing, which is scaled to its card. */
  readonly width: number
}

const heightMin = 240
const margin = 30
/** Between the centres of two circles, so that their numbers can be read. */
const gap = 38
/** With more edges, lines between all of them would hide the circles. */
const linkedMax = 16

export function EdgeMap({ edges, rates, selected, select, named, width }: EdgeMapProps) {
  const height = Math.max(heightMin, width / 2)
  const points = useRef<readonly Point[]>([])
  const rttOf = (from: number, to: number): number | undefined =>
    edges[from]?.report?.rttMs[edges[to]!.address]
  if (edges.length === 0) return <p class="none">No edge is known yet.</p>
  points.current = layOut(edges.length, rttOf, points.current)
  const size = [width - 2 * margin, height - 2 * margin] as const
  const at = spreadOver(size, points.current, gap).map(([x, y]) => ({ x: margin + x, y: margin + y }))
  const chosen = new Set(named)
  const from = edges.findIndex(({ address }) => address === selected)
  const links = edges.flatMap((_, i) =>
    edges.flatMap((_, k) => {
      const isShown = from >= 0 ? i === from : i < k && edges.length <= linkedMax
      const ms = rttOf(i, k) ?? rttOf(k, i)
      return isShown && i !== k && ms !== undefined ? [{ i, k, ms }] : []
    }),
  )
  return (
    <>
      {/* biome-ignore lint/a11y/useSemanticElements: SVG has no fieldset. */}
      <svg viewBox={`0 0 ${width} ${height}`} role="group" aria-label="Map of the edges">
        {links.map(({ i, k, ms }) => (
          <g key={`${i}-${k}`}>
            <line x1={at[i]!.x} y1={at[i]!.y} x2={at[k]!.x} y2={at[k]!.y} />
            {from >= 0 && (
              <text class="rtt" x={(at[i]!.x + at[k]!.x) / 2} y={(at[i]!.y + at[k]!.y) / 2 - 4}>
                {msText(ms)}
              </text>
            )}
          </g>
        ))}
        {edges.map((edge, i) => {
          const { address, number } = edge
          const busy = (rates[address]?.requests ?? 0) + (rates[address]?.queries ?? 0)
          const state = !isUp(edge) ? 'down' : chosen.has(address) ? 'chosen' : 'up'
          const isSelected = address === selected
          return (
            <g key={address} transform={`translate(${at[i]!.x} ${at[i]!.y})`}>
              {/* biome-ignore lint/a11y/useValidAnchor: a link is the only SVG element that takes the focus. */}
              <a
                href="#edge"
                class={`edge ${state}`}
                aria-label={`Edge ${number}, ${address}, ${isUp(edge) ? 'answers' : 'does not answer'}`}
                aria-current={isSelected}
                onClick={event => {
                  event.preventDefault()
                  select(isSelected ? undefined : address)
                }}
              >
                <circle r={13 + Math.min(16, 4 * Math.log10(1 + busy))} />
                <text dy="5">{number}</text>
              </a>
            </g>
          )
        })}
      </svg>
      <p class="legend">
        <span class="dot good">in the DNS answer</span>
        <span class="dot accent">not in it</span>
        <span class="dot bad">down</span>
        <span class="soft">Select an edge to see its round trips.</span>
      </p>
    </>
  )
}
