// The button that blocks or unblocks a name with one click.

import { useState } from 'preact/hooks'
import { hostText, Problem, useChange } from './page-state.tsx'

interface RuleButtonProps {
  readonly name: string
  /** Whether the name was blocked at query time. */
  readonly wasBlocked: boolean
  readonly client?: string
}

export function RuleButton({ name, wasBlocked, client = '' }: RuleButtonProps) {
  const change = useChange()
  const [isBlocked, setBlocked] = useState(wasBlocked)
  const toggle = async (): Promise<void> => {
    if ((await change.run('/rule', { name, isBlocked: !isBlocked, client })) !== undefined)
      setBlocked(!isBlocked)
  }
  const text = isBlocked !== wasBlocked ? 'Undo' : isBlocked ? 'Unblock' : 'Block'
  return (
    <>
      <button
        type="button"
        aria-label={`${text} ${hostText(name)}`}
        disabled={change.isRunning}
        onClick={toggle}
      >
        {text}
      </button>
      <Problem text={change.problem} />
    </>
  )
}
