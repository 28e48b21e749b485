// The visitor's sites, each with its address, state, last publication and requests; or the first steps.

import { useEffect, useState } from 'preact/hooks'
import type { ListedSite } from '../../client/dashboard/network-overview.ts'
import type { SiteStatistics } from '../../client/site-statistics.ts'
import { Copyable } from '../controls/fields.tsx'
import { Icon } from '../controls/icon.tsx'
import { Heading, SiteLink } from '../controls/layout.tsx'
import { Empty, Problem } from '../controls/states.tsx'
import { agoText, countText, shortNumberText, timeText } from '../format-text.ts'
import { useNetwork } from '../network/network-state.tsx'
import { useAnswer } from '../use-polling.tsx'
import { MemberKeyNotice } from '../wallet/sign-in.tsx'
import { useCommand } from '../wallet/use-command.tsx'
import { isPublished, SiteState } from './site-state.tsx'

const pageSize = 12
const days = 14
const typingMs = 200
/** The registry is searched for this many names of an account. */
const listedMax = 200

export function SiteList({ sites }: { readonly sites: readonly ListedSite[] }) {
  const [typed, setTyped] = useState('')
  const [{ search, first }, setView] = useState({ search: '', first: 0 })
  useEffect(() => {
    const timer = window.setTimeout(() => setView({ search: typed.trim().toLowerCase(), first: 0 }), typingMs)
    return () => clearTimeout(timer)
  }, [typed])
  if (sites.length === 0) return <FirstSteps />
  const found = sites.filter(({ name, domains }) => [name, ...domains].some(text => text.includes(search)))
  const shown = found.slice(first, first + pageSize)
  const turn = (by: number): void => setView({ search, first: first + by * pageSize })
  const note =
    countText(sites.length, 'site') + (sites.length >= listedMax ? '. Older ones may be missing.' : '')
  return (
    <>
      <Heading title="Your sites" note={note}>
        {sites.length > 6 && (
          <input
            type="search"
            aria-label="Search sites"
            placeholder="Search"
            onInput={event => setTyped(event.currentTarget.value)}
          />
        )}
        <a class="button main" href="#sites/_new">
          New site
        </a>
      </Heading>
      <MemberKeyNotice />
      {shown.length === 0 ? (
        <Empty title="No site matches" />
      ) : (
        <Cards key={shown.map(({ name }) => name).join()} sites={shown} />
      )}
      {found.length > pageSize && (
        <p class="buttons pager">
          <span class="soft" role="status">
            {first + 1}–{first + shown.length} of {found.length}
          </span>
          <button type="button" disabled={first === 0} onClick={() => turn(-1)}>
            Previous
          </button>
          <button type="button" disabled={first + pageSize >= found.length} onClick={() => turn(1)}>
            Next
          </button>
        </p>
      )}
    </>
  )
}

function Cards({ sites }: { readonly sites: readonly ListedSite[] }) {
  const names = sites.map(({ name }) => name)
  const { answer: times } = useAnswer<Record<string, number>>(
    '/publications',
    `names=${names.join()}`,
    0,
    120_000,
  )
  const counted = sites
    .filter(({ isOwner, expiresAt }) => isOwner && expiresAt > Date.now())
    .map(({ name }) => name)
  const request = { command: 'stats', arguments: counted, options: { days: `${days}` } }
  const traffic = useCommand<SiteStatistics | SiteStatistics[]>(counted.length > 0 ? request : undefined, {
    signs: true,
  })
  const statistics = new Map([traffic.result ?? []].flat().map(one => [one.name, one]))
  return (
    <>
      {traffic.isLocked && (
        <div class="notice info banner">
          <p>Only you can see the traffic of your sites. One signature shows it, and costs nothing.</p>
          <button type="button" onClick={traffic.reload}>
            Show the traffic
          </button>
        </div>
      )}
      <Problem text={traffic.error ? `The traffic is missing: ${traffic.error.message}` : ''} />
      <ul class="sites">
        {sites.map(site => {
          const at = times && Object.hasOwn(times, site.name) ? times[site.name] : undefined
          return (
            <li key={site.name}>
              <div class="heading">
                <h2>
                  <a href={`#sites/${site.name}`}>{site.name}</a>
                </h2>
                <SiteState site={site} />
              </div>
              <p>{isPublished(site) && site.url ? <SiteLink url={site.url} /> : 'No address yet'}</p>
              <p>{site.domains.join(', ') || (!site.isOwner && 'You may publish it.')}</p>
              <Requests statistics={statistics.get(site.name)} />
              <p title={at ? timeText(at) : undefined}>
                {at
                  ? `${isPublished(site) ? 'Published' : 'Unpublished'} ${agoText(at)}`
                  : times && 'Never published'}
              </p>
            </li>
          )
        })}
      </ul>
    </>
  )
}

function Requests({ statistics }: { readonly statistics: SiteStatistics | undefined }) {
  const counts = statistics?.days.map(({ requests }) => requests) ?? []
  const [sum, most] = [counts.reduce((all, count) => all + count, 0), Math.max(1, ...counts)]
  return (
    <div class="spark">
      {statistics && (
        <>
          <span>
            <b>{shortNumberText(sum)}</b> {sum === 1 ? 'request' : 'requests'} in {days} days
          </span>
          <svg
            viewBox={`0 0 ${8 * days} 32`}
            role="img"
            aria-label={`Requests of each day: ${counts.join(', ')}`}
          >
            {statistics.days.map(({ day, requests }, i) => {
              const height = Math.max(2, (32 * requests) / most)
              return (
                <rect
                  key={day}
                  class={requests === 0 ? 'none' : ''}
                  x={8 * i}
                  y={32 - height}
                  width="6"
                  height={height}
                  rx="1"
                >
                  <title>{`${day}: ${countText(requests, 'request')}`}</title>
                </rect>
              )
            })}
          </svg>
        </>
      )}
    </div>
  )
}

function FirstSteps() {
  const { suffix } = useNetwork()
  return (
    <>
      <Heading
        title="Publish your first site"
        note={`It gets an address below .${suffix}. You can add your own domain later.`}
      />
      <MemberKeyNotice />
      <div class="grid thirds">
        <section class="stack step">
          <Icon name="publish" />
          <h2>A folder of pages</h2>
          <p class="soft">Drop a finished site on the page, look at what changes, and make it live.</p>
          <a class="button main" href="#sites/_new">
            New site
          </a>
        </section>
        <section class="stack step">
          <Icon name="logs" />
          <h2>A project</h2>
          <p class="soft">
            Astro, SvelteKit, Nuxt and others are built and published by a command in their folder.
          </p>
          <Copyable text="inxt init && inxt publish" />
        </section>
        <section class="stack step">
          <Icon name="origin" />
          <h2>An existing server</h2>
          <p class="soft">The edges cache and protect WordPress or any other application that you run.</p>
          <a class="button" href="#sites/_new">
            Connect a server
          </a>
        </section>
      </div>
    </>
  )
}
