// What an administrator does with the DNSSEC keys of the team: for one domain, or for all signed ones.

import type { InputOf, ResultOf } from '../../server/operations/all-operations.ts'
import { Field, type FormValues } from '../controls/fields.tsx'
import { Card } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Advised } from '../controls/states.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import type { ListedDomain } from './domain-state.tsx'

/** Only the team of a private network has roles in the dashboard. */
export function useIsAdministrator(): boolean {
  return useVisitor().visitor?.rights?.role === 'administrator'
}

const keyTasks = [
  ['advance', 'Continue a rollover'],
  ['alone', "Finish the move: drop the old provider's keys"],
  ['zsk', 'Roll the zone-signing key'],
  ['ksk', 'Roll the key-signing key, which needs a new DS record'],
  ['with', "Move out: publish another provider's keys too"],
] as const

function choicesOf({ task, server = '' }: FormValues): Omit<InputOf<'dns.sign'>, 'shown'> {
  if (task === 'zsk' || task === 'ksk') return { roll: task }
  return task === 'with'
    ? { server: server.trim() }
    : { advance: task === 'advance', alone: task === 'alone', newKey: task === 'newKey' }
}

export function DnssecButtons({
  domain,
  isSigned,
  shown,
}: {
  readonly domain?: string
  readonly isSigned: boolean
  /** The DS records of the domain, or the names of all domains. */
  readonly shown: readonly string[]
}) {
  const subject = domain ?? 'all signed domains'
  const args = domain === undefined ? [] : [domain]
  const all = domain === undefined
  const tasks = [
    ...(isSigned ? [['', 'Choose a task'] as const] : []),
    ...(all ? [] : [['sign', 'Turn DNSSEC on'] as const]),
    ...(isSigned ? keyTasks : []),
    ['newKey', 'Replace lost keys'],
  ] as const
  return (
    <div class="toolbar">
      <OperationButton
        label="Manage DNSSEC"
        title={`DNSSEC of ${subject}`}
        confirm="Apply"
        operation="dns.sign"
        shown={shown}
        input={values => ({ domain, ...choicesOf(values) })}
        command={values => {
          const { newKey, server, ...options } = choicesOf(values)
          return {
            command: 'domain dns sign',
            arguments: args,
            options: { all, ...options, with: server, 'new-key': newKey },
          }
        }}
        done={outcomesOf}
      >
        {!all && <p>Once you turn DNSSEC on, some registries add the DS record by themselves.</p>}
        <Field label="Task" name="task" choices={tasks} required />
        {isSigned && (
          <Field
            label="Name server of the new provider"
            name="server"
            hint="An IP address. Only for moving out."
          />
        )}
      </OperationButton>
      {isSigned && (
        <OperationButton
          label="Turn DNSSEC off"
          title={`Stop signing ${subject}`}
          isDangerous
          typed={domain ?? 'all'}
          operation="dns.unsign"
          shown={shown}
          input={() => ({ domain })}
          command={() => ({ command: 'domain dns unsign', arguments: args, options: { all } })}
          done={outcomesOf}
        >
          <p>
            A domain with a DS record stays signed, and asks its registry to remove that record. Repeat this
            when the record has left the caches.
          </p>
        </OperationButton>
      )}
    </div>
  )
}

export function AllDnssec({ domains }: { readonly domains: readonly ListedDomain[] }) {
  if (!useIsAdministrator() || domains.length < 2) return null
  return (
    <Card class="wide" title="DNSSEC of all signed domains">
      <DnssecButtons isSigned shown={domains.map(one => one.domain)} />
    </Card>
  )
}

function outcomesOf(outcomes: ResultOf<'dns.sign'>) {
  if (outcomes.length === 0) return 'No domain needed a change.'
  return outcomes.map(({ domain, hasFailed, state, lines }) => (
    <div key={domain} class={hasFailed ? 'notice breaks' : 'breaks'}>
      <b>{domain}</b> {state}
      {(hasFailed ? [lines.join('\n')] : lines).map(line => (
        <div key={line}>
          <Advised message={line} />
        </div>
      ))}
    </div>
  ))
}
