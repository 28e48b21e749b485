// One site of the visitor: its versions, which can be made live again, its domains and its requests.

import { useCallback, useEffect, useState } from 'preact/hooks'
import type { EdgeOverview } from '../../client/dashboard/edge-summaries.ts'
import type { SiteOverview } from '../../client/dashboard/network-overview.ts'
import type { OwnSite } from '../../client/own-sites.ts'
import { ask } from '../api.ts'
import { timeText } from '../format-text.ts'
import { ActionSteps, useAction } from '../wallet/action.tsx'
import { Domains } from './domains.tsx'
import { Requests } from './requests.tsx'

interface SiteDetailsProps {
  readonly site: OwnSite
  readonly edges: readonly EdgeOverview[]
  readonly onChange: () => void
}

export function SiteDetails({ site, edges, onChange }: SiteDetailsProps) {
  const { name } = site
  const [details, setDetails] = useState<SiteOverview>()
  const [problem, setProblem] = useState('')
  const refresh = useCallback((): void => {
    ask<SiteOverview>('/site', { name }).then(setDetails, (error: Error) => setProblem(error.message))
  }, [name])
  // `site` is another object after each change.
  useEffect(refresh, [refresh, site])
  return (
    <>
      <section class="wide">
        <h2>Versions of {name}</h2>
        {problem && (
          <p class="problem" role="alert">
            {problem}
          </p>
        )}
        {!details && !problem && <p class="none">Reading the versions…</p>}
        {details && <Versions site={details} edgeCount={edges.length} onChange={onChange} />}
      </section>
      <section>
        <h2>Requests of {name}</h2>
        <Requests name={name} />
      </section>
      <section>
        <h2>Domains of {name}</h2>
        <Domains site={site} onChange={onChange} />
      </section>
    </>
  )
}

interface VersionsProps {
  readonly site: SiteOverview
  readonly edgeCount: number
  readonly onChange: () => void
}

function Versions({ site: { name, versions, previews, holders }, edgeCount, onChange }: VersionsProps) {
  const action = useAction()
  const makeLive = async (version: string): Promise<void> => {
    if ((await action.run('make-live', { name, version })) !== undefined) onChange()
  }
  const rows = [
    ...previews.map(({ cid, publishedAt }) => ({ cid, at: publishedAt, state: 'preview' })),
    ...versions.map(({ cid, at }, i) => ({ cid, at, state: i === 0 ? 'live' : '' })),
  ]
  const live = versions[0]?.cid
  if (rows.length === 0) return <p class="none">{name} has never had a site.</p>
  return (
    <>
      {live && (
        <p class="soft">
          {holders.length} of {edgeCount} edges store all of the live version.
        </p>
      )}
      <table>
        <thead>
          <tr>
            <th>Published</th>
            <th>State</th>
            <th class="optional">Version</th>
            <td />
          </tr>
        </thead>
        <tbody>
          {rows.map(({ cid, at, state }) => (
            <tr key={`${cid} ${at}`}>
              <td>{timeText(at)}</td>
              <td class={state === 'live' ? 'good' : ''}>{cid ? state || 'earlier' : 'no site'}</td>
              <td class="hash optional">{cid}</td>
              <td class="number">
                {cid && cid !== live && (
                  <button type="button" disabled={action.isRunning} onClick={() => makeLive(cid)}>
                    Make live
                  </button>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <ActionSteps action={action} />
    </>
  )
}
