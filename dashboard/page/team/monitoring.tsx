// The state and the backups of each server, and where the network reports its problems.

import type { ResultOf } from '../../server/operations/all-operations.ts'
import { Field } from '../controls/fields.tsx'
import { Card, Heading, Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Badge, Warnings } from '../controls/states.tsx'
import { clockText, timeText } from '../format-text.ts'
import { EdgeTable } from '../network/edge-table.tsx'
import { useNetwork } from '../network/network-state.tsx'
import { ReadCard, useOperation } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { capitalized } from './role-fields.tsx'

const backupStates = {
  current: ['good', 'Current'],
  failing: ['bad', 'Failed or overdue'],
  unscheduled: ['warning', 'Not scheduled'],
  unknown: ['plain', 'Not reported'],
} as const

const purposes = {
  webhook: 'Gets a message when a problem begins or ends, unless it is as brief as a restart.',
  heartbeat: 'Is requested each minute while an edge serves.',
}

export function Monitoring() {
  const { edges, history, readAt } = useNetwork()
  const isAdministrator = useVisitor().visitor!.rights?.role === 'administrator'
  return (
    <>
      <Heading title="Monitoring" note={!isAdministrator && 'Only administrators see the notifications.'} />
      <div class="grid">
        <Card class="wide" title="Edges" note={`Read at ${clockText(readAt)}. "History" has past problems.`}>
          <EdgeTable edges={edges} rates={history.at(-1)?.rates ?? {}} selected={undefined} />
        </Card>
        <Backups />
        {isAdministrator && <Notifications />}
      </div>
    </>
  )
}

function Backups() {
  const note = 'A backup contains the keys of its server, so the operator sets it up there.'
  return (
    <ReadCard title="Backups" note={note} of={useOperation('backup.list', {})} what="backups">
      {edges => (
        <Table class="rows" heads={['Server', 'State', 'Schedule', 'Last complete backup']}>
          {edges.map(({ edge, state, schedule }) => (
            <tr key={edge}>
              <td>
                <a href={`#network/${edge}`}>{edge}</a>
              </td>
              <td>
                <Badge tone={backupStates[state][0]}>{backupStates[state][1]}</Badge>
              </td>
              <td>{schedule?.period}</td>
              <td>{schedule?.succeededAt ? timeText(schedule.succeededAt) : schedule && 'none'}</td>
            </tr>
          ))}
        </Table>
      )}
    </ReadCard>
  )
}

const warningsOf = ({ failures, silentEdges }: ResultOf<'notification.read'>): string[] => [
  ...failures.map(({ edge, what }) => `${edge}: ${what}`),
  ...silentEdges.map(edge => `${edge} has not confirmed these settings.`),
]

function Notifications() {
  const notifications = useOperation('notification.read', {})
  return (
    <ReadCard title="Notifications" of={notifications} what="notifications">
      {state => (
        <div class="stack">
          <Table class="rows" heads={['Receiver', 'Address', 'Actions']}>
            {(['webhook', 'heartbeat'] as const).map(kind => (
              <tr key={kind}>
                <td class="breaks">
                  <b>{capitalized(kind)}</b> <small>{purposes[kind]}</small>
                </td>
                <td class="breaks">{state[kind]?.origin ?? <span class="soft">none</span>}</td>
                <td class="actions">
                  <OperationButton
                    label="Set"
                    class="small"
                    title={`Set the ${kind}`}
                    confirm="Save"
                    operation="notification.change"
                    shown={state}
                    input={({ url }) => ({ [kind]: url })}
                    command={() => ({ command: 'network notify set', options: { [kind]: '-' } })}
                    warningsOf={warningsOf}
                    done={`The ${kind} is set.`}
                  >
                    <Field
                      label="URL"
                      name="url"
                      hint="An edge tests it first. Only its host is shown again."
                      required
                    />
                  </OperationButton>
                  {state[kind] && (
                    <OperationButton
                      label="Remove"
                      class="small"
                      title={`Remove the ${kind}`}
                      isDangerous
                      operation="notification.change"
                      shown={state}
                      input={() => ({ [kind]: null })}
                      command={() => ({ command: 'network notify remove', options: { [kind]: true } })}
                      warningsOf={warningsOf}
                      done={`The ${kind} is removed.`}
                    >
                      <p>The edges stop sending to {state[kind].origin}.</p>
                    </OperationButton>
                  )}
                </td>
              </tr>
            ))}
          </Table>
          <Warnings
            texts={[
              ...warningsOf(state),
              ...state.open.map(({ edge, what }) => `Reported${edge ? ` for ${edge}` : ''}: ${what}`),
            ]}
          />
        </div>
      )}
    </ReadCard>
  )
}
