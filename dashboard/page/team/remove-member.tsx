// The removal of a member. Its dialog first shows what ends.

import { useEffect, useState } from 'preact/hooks'
import type { ListedMember } from '../../../client/team/members.ts'
import type { OwnerRemoval, Removal, TeamRemoval } from '../../../client/team/removal-requests.ts'
import {
  endingVersionsText,
  inheritanceWarnings,
  teamWarnings,
  type Wording,
} from '../../../client/team/removal-sentences.ts'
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
  /** Until a conversion, the key of this server removes members. */
  readonly server: string | undefined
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
  const {
    member: { account, name, role },
    server,
  } = props
  const [shown, setShown] = useState<Shown>()
  const signer = server === undefined ? {} : { server }
  return (
    <OperationButton
      label="Remove"
      class="small"
      title={`Remove ${name}`}
      isDangerous
      isWaiting={shown === undefined}
      onFailure={() => shown?.reload()}
      operation={server === undefined ? 'member.remove' : 'sequencer.remove'}
      input={({ heir, keepKeys, stopTransfers }) => ({
        member: account,
        heir: heir || undefined,
        keepsKeys: keepKeys !== undefined,
        stopsTransfers: stopTransfers !== undefined,
        shown: shown!.digest,
        ...signer,
      })}
      command={({ heir, keepKeys, stopTransfers }) => ({
        command: 'network remove',
        arguments: [account],
        options: {
          'names-to': heir || undefined,
          'keep-keys': keepKeys !== undefined,
          'stop-transfers': stopTransfers !== undefined,
        },
        ...signer,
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
  server,
  setShown,
}: RemoveProps & { readonly setShown: (shown: Shown | undefined) => void }) {
  const preview = useOperation(
    server === undefined ? 'member.previewRemoval' : 'sequencer.previewRemoval',
    { member: account, ...(server !== undefined && { server }) },
    { isKept: false },
  )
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
            {removal.isTeam ? (
              <TeamEnds removal={removal} others={others} />
            ) : (
              <OwnerEnds removal={removal} others={others} />
            )}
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

interface EndsProps<Kind> {
  readonly removal: Kind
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

const dnsKeyTexts = ({ dnsKeys }: Removal): string[] =>
  dnsKeys.map(key => `The key ${key.name} of ${key.domain}`)

function TeamEnds({ removal, others }: EndsProps<TeamRemoval>) {
  const {
    member: { account, name },
    sites,
  } = removal
  const isSelf = useVisitor().visitor!.member === account
  const keys = [
    ...removal.keys.map(key => `The key ${key.name}`),
    ...removal.deployKeys.map(({ site }) => `The deploy key of ${site}`),
    ...dnsKeyTexts(removal),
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

function OwnerEnds({ removal, others }: EndsProps<OwnerRemoval>) {
  const {
    member: { name },
    names,
    domains,
  } = removal
  const passed = domains.map(({ domain }) => domain)
  return (
    <>
      <p>Only a new invitation brings {name} back. These are revoked:</p>
      <Ends
        named={[...removal.deployKeys.map(site => `The deploy key of ${site}`), ...dnsKeyTexts(removal)]}
        general={[`The previews, Redis passwords, purge keys and service registrations of ${name}`]}
      />
      {passed.length > 0 && (
        <p>The owner of each site gets its domains with their records: {passed.join(', ')}.</p>
      )}
      <Warnings texts={warningsOf(removal)} />
      {names.length > 0 && (
        <Field
          label={`New owner of ${names.join(', ')}`}
          name="heir"
          choices={[['', 'Choose a member'], ...choicesOf(others)]}
          hint="The new owner gets the content, functions, secrets, stored values and volumes."
          required
        />
      )}
    </>
  )
}

const wording: Wording = { list: items => items.join(', '), time: timeText }

function warningsOf(removal: Removal): string[] {
  const { name } = removal.member
  const warnings = removal.isTeam
    ? teamWarnings(removal, wording)
    : inheritanceWarnings(removal, name, wording)
  if (!removal.isLastAdministrator) return warnings
  return [
    `${name} is the last administrator. \`sudo inxt network invite administrator\` on a server makes another.`,
    ...warnings,
  ]
}
