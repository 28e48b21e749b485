// The sign-in of this tab, which the other tabs of the origin share. Cookies are never used: sites could set them.

/** What a request needs to reach its session. */
export interface Pass {
  readonly token?: string | undefined
  /** Edge that holds the sign-in, at the address of a team. */
  readonly home?: string | undefined
}

export interface Session extends Pass {
  /** `local`, `member`, `file`, `password` at the resolver, or the `rdns` of a wallet in the browser. */
  readonly source?: string | undefined
  /** The member's key. No request contains it. */
  readonly key?: string | undefined
}

const parts = ['token', 'home', 'source', 'key'] as const
const otherTabMs = 300

export function readSession(): Session {
  return Object.fromEntries(parts.map(part => [part, sessionStorage.getItem(`inxt-${part}`) ?? undefined]))
}

export function keepSession(session: Session): void {
  for (const part of parts) {
    const value = session[part]
    if (value === undefined) sessionStorage.removeItem(`inxt-${part}`)
    else sessionStorage.setItem(`inxt-${part}`, value)
  }
}

const tabs = new BroadcastChannel('inxt-session')
tabs.onmessage = ({ data }) => {
  if (data === 'ended') keepSession({})
  if (data === 'wanted' && readSession().source !== undefined) tabs.postMessage(readSession())
}

/** Other tabs would sign in again by themselves. */
export function endSessions(): void {
  keepSession({})
  tabs.postMessage('ended')
}

export function takeSessionOfOtherTab(): Promise<void> {
  return new Promise(resolve => {
    const take = ({ data }: MessageEvent): void => {
      if (typeof data !== 'object') return
      keepSession(data)
      end()
    }
    const end = (): void => {
      tabs.removeEventListener('message', take)
      resolve()
    }
    tabs.addEventListener('message', take)
    tabs.postMessage('wanted')
    window.setTimeout(end, otherTabMs)
  })
}
