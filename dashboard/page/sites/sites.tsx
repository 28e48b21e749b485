// The pages below `#sites`: the list, a new site, and one site with its parts.

import type { VNode } from 'preact'
import type { ListedSite } from '../../overviews/network-overview.ts'
import { Icon } from '../controls/icon.tsx'
import { Card, Heading, SiteLink } from '../controls/layout.tsx'
import { OnChange } from '../controls/on-change.tsx'
import { SiteRights } from '../controls/site-rights.tsx'
import { Empty, Loading, Message, Problem } from '../controls/states.tsx'
import { featureParts } from '../feature-pages.tsx'
import { sentenceText } from '../format-text.ts'
import type { SitePart } from '../page-parts.tsx'
import { Origin } from '../proxy/origin.tsx'
import { NewVersion } from '../publish/publish.tsx'
import { Versions } from '../publish/versions.tsx'
import { Logs } from '../request-log/logs.tsx'
import { Rules } from '../rules/rules.tsx'
import { Secrets } from '../secrets/secrets.tsx'
import { Traffic } from '../usage/traffic.tsx'
import { useAnswer, useRound } from '../use-polling.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { Domains } from './domains.tsx'
import { NewSite } from './new-site.tsx'
import { Overview } from './overview.tsx'
import { Settings } from './settings.tsx'
import { HealthNotice, WithHealth } from './site-health.tsx'
import { SiteList } from './site-list.tsx'
import { SiteRecords } from './site-records.tsx'
import { isPublished, type SiteProps, SiteState, useServing } from './site-state.tsx'
import { useUsedParts } from './used-parts.tsx'

/** No label of a site has an underscore. */
const newSite = '_new'
const repeatMs = 30_000

const allParts: readonly SitePart[] = [
  { name: 'overview', title: 'Overview', Part: Overview },
  { name: 'versions', title: 'Versions', Part: Versions },
  { name: 'traffic', title: 'Traffic', Part: Traffic, needs: 'statistics' },
  { name: 'logs', title: 'Logs', Part: Logs, needs: 'logs' },
  { name: 'rules', title: 'Rules', Part: Rules, needs: 'logs' },
  { name: 'domains', title: 'Domains', Part: Domains },
  { name: 'settings', title: 'Settings', Part: Settings, needs: 'publish' },
  {
    name: 'dns',
    title: 'DNS records',
    Part: SiteRecords,
    offer: 'Edit the records of the domains that show this site.',
  },
  {
    name: 'origin',
    title: 'Origin and cache',
    Part: Origin,
    offer: 'Forward requests to a server of yours, and cache its responses.',
  },
  {
    name: 'secrets',
    title: 'Secrets and keys',
    Part: Secrets,
    needs: 'secretNames',
    offer: 'Give secrets to functions, and create keys that publish or purge.',
  },
  ...featureParts,
  { name: 'more', title: 'More', Part: More },
  { name: 'publish', title: 'Publish', Part: NewVersion, needs: 'publish' },
]

const partsOf = ({ actions }: ListedSite): SitePart[] =>
  allParts
    .filter(part => part === allParts.find(({ name }) => name === part.name))
    .filter(({ needs }) => needs === undefined || actions.includes(needs))

export function Sites({ route }: { readonly route: readonly string[] }) {
  return (
    <WithHealth>
      <SitesPage route={route} />
    </WithHealth>
  )
}

function SitesPage({ route: [name, ...route] }: { readonly route: readonly string[] }) {
  const isViewer = useVisitor().visitor!.rights?.role === 'viewer'
  if (name === undefined) return <SiteList />
  if (name === newSite) return isViewer ? <SiteList /> : <NewSite />
  return <Site key={name} name={name} route={route} />
}

function Site({ name, route }: { readonly name: string; readonly route: readonly string[] }) {
  const [part = 'overview', ...below] = route
  const [round, reload] = useRound()
  const { visitor, rightsRound } = useVisitor()
  const query = new URLSearchParams({ owner: visitor!.address, name })
  const { answer: site, problem } = useAnswer<ListedSite | null>(
    '/own-site',
    `${query}`,
    round + rightsRound,
    repeatMs,
  )
  if (site === undefined) return problem ? <Problem text={problem} retry={reload} /> : <Loading />
  if (site !== null) {
    const known = partsOf(site).find(one => one.name === part) ?? allParts[0]!
    return (
      <OnChange reload={reload}>
        <SiteRights value={site.actions}>
          <SitePage site={site} part={known} below={below} round={round} />
        </SiteRights>
      </OnChange>
    )
  }
  return (
    <>
      <Heading title={name} above={['Sites', '#sites']} />
      <section>
        <Empty title="This is not one of your sites">
          <p>You have no right to it, or its name is not registered.</p>
        </Empty>
      </section>
    </>
  )
}

function More({ site }: SiteProps): VNode {
  const offered = partsOf(site).filter(({ offer }) => offer)
  return (
    <Card class="wide" title="More" note="Not every site needs these features.">
      <div class="stack">
        {offered.map(({ name, title, offer }) => (
          <p key={name}>
            <a href={`#sites/${site.name}/${name}`}>{title}</a>
            <br />
            {offer}
          </p>
        ))}
      </div>
    </Card>
  )
}

function SitePage({ part: { name: part, title }, ...props }: SiteProps & { readonly part: SitePart }) {
  const { site } = props
  const { used, isBusy } = useUsedParts(site, part)
  const tabs = partsOf(site).filter(({ name, offer }) => (offer ? used.includes(name) : name !== 'publish'))
  const note = (
    <>
      <SiteState site={site} /> {isPublished(site) && site.url && <SiteLink url={site.url} />}
    </>
  )
  return (
    <>
      <Heading title={site.name} part={title} above={['Sites', '#sites']} note={note}>
        {part !== 'publish' && site.actions.includes('publish') && (
          <a class="button" href={`#sites/${site.name}/publish`}>
            <Icon name="publish" /> <span class="label">Publish a folder</span>
          </a>
        )}
      </Heading>
      <div class="sided">
        <nav aria-label="Parts of the site" aria-busy={isBusy}>
          {tabs.map(({ name, title }) => (
            <a
              key={name}
              href={`#sites/${site.name}/${name}`}
              aria-current={name === part ? 'page' : undefined}
            >
              <Icon name={name} /> {title}
            </a>
          ))}
        </nav>
        <div class="grid">
          <RefusedNotice site={site} />
          <FailureNotice site={site} />
          {part === 'overview' && <HealthNotice />}
          {allParts.map(({ name, Part }) => name === part && <Part key={Part} {...props} />)}
        </div>
      </div>
    </>
  )
}

function RefusedNotice({ site }: Pick<SiteProps, 'site'>) {
  const addresses = useServing(site)?.deniedAt ?? []
  if (addresses.length === 0) return null
  return (
    <div class="notice problem banner wide" role="status">
      <p>The site is on the deny list of {addresses.join(', ')}. Only the operator can change that.</p>
    </div>
  )
}

const effects: Readonly<Record<string, string>> = {
  'Stale copies': 'Visitors get the pages that the edges have cached, and errors for all others.',
  Degraded: 'Another server answers in its place.',
}

function FailureNotice({ site }: Pick<SiteProps, 'site'>) {
  const { state = '', reason = '' } = useServing(site) ?? {}
  if (reason === '') return null
  return (
    <div
      class={`notice ${['Degraded', 'Not checked'].includes(state) ? '' : 'problem'} banner wide`}
      role="status"
    >
      <div class="reason">
        <Message text={`${sentenceText(reason).replace(/\.$/, '')}. ${effects[state] ?? ''}`} />
      </div>
      <div class="buttons">
        {site.actions.includes('logs') && (
          <a class="button" href={`#sites/${site.name}/logs`}>
            Read the logs
          </a>
        )}
        <a class="button" href={`#sites/${site.name}/versions`}>
          Earlier versions
        </a>
      </div>
    </div>
  )
}
