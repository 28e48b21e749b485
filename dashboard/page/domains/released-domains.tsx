// The domains that the team has released recently, with buttons that undo it.

import { agoText } from '../../../client/operations/duration-text.ts'
import type { ResultOf } from '../../server/operations/all-operations.ts'
import { Card, Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'

export type ReleasedProps = Pick<ResultOf<'domain.list'>, 'released'>

export function ReleasedDomains({ released }: ReleasedProps) {
  if (released.length === 0) return null
  return (
    <Card class="wide" title="Released domains" note="The edges keep their zones for 30 days.">
      <Table class="rows" heads={['Domain', 'Released', 'Actions']}>
        {released.map(({ domain, releasedAt }) => (
          <tr key={domain}>
            <td class="breaks">{domain}</td>
            <td>{agoText(releasedAt)}</td>
            <td>
              <RestoreButton domain={domain} />
            </td>
          </tr>
        ))}
      </Table>
      {released.length > 1 && <RestoreButton />}
    </Card>
  )
}

function RestoreButton({ domain }: { readonly domain?: string }) {
  return (
    <OperationButton
      label={domain === undefined ? 'Restore all' : 'Restore'}
      title={`Restore ${domain ?? 'all released domains'}`}
      operation="domain.restore"
      input={() => ({ domain })}
      command={() => ({
        command: 'domain add',
        arguments: domain === undefined ? [] : [domain],
        options: { released: true },
      })}
      done={domain === undefined ? 'The domains are restored.' : `${domain} is restored.`}
    >
      <p>The edges answer again with the records, keys and site from before the release.</p>
    </OperationButton>
  )
}
