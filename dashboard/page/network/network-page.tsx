// The edges of a network: their health and load, a map, and those that DNS names for a client.

import { useState } from 'preact/hooks'
import { sizeText } from '../../../base/bytes.ts'
import { devnetSite } from '../../overviews/devnet-overview.ts'
import { type EdgeFigures, isUp } from '../../overviews/edge-summaries.ts'
import { Card, Heading } from '../controls/layout.tsx'
import { Figures } from '../figure-row.tsx'
import { rateText, suffixText } from '../format-text.ts'
import { isSite } from '../network-source.ts'
import { DevnetPanel } from './devnet-panel.tsx'
import { Answer, useDnsAnswer } from './dns-answer.tsx'
import { checksOf, worstOf } from './edge-checks.ts'
import { EdgeMap } from './edge-map.tsx'
import { EdgeTable } from './edge-table.tsx'
import { useNetwork } from './network-state.tsx'
import type { Rates } from './request-rates.ts'

export function NetworkPage() {
  const { edges, suffix, history, isDevnet } = useNetwork()
  const [selected, select] = useState<string>()
  const dns = useDnsAnswer(isDevnet ? devnetSite : `${suffix}.`)
  const rates = history.at(-1)?.rates ?? {}
  const note = isSite && 'This page is a site of the network, and reads public data only.'
  const map = (named: readonly string[] | undefined) =>
    edges.length > 1 && (
      <Card class="map" title="Map" note="Distances are predicted round trips.">
        <EdgeMap
          edges={edges}
          rates={rates}
          selected={selected}
          select={select}
          named={named}
          width={isDevnet ? 380 : 600}
        />
      </Card>
    )
  return (
    <>
      <Heading title={`Network ${suffixText(suffix)}`} note={note} />
      <div class="grid">
        {isDevnet ? <DevnetPanel map={map} /> : <EdgeHealth rates={rates} selected={selected} />}
        {!isDevnet && map(dns.answer?.addresses)}
        <Card
          class={edges.length > 1 && !isDevnet ? '' : 'wide'}
          title="Which edges does a client get?"
          note={
            isDevnet &&
            'One of the edges answers, with its own ratings. They can differ from the lowest ones above.'
          }
        >
          <Answer {...dns} />
        </Card>
      </div>
    </>
  )
}

function EdgeHealth({ rates, selected }: { readonly rates: Rates; readonly selected: string | undefined }) {
  const { edges, history } = useNetwork()
  const troubled = edges.filter(edge => worstOf(checksOf(edge, edges))).length
  const sumOf = (of: (report: EdgeFigures) => number): number =>
    edges.reduce((sum, { report }) => sum + (report ? of(report) : 0), 0)
  const rateOf = (kind: 'requests' | 'queries'): string =>
    history.length === 0 ? '…' : rateText(Object.values(rates).reduce((sum, rate) => sum + rate[kind], 0))
  return (
    <>
      <section class="wide" aria-label="Sums">
        <Figures
          rows={[
            [
              'Edges',
              `${edges.filter(isUp).length} of ${edges.length}`,
              troubled === 0 ? 'no problem is known' : `${troubled} with a problem`,
            ],
            ['Requests', rateOf('requests'), 'each second'],
            ['DNS queries', rateOf('queries'), 'each second'],
            [
              'Stored',
              sizeText(sumOf(({ content }) => content.bytes)),
              `of ${sizeText(sumOf(({ content }) => content.bytesMax))}`,
            ],
          ]}
        />
      </section>
      <Card class="wide" title="Edges">
        <EdgeTable edges={edges} rates={rates} selected={selected} />
      </Card>
    </>
  )
}
