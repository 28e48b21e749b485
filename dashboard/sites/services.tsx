// The application that runs under the name of a site, and the services that machines have registered below it.

import type { ApplicationResponse } from '../../base/api/hosting.ts'
import { CommandButton } from '../controls/command-button.tsx'
import { Copyable, Field } from '../controls/fields.tsx'
import { Card, Table } from '../controls/layout.tsx'
import { Badge, Empty, type Tone } from '../controls/states.tsx'
import { msText, timeText } from '../format-text.ts'
import { useCommand } from '../wallet/use-command.tsx'
import { ReadCard } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { applicationText, machineState } from './application-state.ts'
import type { SiteProps } from './site-state.tsx'

/** This is an entry in the result of `inxt service list`. */
interface Service {
  readonly name: string
  readonly type: string
  readonly domain: string
  readonly addresses: readonly string[]
  readonly port: number
  readonly state: string
  readonly expiresAt: number
}

const tones: Readonly<Record<string, Tone>> = {
  running: 'good',
  passing: 'good',
  starting: 'warning',
  unchecked: 'warning',
  'earlier version': 'warning',
  spare: 'plain',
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
  const status = useCommand<ApplicationResponse>({ command: 'app status', arguments: [name] })
  const application = status.result
  if (status.error?.code === 'name/invalid')
    return (
      <Card class="wide" title="Application">
        <Empty title="No application runs under this name">
          <p>An application runs the containers of a Compose file on machines of the network.</p>
          <Copyable text="inxt app deploy compose.yaml NAME" />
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
      <CommandButton
        needs="publish"
        label="Scale"
        title={`Scale ${name}`}
        command={({ count = '' }) => ({ command: 'app scale', arguments: [name, count] })}
        done="The machines run the application."
      >
        <p>The change is published as a new version. An application with volumes runs on one machine.</p>
        <Field label="Machines" name="count" type="number" min={1} value={application.count} required />
      </CommandButton>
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
              <td class="breaks">{machine.why}</td>
            </tr>
          ))}
        </Table>
      )}
    </ReadCard>
  )
}

function ServiceList({ name }: { readonly name: string }) {
  const { visitor } = useVisitor()
  const list = useCommand<Service[]>({ command: 'service list', arguments: [name] })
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
          <CommandButton
            needs="services"
            label="Remove"
            class="small"
            title={`Remove ${title}`}
            isDangerous
            command={() => ({
              command: 'service remove',
              arguments: [title],
              options: { under: domain, type, host: addresses[0] },
            })}
            done="The service is removed."
          >
            <p>DNS stops naming this service. Its machine can register it again.</p>
          </CommandButton>
        )}
      </td>
    </tr>
  )
  return (
    <ReadCard title="Services" note="Clients find them by DNS below this site." of={list} what="services">
      {services =>
        services.length === 0 ? (
          <Empty title="No service is registered">
            <p>Run this on the machine that offers one:</p>
            <Copyable text={`inxt service register demo --type http --port 8000 --under ${name}`} />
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
