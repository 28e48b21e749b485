// The further browsers and computers of members: linking one, the list, and revoking one.

import type { ListedDevice } from '../../../client/team/devices.ts'
import type { ListedMember } from '../../../client/team/members.ts'
import { Check, Copyable, Field } from '../controls/fields.tsx'
import { Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { timeText } from '../format-text.ts'
import { Read, ReadCard, useOperation } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { outcomeOf, textIf } from './outcome.tsx'

/** An administrator can choose among `members`. */
export function LinkDevice({ members = [] }: { readonly members?: readonly ListedMember[] }) {
  const { member: own, rights } = useVisitor().visitor!
  const others = members.filter(({ account, role }) => account !== own && role !== 'edge')
  return (
    <OperationButton
      label="Link a device"
      title="Sign in on another device"
      confirm="Create the link"
      operation="device.link"
      input={values => ({ member: values['member'] || undefined })}
      command={values => ({
        command: 'network device link',
        options: { for: values['member'] || undefined },
      })}
      done={({ link, member, expiresAt }) => (
        <>
          <p>
            On the other device, {link.startsWith('https:') && 'open this link in a browser, or '}run{' '}
            <code>inxt network join LINK</code>. Keep it secret: whoever uses it acts as <bdi>{member}</bdi>.
            It works once, until {timeText(expiresAt)}.
          </p>
          <Copyable text={link} />
        </>
      )}
    >
      <p>
        The link signs in one phone, browser or computer within 15 minutes, and replaces an earlier link. That
        device gets a key of its own, which you can revoke.
      </p>
      {rights?.role === 'administrator' && others.length > 0 && (
        <Field
          label="For"
          name="member"
          hint="Choose a colleague who is locked out. The history shows that you created the link."
          choices={[['', 'Yourself'], ...others.map(({ account, name }) => [account, name] as const)]}
        />
      )}
    </OperationButton>
  )
}

function Effects({ device: { keys } }: { readonly device: ListedDevice }) {
  return (
    <p>
      Its sites, secrets, rules and records stay. Its previews, invitations, service registrations, Redis
      passwords and keys end
      {keys.length > 0 && `, including ${keys.join(', ')}`}.
    </p>
  )
}

const revocation = (device: string) => ({ command: 'network device revoke', arguments: [device] })

function RevokeDevice({ device }: { readonly device: ListedDevice }) {
  const { id, account, name, isCurrent, linkedDevices } = device
  return (
    <OperationButton
      label="Revoke"
      class="small"
      title={`Revoke the device ${name}`}
      isDangerous
      operation="device.revoke"
      shown={device}
      input={values => ({ device: account, keepsLinked: values['keep'] !== undefined })}
      command={values => ({ ...revocation(id), options: { 'keep-linked': values['keep'] !== undefined } })}
      done={revoked =>
        outcomeOf(`The device ${name} is revoked.`, revoked, [
          ...textIf(
            revoked.keepsLinked ? revoked.linkedDevices : [],
            list => `It linked these devices, which stay valid: ${list}.`,
          ),
          ...textIf(
            revoked.invitedMembers,
            list => `These members came in through its invitations, and stay: ${list}.`,
          ),
        ])
      }
    >
      <p>The device is signed out at once, and needs a new link to sign in again.</p>
      <Effects device={device} />
      {!isCurrent && linkedDevices.length > 0 && (
        <>
          <p>
            The devices that it linked are revoked too: <bdi>{linkedDevices.join(', ')}</bdi>.
          </p>
          <Check name="keep" label="Keep them, because nobody else has had this device" />
        </>
      )}
    </OperationButton>
  )
}

/** Signing out revokes the key of a linked browser, so that a shared computer keeps nothing that works. */
export function SignOutDevice({ onRevoked }: { readonly onRevoked: () => void }) {
  const { address } = useVisitor().visitor!
  return (
    <OperationButton
      label="Sign out"
      title="Sign out of this device"
      operation="device.signOut"
      input={() => ({})}
      command={() => revocation(address)}
      done={() => {
        onRevoked()
        return 'You are signed out.'
      }}
    >
      <p>This revokes the device. You need a new link to sign in here again.</p>
      <OwnEffects />
    </OperationButton>
  )
}

function OwnEffects() {
  return (
    <Read of={useOperation('device.list', {}, { isKept: false })} what="keys of this device">
      {devices => devices.map(device => device.isCurrent && <Effects key={device.account} device={device} />)}
    </Read>
  )
}

export function Devices({ members }: { readonly members: readonly ListedMember[] }) {
  return (
    <ReadCard
      of={useOperation('device.list', {})}
      what="devices"
      title="Linked devices"
      tools={<LinkDevice members={members} />}
    >
      {devices => (
        <Table
          class="rows"
          heads={['Device', 'Member', 'Added', 'Linked by:optional', 'Actions']}
          empty="No device is linked"
        >
          {devices.map(device => (
            <tr key={device.account}>
              <td class="breaks">
                <b>
                  <bdi>{device.name}</bdi>
                </b>{' '}
                {device.isCurrent && <span class="soft">(this one) </span>}
                <small>{device.id}</small>
              </td>
              <td class="breaks">
                <bdi>{device.member}</bdi>
              </td>
              <td>{timeText(device.addedAt)}</td>
              <td class="breaks optional">
                <bdi>{device.linkedBy}</bdi>
              </td>
              <td class="actions">
                <RevokeDevice device={device} />
              </td>
            </tr>
          ))}
        </Table>
      )}
    </ReadCard>
  )
}
