// The place on the page, which is the fragment of its URL: `#sites/mysite/dns` is ['sites', 'mysite', 'dns'].

import { useEffect, useState } from 'preact/hooks'

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment)
  } catch {
    return segment
  }
}

const currentRoute = (): string[] => location.hash.slice(1).split('/').filter(Boolean).map(decoded)

export function useRoute(): readonly string[] {
  const [route, setRoute] = useState(currentRoute)
  useEffect(() => {
    const changed = (): void => {
      setRoute(currentRoute())
      scrollTo(0, 0)
    }
    addEventListener('hashchange', changed)
    return () => removeEventListener('hashchange', changed)
  }, [])
  return route
}

/** The browser shows the title in its history, and screen readers announce it. */
export function useTitle(title: string): void {
  useEffect(() => {
    document.title = `${title} · INXT`
  }, [title])
}
