// The pages below `#sites`: the list, a new site, and one site with its parts.

import { useRef, useState } from 'preact/hooks'
import type { ListedSite } from '../../client/dashboard/network-overview.ts'
import { Icon } from '../controls/icon.tsx'
import { Heading, SiteLink } from '../controls/layout.tsx'
import { Empty, Loading, Problem } from '../controls/states.tsx'
import { useAnswer } from '../use-polling.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { Domains } from './domains.tsx'
import { Logs } from './logs.tsx'
import { NewSite } from './new-site.tsx'
import { Origin } from './origin.tsx'
import { Overview } from './overview.tsx'
import { NewVersion } from './publish.tsx'
import { Records } from './records.tsx'
import { Secrets } from './secrets.tsx'
import { Services } from './services.tsx'
import { Settings } from './settings.tsx'
import { SiteList } from './site-list.tsx'
import { isPublished, type SiteProps, SiteState } from './site-state.tsx'
import { Traffic } from './traffic.tsx'
import { Values } from './values.tsx'
import { Versions } from './versions.tsx'

/** No label of a site has an underscore. */
const newSite = '_new'
const repeatMs = 120_000

const parts = {
  overview: ['Overview', Overview],
  versions: ['Versions', Versions],
  traffic: ['Traffic', Traffic],
  logs: ['Logs', Logs],
  domains: ['Domains', Domains],
  dns: ['DNS records', Records],
  origin: ['Origin and cache', Origin],
  secrets: ['Secrets and keys', Secrets],
  values: ['Stored values', Values],
  services: ['Apps and services', Services],
  settings: ['Settings', Settings],
  publish: ['Publish', NewVersion],
} as const
type PartName = keyof typeof parts

export function Sites({ route: [name, part = 'overview', ...below] }: { readonly route: readonly string[] }) {
  const { visitor } = useVisitor()
  const [round, setRound] = useState(0)
  const { answer: sites, problem } = useAnswer<ListedSite[]>(
    '/sites',
    `owner=${visitor!.address}`,
    round,
    repeatMs,
  )
  const lists = useRef({ present: sites, outdated: sites })
  lists.current.present = sites
  const onChange = (): void => {
    lists.current.outdated = lists.current.present
    setRound(before => before + 1)
  }
  if (name === newSite) return <NewSite onChange={onChange} />
  const waiting = problem ? (
    <div class="stack">
      <Problem text={problem} />
      <button type="button" onClick={onChange}>
        Try again
      </button>
    </div>
  ) : (
    <Loading text="Reading your sites…" />
  )
  if (sites === undefined) return waiting
  if (name === undefined) return <SiteList sites={sites} />
  const site = sites.find(one => one.name === name)
  if (site !== undefined) {
    const known = Object.hasOwn(parts, part) ? (part as PartName) : 'overview'
    return <SitePage key={name} site={site} part={known} below={below} round={round} onChange={onChange} />
  }
  if (sites === lists.current.outdated) return waiting
  return (
    <>
      <Heading title={name} above={['Sites', '#sites']} />
      <section>
        <Empty title="This is not one of your sites">
          <p>It belongs to another account, or its name is not registered.</p>
        </Empty>
      </section>
    </>
  )
}

function SitePage({ part, ...props }: SiteProps & { readonly part: PartName }) {
  const { site } = props
  const [title, Part] = parts[part]
  const note = (
    <>
      <SiteState site={site} /> {isPublished(site) && site.url && <SiteLink url={site.url} />}
    </>
  )
  return (
    <>
      <Heading title={site.name} part={title} above={['Sites', '#sites']} note={note}>
        {part !== 'publish' && (
          <a class="button" href={`#sites/${site.name}/publish`}>
            <Icon name="publish" /> <span class="label">Publish a folder</span>
          </a>
        )}
      </Heading>
      <div class="sided">
        <nav aria-label="Parts of the site">
          {(Object.keys(parts) as PartName[])
            .filter(name => name !== 'publish')
            .map(name => (
              <a
                key={name}
                href={`#sites/${site.name}/${name}`}
                aria-current={name === part ? 'page' : undefined}
                ref={name === part ? reveal : null}
              >
                <Icon name={name} /> {parts[name][0]}
              </a>
            ))}
        </nav>
        <div class="grid">
          <Part key={part} {...props} />
        </div>
      </div>
    </>
  )
}

/** On a phone the parts are one row, which scrolls sideways. */
function reveal(link: HTMLElement | null): void {
  const row = link?.parentElement
  if (link && row) row.scrollLeft = link.offsetLeft - (row.clientWidth - link.offsetWidth) / 2
}
