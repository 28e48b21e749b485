// The edge that leads the stores, databases and buckets of a site.

import { Field } from '../../../dashboard/page/controls/fields.tsx'
import { OnChange } from '../../../dashboard/page/controls/on-change.tsx'
import { OperationButton } from '../../../dashboard/page/controls/operation-button.tsx'
import { ReadCard, useOperation } from '../../../dashboard/page/wallet/use-operation.tsx'
import { homeText } from '../client/home-text.ts'

export function HomeEdge({ name }: { readonly name: string }) {
  const home = useOperation('home.get', { site: name }, { signs: true })
  const move = (
    <OperationButton
      label="Move"
      title="Name another home edge"
      operation="home.set"
      shown={home.result}
      input={({ edge = '' }) => ({ site: name, edge })}
      command={({ edge }) => ({ command: 'kv home', arguments: [name], options: { edge } })}
      done="The home edge is changed."
    >
      <p>Functions keep working. Redis clients must reconnect.</p>
      <Field label="Address of the edge" name="edge" required />
    </OperationButton>
  )
  return (
    <OnChange reload={home.reload}>
      <ReadCard
        title="Home edge"
        note="Data is quickest there."
        tools={home.result && move}
        of={home}
        what="home edge"
      >
        {found => <p>{homeText(name, found)}</p>}
      </ReadCard>
    </OnChange>
  )
}
