// The application that runs under the name of a site.

import { Copyable, Field } from '../../dashboard/page/controls/fields.tsx'
import { Card, Table } from '../../dashboard/page/controls/layout.tsx'
import { OperationButton } from '../../dashboard/page/controls/operation-button.tsx'
import { Empty, InTerminal, Message } from '../../dashboard/page/controls/states.tsx'
import { msText } from '../../dashboard/page/format-text.ts'
import type { FeaturePages } from '../../dashboard/page/page-parts.tsx'
import type { SiteProps } from '../../dashboard/page/sites/site-state.tsx'
import { State } from '../../dashboard/page/sites/state-badge.tsx'
import { ReadCard, useOperation } from '../../dashboard/page/wallet/use-operation.tsx'
import { applicationText, machineState } from './page/application-state.ts'

export const siteParts: Required<FeaturePages>['siteParts'] = [
  {
    name: 'services',
    title: 'Apps and services',
    position: 80,
    Part: Application,
    offer: 'See the containers and services that run under this name.',
    findUse: find => find(['services'], 'app.status', () => true),
  },
]

function Application({ site: { name } }: SiteProps) {
  const status = useOperation('app.status', { site: name })
  const application = status.result
  if (status.error?.code === 'name/invalid')
    return (
      <Card class="wide" title="Application">
        <Empty title="No application runs under this name">
          <p>An application runs the containers of a Compose file on machines of the network.</p>
          <InTerminal>
            <Copyable text="inxt app deploy compose.yaml NAME" />
          </InTerminal>
        </Empty>
      </Card>
    )
  const tools = application && (
    <>
      <a class="button" href={`#sites/${name}/logs/output`}>
        Logs
      </a>
      <button type="button" onClick={status.reload}>
        Refresh
      </button>
      <OperationButton
        needs="command"
        label="Restart"
        title={`Restart ${name}`}
        operation="app.restart"
        input={() => ({ site: name })}
        command={() => ({ command: 'app restart', arguments: [name] })}
        done="The application is restarted."
      >
        <p>
          All containers stop and start again, so visitors may get errors meanwhile. Volumes keep their data.
        </p>
      </OperationButton>
      <OperationButton
        needs="publish"
        label="Scale"
        title={`Scale ${name}`}
        operation="app.scale"
        shown={application}
        input={({ count }) => ({ site: name, count: Number(count) })}
        command={({ count = '' }) => ({ command: 'app scale', arguments: [name, count] })}
        done="The machines run the application."
      >
        <p>The change is published as a new version. An application with volumes runs on one machine.</p>
        <Field label="Machines" name="count" type="number" min={1} value={application.count} required />
      </OperationButton>
    </>
  )
  return (
    <ReadCard
      title="Application"
      note={application && applicationText(application)}
      tools={tools}
      of={status}
      what="application"
    >
      {({ root, machines }) => (
        <Table class="rows" heads={['Machine', 'State', 'Round trip:number', 'Reason']}>
          {machines.map(machine => (
            <tr key={machine.peer}>
              <td class="breaks">{machine.edge}</td>
              <td>
                <State state={machineState(machine, root)} />
              </td>
              <td class="number">{machine.rttMs !== null && msText(machine.rttMs)}</td>
              <td class="breaks">{machine.why && <Message text={machine.why} />}</td>
            </tr>
          ))}
        </Table>
      )}
    </ReadCard>
  )
}
