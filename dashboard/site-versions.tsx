// The versions of one site, and how many edges store the live one.

import { useState } from 'preact/hooks'
import type { EdgeOverview } from '../client/dashboard/edge-summaries.ts'
import type { SiteOverview } from '../client/dashboard/network-overview.ts'
import { ask } from './api.ts'
import { timeText } from './format-text.ts'

export function Site({ edges }: { readonly edges: readonly EdgeOverview[] }) {
  const [site, setSite] = useState<SiteOverview>()
  const [problem, setProblem] = useState('')
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    const { name } = Object.fromEntries(new FormData(event.currentTarget as HTMLFormElement))
    try {
      setSite(await ask<SiteOverview>('/site', { name: `${name}` }))
      setProblem('')
    } catch (error) {
      setSite(undefined)
      setProblem((error as Error).message)
    }
  }
  return (
    <>
      <form onSubmit={submit}>
        <label>
          Site <input name="name" defaultValue="welcome" required size={14} />
        </label>
        <button type="submit">Show</button>
      </form>
      {problem && (
        <p class="problem" role="alert">
          {problem}
        </p>
      )}
      {site && site.versions.length === 0 && <p class="none">{site.name} has never had a site.</p>}
      {site && site.versions.length > 0 && (
        <>
          <p>
            {site.holders.length} of {edges.length} edges store all of the live version.
          </p>
          <table>
            <thead>
              <tr>
                <th>Published</th>
                <th>Version</th>
                <th class="number optional">Block</th>
                <th class="optional">By</th>
              </tr>
            </thead>
            <tbody>
              {site.versions.map(({ cid, at, block, by }, i) => (
                <tr key={block}>
                  <td>
                    {timeText(at)}
                    {i === 0 && <b class="good"> live</b>}
                  </td>
                  <td class="hash">{cid ?? 'no site'}</td>
                  <td class="number optional">{block}</td>
                  <td class="hash optional">{by}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </>
      )}
    </>
  )
}
