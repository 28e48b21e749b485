// The first part of a site's page: its live version, its health, and its recent traffic.

import { sizeText } from '../../../base/bytes.ts'
import { agoText } from '../../../client/operations/duration-text.ts'
import { neverExpires } from '../../../registry-contract/names/name-expiry.ts'
import { Card, Facts, SiteLink } from '../controls/layout.tsx'
import { Checks } from '../controls/lists.tsx'
import { Empty, Loading, Problem } from '../controls/states.tsx'
import { dayText, timeText } from '../format-text.ts'
import { useNetwork } from '../network/network-state.tsx'
import { useLiveSettings } from '../publish/publication-settings.tsx'
import { VersionSource } from '../publish/versions.tsx'
import { TrafficSummary, useTraffic } from '../usage/traffic.tsx'
import { Read, useOperation } from '../wallet/use-operation.tsx'
import { useAccountName } from '../wallet/visitor.tsx'
import { Targets } from './site-health.tsx'
import { isPublished, type SiteProps, useVersions } from './site-state.tsx'

export function Overview(props: SiteProps) {
  const { name } = props.site
  const isLive = isPublished(props.site)
  const health = useOperation('site.check', isLive ? { site: name } : undefined, { repeatMs: Infinity })
  return (
    <>
      <Targets matches={({ site }) => site === name} />
      <Card
        class={isLive ? '' : 'wide'}
        title="Live version"
        tools={<a href={`#sites/${name}/versions`}>All versions</a>}
      >
        <LiveVersion {...props} />
      </Card>
      {isLive && (
        <Card title="Health">
          <Read of={health} what="checks">
            {checks => <Checks checks={checks} />}
          </Read>
        </Card>
      )}
      {props.site.actions.includes('statistics') && <LastWeek name={name} />}
    </>
  )
}

function LastWeek({ name }: { readonly name: string }) {
  const traffic = useTraffic(name, 7)
  return (
    <Card class="wide" title="The last 7 days" tools={<a href={`#sites/${name}/traffic`}>More figures</a>}>
      <Read of={traffic} what="traffic">
        {statistics => <TrafficSummary statistics={statistics} />}
      </Read>
    </Card>
  )
}

function LiveVersion(props: SiteProps) {
  const { name, domains, expiresAt, actions, publishers = [] } = props.site
  const { answer, problem, retry } = useVersions(props)
  const { edges } = useNetwork()
  const nameOf = useAccountName()
  const { countries } = useLiveSettings(isPublished(props.site) ? name : undefined)
  if (answer === undefined) return problem ? <Problem text={problem} retry={retry} /> : <Loading />
  const [live] = answer.versions
  if (live === undefined || !isPublished(live))
    return (
      <Empty title="Nothing is published">
        {actions.includes('publish') && <p>Publish a folder{live && ', or restore an earlier version'}.</p>}
      </Empty>
    )
  return (
    <Facts
      rows={[
        ['Version', <VersionSource key="source" version={live} />],
        [
          'Published',
          <span
            key="at"
            title={timeText(live.at)}
          >{`${agoText(live.at)} by ${nameOf(live.by, live.byName)}`}</span>,
        ],
        live.bytes !== null && ['Stored size', sizeText(live.bytes)],
        live.url !== null && ['Its own address', <SiteLink key="url" url={live.url} />],
        live.cid !== null && ['Storage', `${answer.holders.length} of ${edges.length} edges store all of it`],
        (domains.length > 0 || actions.includes('manage')) && [
          'Domains',
          <a key="domains" href={`#sites/${name}/domains`}>
            {domains.join(', ') || 'Add a domain'}
          </a>,
        ],
        !!countries && ['Only edges in', countries],
        publishers.length > 0 && ['Publishers', publishers.join(', ')],
        !neverExpires(expiresAt) && ['Registered until', dayText(expiresAt)],
      ]}
    />
  )
}
