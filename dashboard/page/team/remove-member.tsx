// The removal of a member. Its dialog first shows what ends.

import { useEffect, useState } from 'preact/hooks'
import type { ListedMember } from '../../../client/team/members.ts'
import type { Removal } from '../../../client/team/removal-requests.ts'
import { endingVersionsText, teamWarnings, type Wording } from '../../../client/team/removal-sentences.ts'
import { Check, Field } from '../controls/fields.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Warnings } from '../controls/states.tsx'
import { accountText, timeText } from '../format-text.ts'
import { Read, useOperation } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { outcomeOf } from './outcome.tsx'

interface RemoveProps {
  readonly member: ListedMember
  readonly members: readonly ListedMember[]
}

/** The preview in the dialog. The server refuses a removal that would end anything else. */
interface Shown {
  readonly digest: string
  readonly reload: () => void
}

const edgeText = 'DNS stops listing this server. Remove its records from the parent zone too.'

const signatures = 'invitations, Redis passwords, purge keys, pinning keys and service registrations'

const choicesOf = (members: readonly ListedMember[]) =>
  members.map(({ account, name }) => [account, `${name} (${accountText(account)})`] as const)

export function RemoveMember(props: RemoveProps) {
  const { account, name, role } = props.member
  const [shown, setShown] = useState<Shown>()
  return (
    <OperationButton
      label="Remove"
      class="small"
      title={`Remove ${name}`}
      isDangerous
      isWaiting={shown === undefined}
      onFailure={() => shown?.reload()}
      operation="member.remove"
      input={({ heir, keepKeys, stopTransfers }) => ({
        member: account,
        heir: heir || undefined,
        keepsKeys: keepKeys !== undefined,
        stopsTransfers: stopTransfers !== undefined,
        shown: shown!.digest,
      })}
      command={({ heir, keepKeys, stopTransfers }) => ({
        command: 'network remove',
        arguments: [account],
        options: {
          'names-to': heir || undefined,
          'keep-keys': keepKeys !== undefined,
          'stop-transfers': stopTransfers !== undefined,
        },
      })}
      done={removed => outcomeOf(`${name} is removed.`, removed)}
    >
      {role === 'edge' && <p>{edgeText}</p>}
      <Preview {...props} setShown={setShown} />
    </OperationButton>
  )
}

function Preview({
  member: { account, name },
  members,
  setShown,
}: RemoveProps & { readonly setShown: (shown: Shown | undefined) => void }) {
  const preview = useOperation('member.previewRemoval', { member: account }, { isKept: false })
  const digest = preview.result?.digest
  useEffect(() => {
    setShown(digest === undefined ? undefined : { digest, reload: preview.reload })
    return () => setShown(undefined)
  }, [digest])
  const others = members.filter(one => one.account !== account)
  return (
    <Read of={preview} what="consequences">
      {removal => {
        const transfers = removal.dnsKeys.flatMap(({ domain, servers }) => (servers.length > 0 ? domain : []))
        return (
          <>
            <TeamEnds removal={removal} others={others} />
            {transfers.length > 0 && (
              <Check
                name="stopTransfers"
                label={`Continue even if the zone transfers of ${transfers.join(', ')} stop`}
              />
            )}
            <small>Invitations of others stay open. Revoke those that {name} may know.</small>
          </>
        )
      }}
    </Read>
  )
}

interface EndsProps {
  readonly removal: Removal
  readonly others: readonly ListedMember[]
}

function Ends({ named, general }: Readonly<Record<'named' | 'general', readonly string[]>>) {
  return (
    <ul class="ends" aria-label="What ends">
      {named.map(text => (
        <li key={text}>
          <b>{text}</b>
        </li>
      ))}
      {general.map(text => (
        <li key={text}>{text}</li>
      ))}
    </ul>
  )
}

function TeamEnds({ removal, others }: EndsProps) {
  const {
    member: { account, name },
    sites,
  } = removal
  const isSelf = useVisitor().visitor!.member === account
  const keys = [
    ...removal.keys.map(key => `The key ${key.name}`),
    ...removal.deployKeys.map(({ site }) => `The deploy key of ${site}`),
    ...removal.dnsKeys.map(key => `The key ${key.name} of ${key.domain}`),
  ]
  const heirs = others.filter(one => one.role === 'publisher' && one.sites !== 'all')
  return (
    <>
      <p>Sites, their live versions, domains and data stay with the team. These are revoked:</p>
      <Ends
        named={[...keys, ...removal.services.map(service => `The service ${service}`)]}
        general={[
          isSelf ? 'Your sign-ins and devices' : `The sign-ins and devices of ${name}`,
          `${isSelf ? 'Your' : 'Their'} ${signatures}`,
        ]}
      />
      <p>{endingVersionsText(isSelf ? 'you' : name)}</p>
      <Warnings texts={warningsOf(removal)} />
      {keys.length > 0 && !isSelf && (
        <Check name="keepKeys" label={`Keep the named keys as yours. ${name} may have copies.`} />
      )}
      {sites.length > 0 && heirs.length > 0 && (
        <Field
          label={`Publisher who gets ${sites.join(', ')}`}
          name="heir"
          choices={[['', 'Nobody'], ...choicesOf(heirs)]}
        />
      )}
    </>
  )
}

const wording: Wording = { list: items => items.join(', '), time: timeText }

function warningsOf(removal: Removal): string[] {
  const { name } = removal.member
  const warnings = teamWarnings(removal, wording)
  if (!removal.isLastAdministrator) return warnings
  return [
    `${name} is the last administrator. \`sudo inxt network invite administrator\` on a server makes another.`,
    ...warnings,
  ]
}
