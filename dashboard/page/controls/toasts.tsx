// A short message that confirms a change. Screen readers announce it.

import { useEffect, useState } from 'preact/hooks'

const shownMs = 6000
let show: (toast: { text: string } | undefined) => void = () => {}

export const toast = (text: string): void => show({ text })

export function Toasts() {
  const [shown, setShown] = useState<{ text: string }>()
  show = setShown
  useEffect(() => {
    const timer = window.setTimeout(() => setShown(undefined), shownMs)
    return () => clearTimeout(timer)
  }, [shown])
  return <div role="status">{shown && <p class="toast">{shown.text}</p>}</div>
}
