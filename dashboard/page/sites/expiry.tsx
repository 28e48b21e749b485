// The end of a rule or a ban.

import { useEffect } from 'preact/hooks'
import { dayMs } from '../../../base/time-units.ts'
import { Badge } from '../controls/states.tsx'
import { timeText } from '../format-text.ts'
import { useRound } from '../use-polling.tsx'

/** Re-renders on expiry, so that an open page never shows expired protection. */
export function Expiry({ at }: { readonly at: number }) {
  const [round, redraw] = useRound()
  const leftMs = at - Date.now()
  useEffect(() => {
    const timer = leftMs > 0 ? window.setTimeout(redraw, Math.min(leftMs, dayMs)) : undefined
    return () => clearTimeout(timer)
  }, [round])
  return leftMs > 0 ? <Badge tone="info">Until {timeText(at)}</Badge> : <Badge tone="warning">Expired</Badge>
}
