// The application that runs under the name of a site, and the services that machines have registered below it.

import { applicationText, machineState } from '../../../features/containers/page/application-state.ts'
import type { ResultOf } from '../../server/operations/all-operations.ts'
import { Copyable, Field } from '../controls/fields.tsx'
import { Card, Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Badge, Empty, InTerminal, Message, type Tone } from '../controls/states.tsx'
import { msText, timeText } from '../format-text.ts'
import type { SiteProps } from '../sites/site-state.tsx'
import { ReadCard, useOperation } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'

type Service = ResultOf<'service.list'>[number]

const tones: Readonly<Record<string, Tone>> = {
  running: 'good',
  passing: 'good',
  starting: 'warning',
  unchecked: 'warning',
  'earlier version': 'warning',
  standby: 'plain',
  maintenance: 'plain',
}

const State = ({ state }: { readonly state: string }) => <Badge tone={tones[state] ?? 'bad'}>{state}</Badge>

export function Services({ site: { name, actions } }: SiteProps) {
  return (
    <>
      <Application name={name} />
      {actions.includes('manage') && <ServiceList name={name} />}
    </>
  )
}

function Application({ name }: { readonly name: string }) {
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
        input={({ count }) => ({ site: name, count: Number(count), ifCount: application.count })}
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

function ServiceList({ name }: { readonly name: string }) {
  const { visitor } = useVisitor()
  const list = useOperation('service.list', { site: name })
  const row = ({ name: title, type, domain, addresses, port, state, expiresAt }: Service) => (
    <tr key={`${title} ${type} ${domain} ${addresses} ${port}`}>
      <td class="breaks">
        <bdi>{title}</bdi> <small>{`${type}.${domain}`}</small>
      </td>
      <td class="hash">{`${addresses.join(', ')} port ${port}`}</td>
      <td>
        <State state={state} />
      </td>
      <td class="optional day">{timeText(expiresAt)}</td>
      <td class="actions">
        {visitor!.isLocal && (
          <OperationButton
            needs="services"
            label="Remove"
            class="small"
            title={`Remove ${title}`}
            isDangerous
            operation="service.remove"
            input={() => ({ name: title, under: domain, type, host: addresses[0] })}
            command={() => ({
              command: 'service remove',
              arguments: [title],
              options: { under: domain, type, host: addresses[0] },
            })}
            done="The service is removed."
          >
            <p>DNS stops listing this service. Its machine can register it again.</p>
          </OperationButton>
        )}
      </td>
    </tr>
  )
  return (
    <ReadCard title="Services" note="Clients find them by DNS below this site." of={list} what="services">
      {services =>
        services.length === 0 ? (
          <Empty title="No service is registered">
            <InTerminal>
              <p>Run this on the machine that offers one:</p>
              <Copyable text={`inxt service register demo --type http --port 8000 --under ${name}`} />
            </InTerminal>
          </Empty>
        ) : (
          <Table class="rows" heads={['Service', 'Address', 'State', 'Until:optional', 'Actions']}>
            {services.map(row)}
          </Table>
        )
      }
    </ReadCard>
  )
}
