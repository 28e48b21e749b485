// The members and the open invitations of a private network. The operator of the sequencer can change them.

import { CommandButton } from '../controls/command-button.tsx'
import { Copyable, Field } from '../controls/fields.tsx'
import { Card, Heading, Table } from '../controls/layout.tsx'
import { OnChange } from '../controls/on-change.tsx'
import { Badge } from '../controls/states.tsx'
import { accountText, countText, timeText } from '../format-text.ts'
import { Read, useCommand } from '../wallet/use-command.tsx'
import { useVisitor } from '../wallet/visitor.tsx'

/** This is the result of `inxt network members`. */
interface Membership {
  readonly sequencer: string
  readonly members: readonly {
    readonly account: string
    readonly role: string
    readonly name: string
    readonly address?: string
  }[]
  readonly invitations: readonly {
    readonly id: string
    readonly role: string
    readonly expiresAt: number
    readonly usesLeft: number
  }[]
}

interface ListProps extends Membership {
  /** It is undefined unless the visitor operates the sequencer. */
  readonly server: string | undefined
}

const roles = [
  ['publisher', 'A person who publishes sites'],
  ['edge', 'A server, which gets the secrets of all sites'],
] as const

export function Members() {
  const list = useCommand<Membership>({ command: 'network members' })
  const { servers } = useVisitor().visitor!
  const address = list.result?.members.find(({ account }) => account === list.result?.sequencer)?.address
  const server = servers.find(one => one === address)
  const note = address && !server && (
    <>
      To invite or remove somebody, run <code>sudo inxt dashboard</code> on {address}.
    </>
  )
  return (
    <OnChange reload={list.reload}>
      <Heading title="Members" note={note}>
        {server && <Invite server={server} />}
      </Heading>
      <Read of={list} what="members">
        {found => (
          <div class="grid">
            <Card class="wide" title="People and servers">
              <MemberTable {...found} server={server} />
            </Card>
            <Card class="wide" title="Open invitations">
              <Invitations {...found} server={server} />
            </Card>
          </div>
        )}
      </Read>
    </OnChange>
  )
}

function Invite({ server }: { readonly server: string }) {
  return (
    <CommandButton
      label="Invite"
      class="main"
      title="Make an invitation"
      confirm="Make the invitation"
      command={({ role = '', hours, uses }) => ({
        command: 'network invite',
        arguments: [role],
        options: { hours, uses },
        server,
      })}
      done={({ invitation, role }: { invitation: string; role: string }) => (
        <>
          <p>
            Keep it secret. It is not shown again. The guest{' '}
            {role === 'publisher' && 'enters it on a dashboard, or '}runs{' '}
            <code>{role === 'edge' ? 'sudo inxt edge' : 'inxt network'} join INVITATION</code>.
          </p>
          <Copyable text={invitation} />
        </>
      )}
    >
      <Field label="The guest is" name="role" choices={roles} />
      <div class="fields">
        <Field label="Valid for hours" name="hours" type="number" min={1} value={24} required />
        <Field label="Number of guests" name="uses" type="number" min={1} value={1} required />
      </div>
    </CommandButton>
  )
}

function MemberTable({ members, sequencer, server }: ListProps) {
  const heirsOf = (gone: string) =>
    members
      .filter(({ account }) => account !== gone)
      .map(({ account, name }) => [account, `${name} (${accountText(account)})`] as const)
  return (
    <Table class="rows" heads={['Name', 'Role', 'Address', 'Key:optional', 'Actions']}>
      {members.map(({ account, name, role, address }) => (
        <tr key={account}>
          <td class="breaks">
            <b>{name}</b>
          </td>
          <td>
            <Badge tone={role === 'edge' ? 'info' : 'plain'}>
              {account === sequencer ? 'edge, sequencer' : role}
            </Badge>
          </td>
          <td>
            {address ? <a href={`#network/${address}`}>{address}</a> : role === 'edge' && 'not started'}
          </td>
          <td class="hash optional" title={account}>
            {accountText(account)}
          </td>
          <td class="actions">
            {server && account !== sequencer && (
              <CommandButton
                label="Remove"
                class="small"
                title={`Remove ${name}`}
                isDangerous
                command={({ heir }) => ({
                  command: 'network remove',
                  arguments: [account],
                  options: { 'names-to': heir || undefined },
                  server,
                })}
                done={`${name} is removed.`}
              >
                <p>
                  {role === 'edge'
                    ? 'DNS stops naming this server. Remove its records from the zone above too.'
                    : 'This member can no longer publish.'}{' '}
                  Its sites and domains go on. Its DNS keys and the deploy keys of its sites end. Only a new
                  invitation brings the member back.
                </p>
                <Field
                  label="New owner of its sites"
                  name="heir"
                  choices={[['', 'Nobody: stop if it owns any'], ...heirsOf(account)]}
                />
              </CommandButton>
            )}
          </td>
        </tr>
      ))}
    </Table>
  )
}

function Invitations({ invitations, server }: ListProps) {
  return (
    <Table
      class="rows"
      heads={['Invitation', 'For', 'Valid until', 'Left:number', 'Actions']}
      empty="No invitation is open"
    >
      {invitations.map(({ id, role, expiresAt, usesLeft }) => (
        <tr key={id}>
          <td class="hash">{id}</td>
          <td>{role}s</td>
          <td>{timeText(expiresAt)}</td>
          <td class="number">{countText(usesLeft, 'use')}</td>
          <td class="actions">
            {server && (
              <CommandButton
                label="Revoke"
                class="small"
                title={`Revoke ${id}`}
                isDangerous
                command={() => ({ command: 'network revoke', arguments: [id], server })}
                done="The invitation is revoked."
              >
                <p>Nobody can join with it any more. Those who have used it stay members.</p>
              </CommandButton>
            )}
          </td>
        </tr>
      ))}
    </Table>
  )
}
