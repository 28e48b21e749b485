// The rules by which the operator of an edge refuses content.

import { Field } from '../controls/fields.tsx'
import { Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { ReadCard, useOperation } from '../wallet/use-operation.tsx'

export function DenyList({ server }: { readonly server: string }) {
  const list = useOperation('deny.list', { server })
  const others = list.result?.lists ?? []
  const add = (
    <OperationButton
      label="Refuse content"
      title="Refuse content at this edge"
      confirm="Refuse"
      isDangerous
      operation="deny.add"
      input={({ rule = '', reason }) => ({ server, rule: rule.trim(), reason })}
      command={({ rule = '', reason }) => ({
        command: 'deny add',
        arguments: [rule.trim()],
        options: { reason: reason || undefined },
        server,
      })}
      done="The edge applies the rule within seconds."
    >
      <p>
        This edge answers with status 451, and deletes the content. Other edges keep serving it. If none of
        them stores it, its owner must publish it again after you lift the rule.
      </p>
      <Field
        label="Name, domain or CID"
        name="rule"
        hint="A path is written as /ipns/example.com/photos*."
        required
      />
      <Field label="Reason" name="reason" hint="Only the operators of this edge see it." />
    </OperationButton>
  )
  return (
    <ReadCard
      title="Deny list"
      note={others.length > 0 && `The edge also follows ${others.join(', ')}.`}
      tools={add}
      of={list}
      what="rules"
    >
      {({ rules }) => (
        <Table empty="This edge has no rules of its own" class="rows" heads={['Rule', 'Reason', 'Actions']}>
          {rules.map(({ rule, reason }) => (
            <tr key={rule}>
              <td class="hash">{rule}</td>
              <td class="breaks">{reason}</td>
              <td class="actions">
                <OperationButton
                  label="Lift"
                  class="small"
                  title="Lift the rule"
                  operation="deny.remove"
                  input={() => ({ server, rule })}
                  command={() => ({ command: 'deny remove', arguments: [rule], server })}
                  done="The edge drops the rule within seconds."
                >
                  <p class="breaks">The edge may store and serve {rule} again.</p>
                </OperationButton>
              </td>
            </tr>
          ))}
        </Table>
      )}
    </ReadCard>
  )
}
