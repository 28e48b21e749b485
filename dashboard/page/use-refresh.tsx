// Keeps what a page has read up to date. The page behind the dialog of a change stays as the visitor has seen it.

import { useLayoutEffect, useRef } from 'preact/hooks'

const usualRepeatMs = 10_000
const lookMs = 200
const reloadMsMax = 3000

const pause = (ms: number) => new Promise(resolve => setTimeout(resolve, ms))

let openDialogs = 0
const reloads = new Set<Promise<unknown>>()

/** Waits until the page shows the visitor's last change, which the next dialog would take for a colleague's. */
export async function untilReloaded(): Promise<void> {
  if (reloads.size > 0) await Promise.race([Promise.all(reloads), pause(reloadMsMax)])
}

/** Holds back all refreshes while the calling dialog is open. */
export function useStillPage(): void {
  useLayoutEffect(() => {
    openDialogs++
    return () => void openDialogs--
  }, [])
}

interface Refresh {
  /** Resolves with the function that shows the answer or the error. */
  readonly read: (signal: AbortSignal) => Promise<() => void>
  /** Whether the page shows an earlier answer. */
  readonly hasAnswer: boolean
  /** Pause between two reads. With Infinity, only a change of the dependencies reads again. */
  readonly repeatMs?: number | undefined
}

/** Reads now, after each pause, and when a dependency changes. */
export function useRefresh(refresh: Refresh | undefined, dependencies: readonly unknown[]): void {
  const latest = useRef(refresh)
  latest.current = refresh
  useLayoutEffect(() => {
    if (refresh === undefined) return undefined
    const left = new AbortController()
    const { signal } = left
    const waitWhile = async (isHeld: () => boolean): Promise<void> => {
      while (!signal.aborted && isHeld()) await pause(lookMs)
    }
    const readAndShow = async (): Promise<void> => {
      // Only the dialog itself begins a read while it is open.
      const isForDialog = openDialogs > 0
      const show = await refresh.read(signal)
      await waitWhile(() => openDialogs > 0 && !isForDialog && latest.current?.hasAnswer === true)
      if (!signal.aborted) show()
    }
    const first: Promise<void> = readAndShow().finally(() => reloads.delete(first))
    if (refresh.hasAnswer) reloads.add(first)
    const repeat = async (): Promise<void> => {
      await first
      while (!signal.aborted) {
        const { repeatMs = usualRepeatMs } = refresh
        if (repeatMs === Infinity) return
        await pause(repeatMs)
        if (latest.current?.repeatMs === Infinity) return
        await waitWhile(() => openDialogs > 0 || document.hidden)
        if (!signal.aborted) await readAndShow()
      }
    }
    void repeat()
    return () => left.abort()
  }, dependencies)
}
