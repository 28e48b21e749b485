// The button that blocks or unblocks a name with one click, says for whom, and undoes that with the next click.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type { ResponseOf } from '../../../base/api/route.ts'
import type { resolverApi } from '../../../local-resolver/api/routes.ts'
import { Problem } from '../controls/states.tsx'
import { hostText, useChange } from './page-state.tsx'

type Saved = ResponseOf<typeof resolverApi.setRule>

interface RuleProps {
  readonly name: string
  /** Whether the name was blocked at query time. */
  readonly wasBlocked: boolean
  /** Name of the entry of `clients` that gets the rule. Without it, the rule applies to all devices. */
  readonly client?: string | undefined
}

const scopeText = (client: string | undefined): string => `for ${client || 'all devices'}`

function savedText({ client, exceptFor }: Saved, isBlocked: boolean): string {
  const except = exceptFor.length === 0 ? '' : ` except ${exceptFor.join(', ')}`
  return `${isBlocked ? 'Blocked' : 'Unblocked'} ${scopeText(client)}${except}.`
}

/** Returns the result apart from the button, because it needs more room than a table cell has. */
function useRuleButton({ name, wasBlocked, client }: RuleProps) {
  const change = useChange()
  const [isBlocked, setBlocked] = useState(wasBlocked)
  const [saved, setSaved] = useState<Saved>()
  const undo = saved?.undo
  const toggle = async (): Promise<void> => {
    const answer = await (undo === undefined
      ? change.run<Saved>('/rule', { name, isBlocked: !isBlocked, client })
      : change.run<Saved>('/rule/undo', { undo }))
    if (answer === undefined) return
    setBlocked(!isBlocked)
    setSaved(undo === undefined ? answer : undefined)
  }
  const text = undo !== undefined ? 'Undo' : isBlocked ? 'Unblock' : 'Block'
  const button = (
    <>
      <button
        type="button"
        aria-label={`${text} ${hostText(name)} ${scopeText(client)}`}
        disabled={change.isRunning}
        onClick={toggle}
      >
        {text}
      </button>{' '}
      <span class="rule-scope soft">{scopeText(client)}</span>
    </>
  )
  const success = saved && (
    <p class="good breaks" role="status">
      {savedText(saved, isBlocked)}
    </p>
  )
  return { button, result: change.problem ? <Problem text={change.problem} /> : success }
}

export function RuleButton(props: RuleProps) {
  const { button, result } = useRuleButton(props)
  return (
    <>
      {button}
      {result}
    </>
  )
}

interface RuleRowProps extends RuleProps {
  /** The cells before that of the button. */
  readonly children: readonly ComponentChildren[]
}

export function RuleRow({ children, ...props }: RuleRowProps) {
  const { button, result } = useRuleButton(props)
  return (
    <>
      <tr>
        {children}
        <td class="number">{button}</td>
      </tr>
      {result && (
        <tr class="rule-result">
          <td colSpan={children.length + 1}>{result}</td>
        </tr>
      )}
    </>
  )
}
