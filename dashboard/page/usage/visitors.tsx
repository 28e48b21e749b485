// The visitors, page views, bots and referrers of a site, by day.

import { shareText } from '../../../base/text/share-text.ts'
import type { SiteStatistics } from '../../../client/usage/site-statistics.ts'
import { Card, Table } from '../controls/layout.tsx'
import { Shares } from '../controls/lists.tsx'
import { numberText } from '../format-text.ts'

const heads = ['Day', 'Visitors:number', 'Page views:number', 'Bots:number', 'Top referrer:optional']
const method =
  'Visitors are estimated from IP address and browser, once a day and to within about 2 %, ' +
  'without a script or a cookie. A page view is an HTML page sent to a visitor. ' +
  'Bots are detected by User-Agent, and shown as a share of all pages.'

export function Visitors({ statistics: { days, referrers } }: { readonly statistics: SiteStatistics }) {
  const shown = days.slice(days.findIndex(({ requests }) => requests > 0)).reverse()
  return (
    <>
      <Card class="wide" title="Visitors" note={method}>
        <Table heads={heads}>
          {shown.map(({ day, visitors, pageViews, botViews, referrers }) => (
            <tr key={day}>
              <td>{day}</td>
              <td class="number">{numberText(visitors)}</td>
              <td class="number">{numberText(pageViews)}</td>
              <td class="number">{shareText(botViews, pageViews + botViews)}</td>
              <td class="optional text">{referrers[0]?.host}</td>
            </tr>
          ))}
        </Table>
      </Card>
      <Card class="wide" title="Referrers" note="Page views by the site that linked to the page.">
        <Shares
          none="None so far."
          rows={referrers.map(({ host, pageViews }) => ({
            title: host,
            amount: pageViews,
            text: numberText(pageViews),
          }))}
        />
      </Card>
    </>
  )
}
