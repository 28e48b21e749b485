// The visitor's sites, each with its address, state, last publication and requests; or the first steps.

import { useEffect, useState } from 'preact/hooks'
import { agoText } from '../../../client/operations/duration-text.ts'
import type { SiteStatistics } from '../../../client/usage/site-statistics.ts'
import type { ListedSite } from '../../overviews/network-overview.ts'
import type { SitePage } from '../../overviews/site-pages.ts'
import { Copyable, Search } from '../controls/fields.tsx'
import { Icon } from '../controls/icon.tsx'
import { Heading, Pager, SiteLink } from '../controls/layout.tsx'
import { Empty, InTerminal, Loading, Message, Problem } from '../controls/states.tsx'
import { countText, sentenceText, shortNumberText, timeText } from '../format-text.ts'
import { useNetwork } from '../network/network-state.tsx'
import { TrafficRanking } from '../usage/traffic.tsx'
import { useAnswer, useRound } from '../use-polling.tsx'
import { MemberKeyNotice } from '../wallet/sign-in.tsx'
import { useOperation } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { HealthNotice, useHealth } from './site-health.tsx'
import { isPublished, SiteState, useServing } from './site-state.tsx'

const days = 14
const typingMs = 200
const repeatMs = 120_000
/** Keeps the URL short. */
const topMax = 60

export function SiteList() {
  const { visitor, rightsRound } = useVisitor()
  const { address: owner, rights } = visitor!
  const isViewer = rights?.role === 'viewer'
  // The text is undefined until the visitor searches. From then on, the field stays whatever is found.
  const [typed, setTyped] = useState<string>()
  const [{ search, starts }, setView] = useState({ search: '', starts: [] as readonly number[] })
  const [round, reload] = useRound()
  useEffect(() => {
    if (typed === undefined) return undefined
    const timer = window.setTimeout(() => setView({ search: typed.trim(), starts: [] }), typingMs)
    return () => clearTimeout(timer)
  }, [typed])
  const top =
    useHealth()
      .result?.sites.slice(0, topMax)
      .map(({ site }) => site)
      .join() ?? ''
  const query = new URLSearchParams({ owner, search, first: `${starts.at(-1) ?? 0}`, ...(top && { top }) })
  const { question, answer, problem } = useAnswer<SitePage<ListedSite>>(
    '/site-page',
    `${query}`,
    round + rightsRound,
    repeatMs,
  )
  const waiting = problem ? <Problem text={problem} retry={reload} /> : <Loading text="Reading your sites…" />
  if (answer === undefined && typed === undefined) return waiting
  if (answer?.count === 0 && typed === undefined && !isViewer) return <FirstSteps />
  // The previous result stays until the new one arrives.
  const isCurrent = question.endsWith(`?${query}`)
  return (
    <>
      <Heading title={rights ? 'Sites' : 'Your sites'} note={answer && countText(answer.count, 'site')}>
        {(typed !== undefined || answer!.count > 6) && <Search label="Search sites" search={setTyped} />}
        {!isViewer && (
          <a class="button main" href="#sites/_new">
            New site
          </a>
        )}
      </Heading>
      <MemberKeyNotice />
      <HealthNotice />
      {answer === undefined && waiting}
      {answer?.sites.length === 0 && (
        <Empty title={search ? 'No site matches' : 'There is no site for you to see'} />
      )}
      {answer?.sites[0] && <Cards key={question} sites={answer.sites} />}
      <Pager
        starts={starts}
        next={isCurrent ? answer?.next : null}
        turn={turned => setView({ search, starts: turned })}
      />
    </>
  )
}

function Cards({ sites }: { readonly sites: readonly ListedSite[] }) {
  const names = sites.map(({ name }) => name)
  const { answer: times } = useAnswer<Record<string, number>>('/publications', `names=${names}`, 0, repeatMs)
  const counted = sites
    .filter(({ actions, expiresAt }) => actions.includes('statistics') && expiresAt > Date.now())
    .map(({ name }) => name)
  const input = counted.length > 0 ? { sites: counted, days } : undefined
  const traffic = useOperation('site.statistics', input, { signs: true, repeatMs })
  const statistics = new Map(traffic.result?.map(one => [one.name, one]))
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
      <Problem effect="The traffic is missing" text={traffic.error} retry={traffic.reload} />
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
              <Reason site={site} />
              <p>{isPublished(site) && site.url ? <SiteLink url={site.url} /> : 'No address yet'}</p>
              <p>
                {site.domains.join(', ') ||
                  (!site.isOwner && site.actions.includes('publish') && 'You may publish it.')}
              </p>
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
      {traffic.result && (
        <div class="stack ranking">
          <TrafficRanking days={days} />
        </div>
      )}
    </>
  )
}

function Reason({ site }: { readonly site: ListedSite }) {
  const reason = useServing(site)?.reason
  return reason ? (
    <p class="reason">
      <Message text={sentenceText(reason)} />
    </p>
  ) : null
}

function Requests({ statistics }: { readonly statistics: SiteStatistics | undefined }) {
  const counts = statistics?.days.map(({ requests }) => requests) ?? []
  const sum = counts.reduce((all, count) => all + count, 0)
  const most = Math.max(1, ...counts)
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
            aria-label={`Requests per day: ${counts.join(', ')}`}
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
          <p class="soft">Drop a built site on the page, review the changes, and make it live.</p>
          <a class="button main" href="#sites/_new">
            New site
          </a>
        </section>
        <section class="stack step">
          <Icon name="logs" />
          <h2>A project</h2>
          <p class="soft">
            Astro, SvelteKit, Nuxt and others need a build, which runs on your computer or in CI.
          </p>
          <InTerminal>
            <Copyable text="inxt init && inxt publish" />
          </InTerminal>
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
