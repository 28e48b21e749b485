// The members and the open invitations of a private network. Administrators change them with their own key.

import type { ListedMember, MemberRole } from '../../../client/team/members.ts'
import type { TeamList } from '../../../client/team/team-requests.ts'
import { Copyable, Field } from '../controls/fields.tsx'
import { Card, Heading, Table } from '../controls/layout.tsx'
import { OnChange } from '../controls/on-change.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Badge } from '../controls/states.tsx'
import { accountText, countText, timeText } from '../format-text.ts'
import { Read, useOperation } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { Devices } from './devices.tsx'
import { outcomeOf, textIf } from './outcome.tsx'
import { RemoveMember } from './remove-member.tsx'
import { capitalized, RoleFields, siteOption, sitesText, wordsIn } from './role-fields.tsx'

type ListProps = TeamList & { readonly canChange: boolean }

const people = ['publisher', 'viewer', 'administrator'] as const

export function Members() {
  const list = useOperation('member.list', {})
  const { rights } = useVisitor().visitor!
  const canChange = rights?.role === 'administrator'
  const note = 'The team owns all sites and domains. Administrators invite and remove its members.'
  return (
    <OnChange reload={list.reload}>
      <Heading title="Members" note={note}>
        {canChange && <Invite />}
      </Heading>
      <Read of={list} what="members">
        {found => (
          <div class="grid">
            <Card class="wide" title="People and servers">
              <MemberTable {...found} canChange={canChange} />
            </Card>
            {rights !== null && <Devices members={found.members} />}
            <Card class="wide" title="Open invitations">
              <Invitations {...found} canChange={canChange} />
            </Card>
          </div>
        )}
      </Read>
    </OnChange>
  )
}

function Invite() {
  return (
    <OperationButton
      label="Invite"
      class="main"
      title="Create an invitation"
      confirm="Create the invitation"
      operation="member.invite"
      input={values => ({
        role: values['role'] as MemberRole,
        sites: siteOption(values),
        domains: wordsIn(values['domains']),
        hours: Number(values['hours']),
        uses: Number(values['uses']),
      })}
      command={values => ({
        command: 'network invite',
        arguments: [values['role'] ?? ''],
        options: {
          hours: values['hours'],
          uses: values['uses'],
          site: siteOption(values),
          domain: wordsIn(values['domains']),
        },
      })}
      done={({ invitation, role, link }) => (
        <>
          <p>
            Keep it secret. It is not shown again. The guest{' '}
            {role !== 'edge' && 'enters it on a dashboard, or '}runs{' '}
            <code>{role === 'edge' ? 'sudo inxt edge' : 'inxt network'} join INVITATION</code>.
          </p>
          <Copyable text={invitation} />
          {link && (
            <>
              <p>A guest with only a browser opens this link instead:</p>
              <Copyable text={link} />
            </>
          )}
        </>
      )}
    >
      <RoleFields roles={[...people, 'edge']} />
      <div class="fields">
        <Field label="Valid for hours" name="hours" type="number" min={1} value={24} required />
        <Field label="Number of guests" name="uses" type="number" min={1} value={1} required />
      </div>
    </OperationButton>
  )
}

function ChangeRole({ member }: { readonly member: ListedMember }) {
  const { account, name } = member
  return (
    <OperationButton
      label="Change role"
      class="small"
      title={`Change the role of ${name}`}
      confirm="Save"
      operation="member.setRole"
      shown={member}
      input={values => ({
        member: account,
        role: values['role'] as (typeof people)[number],
        sites: siteOption(values),
        domains: wordsIn(values['domains']),
        allSites: values['reach'] === 'all',
      })}
      command={values => ({
        command: 'network role',
        arguments: [account, values['role'] ?? ''],
        options: {
          site: siteOption(values),
          domain: wordsIn(values['domains']),
          'all-sites': values['reach'] === 'all',
        },
      })}
      done={change =>
        outcomeOf(`The role of ${name} is saved.`, change, [
          ...textIf(change.endedInvitations, list => `These invitations were revoked: ${list}.`),
          ...textIf(change.endedDevices, list => `These devices were revoked: ${list}.`),
        ])
      }
    >
      <RoleFields roles={people} present={member} />
      <p class="soft">
        It applies immediately, also for the keys that {name} made.
        {member.role === 'administrator' && ' With a lower role, their open invitations are revoked.'}
      </p>
    </OperationButton>
  )
}

function MemberTable({ members, sequencer, canChange }: ListProps) {
  const own = useVisitor().visitor!.member
  return (
    <Table class="rows" heads={['Name', 'Role', 'Sites', 'Key:optional', 'Actions']}>
      {members.map(member => {
        const { account, name, role, address, isAnswering } = member
        return (
          <tr key={account}>
            <td class="breaks">
              <b>
                <bdi>{name}</bdi>
              </b>{' '}
              {account === own && <span class="soft">(you)</span>}
              {role === 'edge' && (
                <small>
                  {address ? <a href={`#network/${address}`}>{address}</a> : 'not started'}
                  {isAnswering === false && ' (no answer)'}
                </small>
              )}
            </td>
            <td>
              <Badge tone={role === 'edge' || role === 'administrator' ? 'info' : 'plain'}>
                {account === sequencer ? 'Edge, sequencer' : capitalized(role)}
              </Badge>
            </td>
            <td class="breaks">{sitesText(member)}</td>
            <td class="hash optional" title={account}>
              {accountText(account)}
            </td>
            <td class="actions">
              {canChange && role !== 'edge' && <ChangeRole member={member} />}
              {canChange && account !== sequencer && <RemoveMember member={member} members={members} />}
            </td>
          </tr>
        )
      })}
    </Table>
  )
}

function Invitations({ invitations, canChange }: ListProps) {
  return (
    <Table
      class="rows"
      heads={['Invitation', 'Role', 'Valid until', 'Left:number', 'Actions']}
      empty="No invitation is open"
    >
      {invitations.map(({ id, role, sites, domains, by, expiresAt, usesLeft }) => (
        <tr key={id}>
          <td>
            <code>{id}</code> <small>{by && `by ${by}`}</small>
          </td>
          <td class="breaks">
            {capitalized(role)} <small>{sitesText({ sites, domains })}</small>
          </td>
          <td>{timeText(expiresAt)}</td>
          <td class="number">{countText(usesLeft, 'use')}</td>
          <td class="actions">
            {canChange && (
              <OperationButton
                label="Revoke"
                class="small"
                title={`Revoke ${id}`}
                isDangerous
                operation="member.revokeInvitation"
                shown={{ usesLeft }}
                input={() => ({ id })}
                command={() => ({ command: 'network revoke', arguments: [id] })}
                done="The invitation is revoked."
              >
                <p>
                  Nobody can join as {role} with it any more, so {countText(usesLeft, 'use')}{' '}
                  {usesLeft === 1 ? 'is' : 'are'} lost. Those who have used it stay members.
                </p>
              </OperationButton>
            )}
          </td>
        </tr>
      ))}
    </Table>
  )
}
