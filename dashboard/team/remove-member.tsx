// The removal of a member. Its dialog first shows what ends.

import { useEffect, useState } from 'preact/hooks'
import type { ListedMember } from '../../client/team/members.ts'
import type { RemovalPlan } from '../../client/team/remove-member.ts'
import { CommandButton } from '../controls/command-button.tsx'
import { Check, Field } from '../controls/fields.tsx'
import { Loading, Problem, Warnings } from '../controls/states.tsx'
import { accountText } from '../format-text.ts'
import { useAnswer } from '../use-polling.tsx'
import { useVisitor } from '../wallet/visitor.tsx'

interface RemoveProps {
  readonly member: ListedMember
  readonly members: readonly ListedMember[]
  /** Until a conversion, the key of this server removes members. */
  readonly server: string | undefined
}

const edgeText = 'DNS stops naming this server. Remove its records from the parent zone too.'

const choicesOf = (members: readonly ListedMember[]) =>
  members.map(({ account, name }) => [account, `${name} (${accountText(account)})`] as const)

export function RemoveMember({ member, members, server }: RemoveProps) {
  const { account, name, role } = member
  const [isShown, setShown] = useState(false)
  const others = members.filter(one => one.account !== account)
  return (
    <CommandButton
      label="Remove"
      class="small"
      title={`Remove ${name}`}
      isDangerous
      isWaiting={server === undefined && !isShown}
      command={({ heir, keepKeys, stopTransfers }) => ({
        command: 'network remove',
        arguments: [account],
        options: {
          'names-to': heir || undefined,
          'keep-keys': keepKeys !== undefined,
          'stop-transfers': stopTransfers !== undefined,
          yes: server === undefined,
        },
        ...(server !== undefined && { server }),
      })}
      done={`${name} is removed.`}
    >
      {role === 'edge' && <p>{edgeText}</p>}
      {server === undefined ? (
        <WhatEnds member={member} others={others} setShown={setShown} />
      ) : (
        <>
          <p>
            Its sites and domains go on. Its DNS keys and the deploy keys of its sites end. Only a new
            invitation brings the member back.
          </p>
          <Field
            label="New owner of its sites"
            name="heir"
            choices={[['', 'Nobody: stop if it owns any'], ...choicesOf(others)]}
          />
        </>
      )}
    </CommandButton>
  )
}

interface WhatEndsProps {
  readonly member: ListedMember
  readonly others: readonly ListedMember[]
  readonly setShown: (isShown: boolean) => void
}

function WhatEnds({ member: { account, name }, others, setShown }: WhatEndsProps) {
  const isSelf = useVisitor().visitor!.address === account
  const { answer: plan, problem } = useAnswer<RemovalPlan>('/removal', `member=${account}`, 0, 60_000)
  useEffect(() => {
    setShown(plan !== undefined)
    return () => setShown(false)
  }, [plan !== undefined])
  if (plan === undefined) return problem ? <Problem text={problem} /> : <Loading text="Finding what ends…" />
  const keys = [
    ...plan.keys.map(key => `The key ${key.name}`),
    ...plan.deployKeys.map(({ site }) => `The deploy key of ${site}`),
    ...plan.dnsKeys.map(key => `The key ${key.name} of ${key.domain}`),
  ]
  const transfers = plan.dnsKeys.flatMap(({ domain, servers }) => (servers.length > 0 ? domain : []))
  const heirs = others.filter(({ role, sites }) => role === 'publisher' && sites !== 'all')
  return (
    <>
      <p>All sites, domains and their data stay with the team, and readers notice nothing. These end:</p>
      <ul class="ends" aria-label="What ends">
        {keys.map(text => (
          <li key={text}>
            <b>{text}</b>
          </li>
        ))}
        <li>{isSelf ? 'Your sign-ins and previews' : `The sign-ins and previews of ${name}`}</li>
        <li>
          {isSelf ? 'Your' : 'Their'} invitations, Redis passwords, purge keys, pinning keys and service
          registrations
        </li>
      </ul>
      <small>Invitations of others stay open. Revoke those that {name} may know.</small>
      <Warnings texts={warningsOf(plan)} />
      {keys.length > 0 && !isSelf && (
        <Check name="keepKeys" label={`Keep the named keys as yours. ${name} may have copies.`} />
      )}
      {transfers.length > 0 && (
        <Check
          name="stopTransfers"
          label={`Go on even if the zone transfers of ${transfers.join(', ')} stop`}
        />
      )}
      {plan.sites.length > 0 && heirs.length > 0 && (
        <Field
          label={`Publisher who gets ${plan.sites.join(', ')}`}
          name="heir"
          choices={[['', 'Nobody'], ...choicesOf(heirs)]}
        />
      )}
    </>
  )
}

function warningsOf({
  member,
  liveVersions,
  followedKeys,
  unreadDomains,
  signedDomains,
}: RemovalPlan): string[] {
  const textIf = (names: readonly string[], text: (list: string) => string): string[] =>
    names.length === 0 ? [] : [text(names.join(', '))]
  return [
    ...textIf(
      liveVersions.map(({ name }) => name),
      list =>
        `${member.name} or one of these keys published the live version of ${list}. ` +
        'It reads the secrets until another is published.',
    ),
    ...textIf(followedKeys, list => `${list} follows a key. If that ends, its last version stays.`),
    ...textIf(
      unreadDomains,
      list => `No edge answers with the records of ${list}, so its keys are not listed.`,
    ),
    ...textIf(
      member.role === 'edge' ? [] : signedDomains,
      list => `${list} stays signed. \`inxt domain show\` says who has its keys.`,
    ),
  ]
}
