// The name of a site: its renewal, its transfer, and taking the site offline.

import { neverExpires } from '../../../registry-contract/names/name-expiry.ts'
import { Check, Field, type FormValues } from '../controls/fields.tsx'
import { Card } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { dayText } from '../format-text.ts'
import { useNetwork } from '../network/network-state.tsx'
import { lateEdgeTexts, textIf } from '../team/outcome.tsx'
import { useAccountName, useVisitor } from '../wallet/visitor.tsx'
import { isPublished, type SiteProps } from './site-state.tsx'

export function Settings(props: SiteProps) {
  const { name, expiresAt, isOwner, role } = props.site
  const { isPrivate } = useNetwork()
  // The names of a private network stay with its team.
  const canTransfer = role === undefined ? isOwner : role === 'administrator' && !isPrivate
  const isLive = isPublished(props.site)
  const hasEnded = expiresAt < Date.now()
  return (
    <>
      {!neverExpires(expiresAt) && (
        <Card
          class="wide"
          title="Renewal"
          note={`The registration of ${name} ${hasEnded ? 'ended' : 'ends'} on ${dayText(expiresAt)}.`}
          tools={<Renew {...props} />}
        />
      )}
      {canTransfer && !hasEnded && (
        <Card
          class="wide risky"
          title="Transfer"
          note="Another account becomes the owner of the name."
          tools={<Transfer {...props} />}
        />
      )}
      <Card
        class="wide risky"
        title="Removal"
        note={
          isLive
            ? 'The site goes offline. Its name and its history stay.'
            : 'The site is offline. The name stays registered.'
        }
        tools={isLive && <Unpublish {...props} />}
      />
    </>
  )
}

function Renew({ site: { name } }: SiteProps) {
  return (
    <OperationButton
      label="Renew"
      class="main"
      title={`Renew ${name}`}
      confirm="Show the cost"
      operation="name.renew"
      input={({ years }) => ({ site: name, years: Number(years) })}
      command={({ years }) => ({ command: 'name renew', arguments: [name], options: { years } })}
      done={`${name} is renewed.`}
    >
      <p>The years are added to the current term. You see the rent and the fee before anything is paid.</p>
      <Field label="Years" name="years" type="number" min={1} value={1} required />
    </OperationButton>
  )
}

function Transfer({ site }: SiteProps) {
  const { name } = site
  const { isPrivate = false } = useNetwork()
  const { member, members } = useVisitor().visitor!
  const nameOf = useAccountName()
  const others = Object.keys(members).filter(account => account !== member)
  const commands = ({ to = '', data }: FormValues) => {
    const given = [name, to.trim()]
    const transfer = { command: 'name transfer', arguments: given }
    return data === undefined ? [transfer] : [{ command: 'name hand-over', arguments: given }, transfer]
  }
  return (
    <OperationButton
      label="Transfer"
      class="danger"
      title={`Transfer ${name}`}
      isDangerous
      typed={name}
      operation="name.transfer"
      shown={site}
      input={({ to = '', data }) => ({ site: name, to: to.trim(), handsOver: data !== undefined })}
      command={commands}
      done={`${name} is transferred.`}
      warningsOf={({ offer, applied }) => [
        ...textIf(offer?.unconfirmed ?? [], list => `${list} did not confirm the hand-over yet.`),
        ...lateEdgeTexts(applied ?? {}),
      ]}
    >
      <p>The new owner gets the name with its live version and its zone. Only they can give it back.</p>
      <p>
        They get none of its secrets. Its stored values, logs, statistics and volumes start empty and the
        existing ones are deleted later, unless you hand them over. Its encrypted functions fail until the new
        owner publishes.
      </p>
      {isPrivate ? (
        <Field
          label="New owner"
          name="to"
          choices={[
            ['', 'Choose a member'],
            ...others.map(account => [account, `${nameOf(account)} (${account.slice(0, 8)})`] as const),
          ]}
          required
        />
      ) : (
        <Field label="Address of the new owner" name="to" placeholder="0x…" required />
      )}
      <Check name="data" label="Hand over the stored values, logs, statistics and volumes" />
    </OperationButton>
  )
}

function Unpublish({ site }: SiteProps) {
  const { name, domains } = site
  return (
    <OperationButton
      label="Unpublish"
      class="danger"
      title={`Unpublish ${name}`}
      isDangerous
      typed={name}
      operation="site.unpublish"
      shown={site}
      input={() => ({ site: name })}
      command={() => ({ command: 'unpublish', arguments: [name] })}
      done={`${name} is offline.`}
    >
      <p>
        Visitors of {[name, ...domains].join(', ')} no longer get the site, and its functions and its
        application stop. DNS records, secrets and stored values stay.
      </p>
      <p>
        A rollback brings the site back while edges still store it. After that, you publish its folder again.
      </p>
    </OperationButton>
  )
}
