// The page of `inxt dashboard`: the network, the visitor's sites, what they cost, and what edges earn.

import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { isUp, type NetworkOverview } from '../client/dashboard/edge-summaries.ts'
import { ask } from './api.ts'
import { Earnings } from './earnings.tsx'
import { Network, type Sample } from './network-page.tsx'
import { isSite } from './network-source.ts'
import { Sites } from './sites/sites.tsx'
import { Spending } from './spending.tsx'
import { VisitorAccount } from './wallet/sign-in.tsx'
import { useVisitorState, VisitorContext } from './wallet/visitor.tsx'

const pollMs = 2000
const pages = {
  '#network': 'Network',
  '#sites': 'Sites',
  '#spending': 'Spending',
  '#earnings': 'Earnings',
} as const
type PageName = keyof typeof pages

function currentPage(): PageName {
  return Object.hasOwn(pages, location.hash) ? (location.hash as PageName) : '#network'
}

const goneText = isSite
  ? 'No edge answers this page. Check your connection.'
  : 'The dashboard has ended. Start it again with `inxt dashboard`.'

function stateText(sample: Sample | undefined): string {
  if (sample === undefined) return 'Asking the edges…'
  const { edges, suffix } = sample.overview
  const up = edges.filter(isUp).length
  return `${up} of ${edges.length} edges of .${suffix} answer`
}

function Dashboard() {
  const [sample, setSample] = useState<Sample>()
  const [problem, setProblem] = useState('')
  const [page, setPage] = useState(currentPage)
  const visitor = useVisitorState()

  useEffect(() => {
    const changed = (): void => setPage(currentPage())
    addEventListener('hashchange', changed)
    return () => removeEventListener('hashchange', changed)
  }, [])
  useEffect(() => {
    let timer = 0
    const poll = async (): Promise<void> => {
      try {
        setSample({ at: performance.now(), overview: await ask<NetworkOverview>('/network') })
        setProblem('')
      } catch (error) {
        const isGone = error instanceof TypeError
        setProblem(isGone ? goneText : (error as Error).message)
      }
      timer = window.setTimeout(poll, pollMs)
    }
    void poll()
    return () => clearTimeout(timer)
  }, [])

  const edges = sample?.overview.edges ?? []
  const isAboutMoney = (hash: string): boolean => hash === '#spending' || hash === '#earnings'
  const shownPages = Object.entries(pages).filter(
    ([hash]) => !(sample?.overview.isPrivate && isAboutMoney(hash)),
  )
  return (
    <VisitorContext value={visitor}>
      <header>
        <h1>
          <img src="/icon.svg" alt="" width="28" height="28" />
          INXT
        </h1>
        <nav>
          {shownPages.map(([hash, title]) => (
            <a key={hash} href={hash} aria-current={hash === page ? 'page' : undefined}>
              {title}
            </a>
          ))}
        </nav>
        <p role="status">{problem === '' && stateText(sample)}</p>
        <VisitorAccount />
      </header>
      <main>
        {problem && (
          <p class="problem" role="alert">
            {problem}
          </p>
        )}
        {isSite && (
          <p class="soft">
            This page is a site of the network itself. It reads public data of edges and the chain. To
            publish, pay and collect, run <code>inxt dashboard</code> on your computer.
          </p>
        )}
        {page === '#network' && <Network sample={sample} />}
        {page === '#sites' && <Sites edges={edges} />}
        {page === '#spending' && <Spending />}
        {page === '#earnings' && sample && <Earnings {...sample.overview} />}
      </main>
    </VisitorContext>
  )
}

render(<Dashboard />, document.body)
// The page opens without its server, and then says so.
navigator.serviceWorker?.register('/offline.js').catch(() => {})
