// The page of `inxt resolver`: what it does, its log, and the lists and clients of its configuration.

import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { ResolverStatus } from '../../../local-resolver/api/status.ts'
import { Message, Problem } from '../controls/states.tsx'
import { Toasts } from '../controls/toasts.tsx'
import { useAnswer } from '../use-polling.tsx'
import { readSession, takeSessionOfOtherTab } from '../wallet/session.ts'
import { Clients } from './clients.tsx'
import { Family } from './family.tsx'
import { Forwarders } from './forwarders.tsx'
import { Lists } from './lists.tsx'
import { Overview } from './overview.tsx'
import { PageContext, useChange, usePage } from './page-state.tsx'
import { PauseForm, RunningPauses } from './pause.tsx'
import { QueryLog } from './query-log.tsx'
import { SignIn, SignOut } from './sign-in.tsx'

const pages = {
  '#overview': ['Overview', Overview],
  '#queries': ['Queries', QueryLog],
  '#lists': ['Lists', Lists],
  '#clients': ['Clients', Clients],
  '#family': ['Family', Family],
  '#forwarders': ['Forwarders', Forwarders],
} as const
type PageName = keyof typeof pages

const pollMs = 2000

function currentPage(): PageName {
  return Object.hasOwn(pages, location.hash) ? (location.hash as PageName) : '#overview'
}

function ResolverPage() {
  const [page, setPage] = useState(currentPage)
  const [round, setRound] = useState(0)
  const { answer: status, problem, retry } = useAnswer<ResolverStatus>('/status', '', round, pollMs)
  useEffect(() => {
    const changed = (): void => setPage(currentPage())
    addEventListener('hashchange', changed)
    return () => removeEventListener('hashchange', changed)
  }, [])
  const refresh = (): void => setRound(before => before + 1)
  useEffect(() => {
    if (readSession().token === undefined)
      void takeSessionOfOtherTab().then(() => readSession().token && refresh())
  }, [])
  const isOpen = page === '#overview' || status?.access.isAdmitted
  const Content = isOpen ? pages[page][1] : SignIn
  return (
    <PageContext value={status && { status, round, refresh }}>
      <header>
        <h1>
          <img src="/icon.svg" alt="" width="28" height="28" />
          INXT resolver
        </h1>
        <nav class="wraps">
          {Object.entries(pages).map(([hash, [title]]) => (
            <a key={hash} href={hash} aria-current={hash === page ? 'page' : undefined}>
              {title}
            </a>
          ))}
        </nav>
        <p role="status">{status && `DNS at ${status.addresses.slice(0, 3).join(', ')}`}</p>
        {status && <SignOut />}
      </header>
      <main>
        <Problem text={problem && 'The resolver does not answer. Is it still running?'} retry={retry} />
        {status && <Banner />}
        {status && <Content />}
        <Toasts />
      </main>
    </PageContext>
  )
}

/** Says how names are resolved, and offers the log-in and the pause. */
function Banner() {
  const { route, problem, logIn, serviceProblem, clientProblems, configuration, access } = usePage().status
  const change = useChange()
  const [isPausing, setPausing] = useState(false)
  const button = (text: string, path: string) => (
    <button type="button" onClick={() => change.run(path)}>
      {text}
    </button>
  )
  const isWeak = problem !== null || logIn !== null || route.kind === 'unvalidated'
  // The list of forwarders would fill a phone's screen on every tab.
  const text = route.kind === 'forwarder' && !isWeak ? 'Names are resolved by forwarders.' : route.text
  return (
    <section class="banner" aria-label="State">
      <p class={isWeak ? 'bad breaks' : 'breaks'}>
        <Message text={text} />
      </p>
      {access.isAdmitted && (
        <>
          {logIn !== null && button('Validate again', '/login?minutes=0')}
          {logIn === null &&
            route.offersLogIn &&
            button('Trust this network for 10 minutes', '/login?minutes=10')}
          <button type="button" aria-expanded={isPausing} onClick={() => setPausing(!isPausing)}>
            Pause blocking…
          </button>
          {isPausing && <PauseForm onDone={() => setPausing(false)} />}
        </>
      )}
      <RunningPauses />
      <Problem text={serviceProblem} />
      {clientProblems.map(text => (
        <Problem key={text} text={text} />
      ))}
      <Problem text={change.problem} />
      <Problem
        text={configuration.problem && `The configuration file is not applied: ${configuration.problem}`}
      />
    </section>
  )
}

render(<ResolverPage />, document.body)
