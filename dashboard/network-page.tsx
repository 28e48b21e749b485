// The edges of a network, those that DNS names for a reader, and the versions of a site.

import { useEffect, useRef, useState } from 'preact/hooks'
import type { WhyResponse } from '../base/api/edge.ts'
import type { NetworkOverview } from '../client/dashboard/edge-summaries.ts'
import { Answer } from './dns-answer.tsx'
import { EdgeMap } from './edge-map.tsx'
import { EdgeTable } from './edge-table.tsx'
import { isSite } from './network-source.ts'
import { type Rates, ratesBetween } from './request-rates.ts'
import { Site } from './site-versions.tsx'

export interface Sample {
  /** The time is in ms of a steady clock. */
  readonly at: number
  readonly overview: NetworkOverview
}

export function Network({ sample }: { readonly sample: Sample | undefined }) {
  const last = useRef<Sample>(undefined)
  const [rates, setRates] = useState<Rates>({})
  const [selected, select] = useState<string>()
  const [answer, setAnswer] = useState<WhyResponse>()
  useEffect(() => {
    if (sample && last.current && sample !== last.current) setRates(ratesBetween(last.current, sample))
    last.current = sample
  }, [sample])
  const edges = sample?.overview.edges ?? []
  return (
    <div class="grid">
      <section class="map">
        <h2>Edges, placed by the round trips between them</h2>
        <EdgeMap edges={edges} rates={rates} selected={selected} select={select} answer={answer} />
      </section>
      <section>
        <h2>Which edges does a reader get?</h2>
        <Answer answer={answer} setAnswer={setAnswer} />
      </section>
      <section class="wide">
        <EdgeTable edges={edges} rates={rates} selected={selected} select={select} />
      </section>
      {!isSite && (
        <section class="wide">
          <h2>Versions of a site</h2>
          <Site edges={edges} />
        </section>
      )}
    </div>
  )
}
