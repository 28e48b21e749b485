// The edges that served each country, with their shares and round trips, as a map and a table.

import { useState } from 'preact/hooks'
import { shareText } from '../../../base/text/share-text.ts'
import type { SiteStatistics } from '../../../client/usage/site-statistics.ts'
import { Card, Table } from '../controls/layout.tsx'
import { msText, numberText } from '../format-text.ts'
import { useNetwork } from '../network/network-state.tsx'
import { CountrySource } from './country-source.tsx'
import { WorldMap } from './world-map.tsx'

const heads = ['Country and edge', 'Requests:number optional', 'Share:number', 'Round trip:number']
const method =
  'An edge lists a country once it has seen five IP addresses from it in a day. ' +
  'Round-trip times cover recent weeks and all sites.'
const countriesShown = 8
const regions = new Intl.DisplayNames('en', { type: 'region' })

export function Countries({ statistics }: { readonly statistics: SiteStatistics }) {
  const [isWhole, showAll] = useState(false)
  const numbers = new Map(useNetwork().edges.map(({ address, number }) => [address, number]))
  const countries = statistics.countries.map(one => ({ ...one, name: regions.of(one.country)! }))
  const shown = isWhole ? countries : countries.slice(0, countriesShown)
  const placed = statistics.edges.flatMap(({ address, place }) =>
    place === undefined ? [] : { address, number: numbers.get(address), ...place, radiusKm: 0 },
  )
  const unplaced = statistics.edges.filter(({ place }) => place === undefined).map(({ address }) => address)
  return (
    <Card class="wide" title="Countries" note={method}>
      {countries.length > 0 && <WorldMap countries={countries} edges={placed} />}
      {countries.length > 0 && unplaced.length > 0 && (
        <p class="soft breaks">Edges that report no place are not on the map: {unplaced.join(', ')}</p>
      )}
      <Table heads={heads} empty={<p class="none">None so far.</p>}>
        {shown.flatMap(({ name, requests: total, edges }) => [
          <tr key={name}>
            <td>
              <b>{name}</b>
            </td>
            <td class="number optional">{numberText(total)}</td>
            <td colSpan={2} />
          </tr>,
          ...edges.map(({ address, requests, roundTripMs }) => (
            <tr key={`${name} ${address}`} class="served">
              <td class="breaks">
                <span class="soft">{numbers.get(address)}</span>&nbsp;{address}
              </td>
              <td class="number optional">{numberText(requests)}</td>
              <td class="number">{shareText(requests, total)}</td>
              <td class="number">{roundTripMs === undefined ? '–' : msText(roundTripMs)}</td>
            </tr>
          )),
        ])}
      </Table>
      {countries.length > countriesShown && (
        <button type="button" class="link" onClick={() => showAll(!isWhole)}>
          {isWhole ? 'Show fewer' : `Show all ${countries.length}`}
        </button>
      )}
      <CountrySource />
    </Card>
  )
}
