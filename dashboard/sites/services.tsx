// The application that runs under the name of a site, and the services that machines have registered below it.

import type { ApplicationResponse } from '../../base/api/hosting.ts'
import { CommandButton } from '../controls/command-button.tsx'
import { Copyable, Field } from '../controls/fields.tsx'
import { Card, Table } from '../controls/layout.tsx'
import { Badge, Empty, type Tone } from '../controls/states.tsx'
import { countText, msText, timeText } from '../format-text.ts'
import { Read, useCommand } from '../wallet/use-command.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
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
  none: 'plain',
  maintenance: 'plain',
}

export function Services(props: SiteProps) {
  return (
    <>
      <Application {...props} />
      <ServiceList name={props.site.name} />
    </>
  )
}

function Application({ site: { name }, onChange }: SiteProps) {
  const status = useCommand<ApplicationResponse>({ command: 'app status', arguments: [name] })
  const application = status.result
  const changed = (): void => {
    status.reload()
    onChange()
  }
  if (status.error?.code === 'name/invalid')
    return (
      <Card class="wide" title="Application">
        <Empty title="No application runs under this name">
          <p>An application runs the containers of a Compose file on machines of the network.</p>
          <Copyable text="inxt app deploy compose.yaml NAME" />
        </Empty>
      </Card>
    )
  const running = application?.machines.filter(({ state }) => state === 'running').length
  const tools = application && (
    <>
      <a class="button" href={`#sites/${name}/logs/output`}>
        Logs
      </a>
      <button type="button" onClick={status.reload}>
        Refresh
      </button>
      <CommandButton
        label="Scale"
        title={`Scale ${name}`}
        command={({ count = '' }) => ({ command: 'app scale', arguments: [name, count] })}
        done="The machines run the application."
        onChange={changed}
      >
        <p>The change is published as a new version. An application with volumes runs on one machine.</p>
        <Field label="Machines" name="count" type="number" min={1} value={application.count} required />
      </CommandButton>
    </>
  )
  return (
    <Card
      class="wide"
      title="Application"
      note={application && `It runs on ${running} of ${countText(application.count, 'machine')}.`}
      tools={tools}
    >
      <Read of={status} what="application">
        {({ machines }) => (
          <Table class="rows" heads={['Machine', 'State', 'Round trip:number', 'Reason']}>
            {machines.map(({ peer, edge, state, rttMs, why }) => (
              <tr key={peer}>
                <td>{edge}</td>
                <td>
                  <Badge tone={tones[state] ?? 'bad'}>{state === 'none' ? 'spare' : state}</Badge>
                </td>
                <td class="number">{rttMs !== null && msText(rttMs)}</td>
                <td class="breaks">{why}</td>
              </tr>
            ))}
          </Table>
        )}
      </Read>
    </Card>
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
        <Badge tone={tones[state] ?? 'bad'}>{state}</Badge>
      </td>
      <td class="optional day">{timeText(expiresAt)}</td>
      <td class="actions">
        {visitor!.isLocal && (
          <CommandButton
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
            onChange={list.reload}
          >
            <p>DNS stops naming this service. Its machine can register it again.</p>
          </CommandButton>
        )}
      </td>
    </tr>
  )
  return (
    <Card class="wide" title="Services" note="Clients find them by DNS below this site.">
      <Read of={list} what="services">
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
      </Read>
    </Card>
  )
}
