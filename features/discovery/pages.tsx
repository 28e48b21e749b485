// The services that machines have registered below a site.

import { Copyable } from '../../dashboard/page/controls/fields.tsx'
import { Table } from '../../dashboard/page/controls/layout.tsx'
import { OperationButton } from '../../dashboard/page/controls/operation-button.tsx'
import { Empty, InTerminal } from '../../dashboard/page/controls/states.tsx'
import { timeText } from '../../dashboard/page/format-text.ts'
import type { FeaturePages } from '../../dashboard/page/page-parts.tsx'
import type { SiteProps } from '../../dashboard/page/sites/site-state.tsx'
import { State } from '../../dashboard/page/sites/state-badge.tsx'
import { ReadCard, useOperation } from '../../dashboard/page/wallet/use-operation.tsx'
import { useVisitor } from '../../dashboard/page/wallet/visitor.tsx'
import type { ResultOf } from '../../dashboard/server/operations/all-operations.ts'

type Service = ResultOf<'service.list'>[number]

export const siteParts: Required<FeaturePages>['siteParts'] = [
  {
    name: 'services',
    title: 'Apps and services',
    position: 81,
    Part: Services,
    offer: 'See the containers and services that run under this name.',
    async findUse(find, { actions }) {
      if (actions.includes('manage'))
        await find(['services'], 'service.list', services => services.length > 0)
    },
  },
]

function Services({ site: { name, actions } }: SiteProps) {
  return actions.includes('manage') ? <ServiceList name={name} /> : null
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
            shown={{ addresses, port }}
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
