// A map of the world with a line from each country to the edges that served it.
//
// land.json has the coasts of Natural Earth (1:110m, public domain, https://www.naturalearthdata.com) as SVG paths,
// simplified and rounded to whole degrees east and south. All other positions are percentages, so that markers and
// text keep their size on a phone.

import { placeOfCountry } from '../../../base/geography/countries.ts'
import { distanceKm, type Place } from '../../../base/geography/globe.ts'
import type { CountryTraffic } from '../../../client/usage/country-traffic.ts'
import land from './land.json' with { type: 'json' }

export interface PlacedEdge extends Place {
  readonly address: string
  readonly number: number | undefined
}

interface WorldMapProps {
  readonly countries: readonly (CountryTraffic & { readonly name: string })[]
  readonly edges: readonly PlacedEdge[]
}

/** Latitude of the upper border, and the height in degrees. Antarctica is left out. */
const north = 84
const height = 142
/** Edges within this distance share a label, because their own would overlap. */
const labelKm = 2000
const fastMs = 50
const slowMs = 150

const colourOf = (ms: number): string => (ms < fastMs ? 'good' : ms < slowMs ? 'warning' : 'bad')
const xOf = ({ longitude }: Place, turns = 0): string => `${100 * ((longitude + 180) / 360 + turns)}%`
const yOf = ({ latitude }: Place): string => `${(100 * (north - latitude)) / height}%`

export function WorldMap({ countries, edges }: WorldMapProps) {
  const placed = countries.flatMap(country => {
    const place = placeOfCountry(country.country)
    return place === undefined ? [] : { ...country, place }
  })
  const radiusOf = (requests: number) => `${0.6 + 0.8 * Math.sqrt(requests / countries[0]!.requests)}%`
  const labels = Map.groupBy(edges, edge => edges.find(other => distanceKm(edge, other) < labelKm)!)
  return (
    <>
      <svg class="world" role="img" aria-label="Map of the countries and edges in the table below">
        <svg viewBox={`-180 ${-north} 360 ${height}`} preserveAspectRatio="none" aria-hidden="true">
          <path d={land.join('')} />
        </svg>
        {placed.flatMap(({ country, place, edges: served }) =>
          served.map(({ address, share, roundTripMs }) => {
            const to = edges.find(edge => edge.address === address)
            return to && <Link key={`${country} ${address}`} from={place} {...{ to, share, roundTripMs }} />
          }),
        )}
        {placed.map(({ name, requests, place }) => (
          <circle key={name} cx={xOf(place)} cy={yOf(place)} r={radiusOf(requests)}>
            <title>{name}</title>
          </circle>
        ))}
        {edges.map(edge => (
          <rect key={edge.address} x={xOf(edge)} y={yOf(edge)} width="8" height="8">
            <title>{edge.address}</title>
          </rect>
        ))}
        {Array.from(labels, ([first, near]) => (
          <text key={first.address} x={xOf(first)} y={yOf(first)} dy="-10">
            {near.length > 3 ? `${near.length} edges` : near.map(({ number }) => number).join(', ')}
          </text>
        ))}
      </svg>
      <p class="legend">
        <span class="dot accent">country</span>
        <span>■ edge</span>
        <span class="good">━ under {fastMs} ms</span>
        <span class="warning">━ under {slowMs} ms</span>
        <span class="bad">━ slower</span>
        <span class="soft">━ not measured</span>
      </p>
    </>
  )
}

function Link(props: { from: Place; to: Place; share: number; roundTripMs: number | undefined }) {
  const { from, to, share, roundTripMs } = props
  // The shorter way may cross the date line. The link then leaves the map on one side, and enters it on the other.
  const turns = Math.round((from.longitude - to.longitude) / 360)
  return (
    <g class={roundTripMs === undefined ? 'soft' : colourOf(roundTripMs)} stroke-width={0.5 + 2 * share}>
      <line x1={xOf(from)} y1={yOf(from)} x2={xOf(to, turns)} y2={yOf(to)} />
      {turns !== 0 && <line x1={xOf(from, -turns)} y1={yOf(from)} x2={xOf(to)} y2={yOf(to)} />}
    </g>
  )
}
