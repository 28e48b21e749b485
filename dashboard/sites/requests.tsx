// What the edges counted for a site. They tell only its owner, so the wallet signs the question.

import { useState } from 'preact/hooks'
import type { SiteStatistics } from '../../client/site-statistics.ts'
import { Figures } from '../figure-row.tsx'
import { bytesText, countText } from '../format-text.ts'
import { ActionSteps, useAction } from '../wallet/action.tsx'

export function Requests({ name }: { readonly name: string }) {
  const action = useAction()
  const [found, setFound] = useState<SiteStatistics>()
  const show = async (): Promise<void> => setFound(await action.run<SiteStatistics>('statistics', { name }))
  return (
    <>
      {found ? (
        <Counts found={found} />
      ) : (
        <p class="soft">Only the owner can see this: your wallet signs the request, which costs nothing.</p>
      )}
      <button type="button" disabled={action.isRunning} onClick={show}>
        {found ? 'Count again' : 'Show requests'}
      </button>
      <ActionSteps action={action} />
    </>
  )
}

function Counts({ found: { days, edges, missingEdges } }: { readonly found: SiteStatistics }) {
  const sum = (key: 'requests' | 'bytes' | 'errors'): number => days.reduce((all, day) => all + day[key], 0)
  const busy = days.filter(({ requests }) => requests > 0).reverse()
  return (
    <>
      <Figures
        rows={[
          ['Requests', sum('requests').toLocaleString('en'), `in ${countText(days.length, 'day')}`],
          ['Sent', bytesText(sum('bytes'))],
          ['Errors', sum('errors').toLocaleString('en')],
          ['Edges', `${edges.filter(({ requests }) => requests > 0).length}`, 'served the site'],
        ]}
      />
      {missingEdges.length > 0 && (
        <p class="problem">
          {countText(missingEdges.length, 'edge')} did not answer and is missing in the sums.
        </p>
      )}
      {busy.length > 0 && (
        <table>
          <thead>
            <tr>
              <th>Day</th>
              <th class="number">Requests</th>
              <th class="number">Sent</th>
              <th class="number">Errors</th>
            </tr>
          </thead>
          <tbody>
            {busy.map(({ day, requests, bytes, errors }) => (
              <tr key={day}>
                <td class="day">{day}</td>
                <td class="number">{requests.toLocaleString('en')}</td>
                <td class="number">{bytesText(bytes)}</td>
                <td class="number">{errors.toLocaleString('en')}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </>
  )
}
