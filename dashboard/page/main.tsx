// The page of `inxt dashboard`: the visitor's sites and domains, the network, its team, and costs and earnings.

import { render, type VNode } from 'preact'
import { isUp } from '../overviews/edge-summaries.ts'
import { Loading, Problem } from './controls/states.tsx'
import { Toasts } from './controls/toasts.tsx'
import { Domains } from './domains/domains.tsx'
import { featurePages } from './feature-pages.tsx'
import { suffixText } from './format-text.ts'
import { Keys } from './keys/keys.tsx'
import { EdgePage } from './network/edge-page.tsx'
import { NetworkPage } from './network/network-page.tsx'
import { NetworkContext, type NetworkState, useNetworkState } from './network/network-state.tsx'
import { isSite, isTeamAddress } from './network-source.ts'
import { useRoute } from './route.tsx'
import { Sites } from './sites/sites.tsx'
import { History } from './team/history.tsx'
import { Members } from './team/members.tsx'
import { Monitoring } from './team/monitoring.tsx'
import { SignedIn, SignInPage, VisitorAccount } from './wallet/sign-in.tsx'
import { useVisitorState, VisitorContext } from './wallet/visitor.tsx'

const titles: Readonly<Record<string, string>> = {
  sites: 'Sites',
  domains: 'Domains',
  network: 'Network',
  monitoring: 'Monitoring',
  members: 'Members',
  keys: 'Keys',
  history: 'History',
}

const featuresOf = (kind: string): string[] =>
  [...featurePages.keys()].filter(name => featurePages.get(name)!.network === kind)

/** The first page is the one that opens. */
function pagesOf(network: NetworkState | undefined): string[] {
  const first: string[] = isSite ? ['network'] : ['sites', 'domains', 'network']
  if (network === undefined) return first
  return first.concat(
    network.isPrivate
      ? isSite
        ? []
        : ['monitoring', 'members', ...featuresOf('private'), 'keys', 'history']
      : featuresOf('open'),
  )
}

function Content({ page, below }: { readonly page: string; readonly below: readonly string[] }) {
  if (page === 'network') return below[0] ? <EdgePage key={below[0]} address={below[0]} /> : <NetworkPage />
  const feature = featurePages.get(page)
  if (feature) return <feature.Page />
  const pages: Record<string, VNode> = {
    sites: <Sites route={below} />,
    domains: <Domains route={below} />,
    monitoring: <Monitoring />,
    members: <Members />,
    keys: <Keys />,
    history: <History />,
  }
  return <SignedIn>{pages[page]}</SignedIn>
}

function NetworkStatus({ network: { edges, suffix } }: { readonly network: NetworkState }) {
  const up = edges.filter(isUp).length
  return (
    <span class={`dot ${up === edges.length ? 'good' : up === 0 ? 'bad' : 'warning'}`}>
      {edges.length === 1
        ? `The edge of ${suffixText(suffix)} ${up === 1 ? 'answers' : 'does not answer'}`
        : `${up} of ${edges.length} edges of ${suffixText(suffix)} answer`}
    </span>
  )
}

function Dashboard() {
  const [wanted, ...below] = useRoute()
  const visitor = useVisitorState()
  const isOutside = isTeamAddress && visitor.visitor === undefined
  const pollMs = wanted === 'network' || isSite ? 2000 : 10_000
  const { network, problem, retry } = useNetworkState(pollMs, !isOutside)
  const pages = pagesOf(network)
  const page = pages.find(name => name === wanted) ?? pages[0]!
  if (isOutside)
    return (
      <VisitorContext value={visitor}>
        <main>{visitor.isResuming ? <Loading /> : <SignInPage />}</main>
      </VisitorContext>
    )
  return (
    <NetworkContext value={network}>
      <VisitorContext value={visitor}>
        <header>
          <a class="brand" href={`#${pages[0]}`}>
            <img src="/icon.svg" alt="" width="26" height="26" />
            INXT
          </a>
          <nav aria-label="Main" class="wraps">
            {pages.map(name => (
              <a key={name} href={`#${name}`} aria-current={name === page ? 'page' : undefined}>
                {titles[name] ?? featurePages.get(name)?.title}
              </a>
            ))}
          </nav>
          <p role="status">{network && !problem && <NetworkStatus network={network} />}</p>
          {network && !isSite && <VisitorAccount />}
        </header>
        <main>
          <Problem text={problem} retry={retry} />
          {network ? <Content page={page} below={page === wanted ? below : []} /> : !problem && <Loading />}
          <Toasts />
        </main>
      </VisitorContext>
    </NetworkContext>
  )
}

render(<Dashboard />, document.body)
// The page opens without its server, and then says so.
if (!isTeamAddress) navigator.serviceWorker?.register('/offline.js').catch(() => {})
