// The teams that keep this one online, and those that it keeps online.

import { sizeText } from '../../../base/bytes.ts'
import { agoText } from '../../../client/operations/duration-text.ts'
import { Check, Copyable, Field, type FormValues } from '../../../dashboard/page/controls/fields.tsx'
import { Heading, Table } from '../../../dashboard/page/controls/layout.tsx'
import { OperationButton } from '../../../dashboard/page/controls/operation-button.tsx'
import { Badge, Message, Warnings } from '../../../dashboard/page/controls/states.tsx'
import { dayText, sentenceText } from '../../../dashboard/page/format-text.ts'
import { ReadCard, useOperation } from '../../../dashboard/page/wallet/use-operation.tsx'
import { useVisitor } from '../../../dashboard/page/wallet/visitor.tsx'
import type { ResultOf } from '../../../dashboard/server/operations/all-operations.ts'
import { partnerTrust, usualQuota } from '../client/partner-terms.ts'

type Partner = ResultOf<'partner.list'>[number]
type Quota = NonNullable<Partner['quota']>

const gib = 2 ** 30

const states = {
  invited: ['plain', 'Not used yet'],
  current: ['good', 'Current'],
  behind: ['warning', 'Not current'],
  unreachable: ['bad', 'No contact'],
  'owner-down': ['bad', 'Its servers are down'],
  ended: ['plain', 'Ended'],
} as const

const copyStates = {
  current: ['good', 'Current'],
  behind: ['warning', 'Not current'],
  newer: ['warning', 'Newer at the partner'],
  excluded: ['plain', 'Not mirrored'],
  refused: ['bad', 'Refused'],
} as const

const domainsIn = ({ domains = '', all }: FormValues): string[] =>
  all !== undefined ? [] : domains.split(/[\s,]+/).filter(Boolean)
const quotaIn = ({ disk, traffic }: FormValues): Quota => ({
  diskBytes: Math.round(gib * Number(disk)),
  trafficBytes: Math.round(gib * Number(traffic)),
})
const quotaOptionsIn = ({ disk, traffic }: FormValues) => ({ disk: `${disk}GiB`, traffic: `${traffic}GiB` })
const warningsOf = ({ problems, backup, warnings = [], registrar }: Partner): string[] => [
  ...problems.concat(backup?.problem ?? []).map(sentenceText),
  ...warnings,
  ...registrar,
]

export function Partners() {
  const isAdministrator = useVisitor().visitor!.rights?.role === 'administrator'
  const note = isAdministrator
    ? 'Two teams keep the domains and static sites of each other online, and share no secret.'
    : 'Only administrators see the partners.'
  return (
    <>
      <Heading title="Partners" note={note} />
      {isAdministrator && (
        <div class="grid">
          <PartnerList />
        </div>
      )}
    </>
  )
}

function PartnerList() {
  return (
    <ReadCard title="Partnerships" of={useOperation('partner.list', {})} what="partners">
      {partners => (
        <div class="stack">
          {partners.length === 0 && <p class="soft">This network has no partners.</p>}
          {partners.map(partner => (
            <Partnership key={`${partner.role} ${partner.id}`} partner={partner} />
          ))}
          <div class="buttons">
            <InviteButton />
            <AddButton />
          </div>
        </div>
      )}
    </ReadCard>
  )
}

function Partnership({ partner }: { readonly partner: Partner }) {
  const { id, name, role, state, quota, used, expiresAt, heardAt, copies } = partner
  const title =
    name === ''
      ? `Invitation ${id}`
      : `${name} ${role === 'host' ? 'relies on your servers' : 'keeps your domains online'}`
  return (
    <section class="stack">
      <p class="breaks">
        <b>{title}</b> <Badge tone={states[state][0]}>{states[state][1]}</Badge>
      </p>
      {quota && used && state !== 'ended' && (
        <p class="soft">
          Disk: {sizeText(used.diskBytes)} of {sizeText(quota.diskBytes)}. Traffic this month:{' '}
          {sizeText(used.trafficBytes)} of {sizeText(quota.trafficBytes)}.
          {expiresAt !== undefined && ` It expires on ${dayText(expiresAt)}.`}
          {heardAt !== undefined && ` Last contact: ${agoText(heardAt)}.`}
          {partner.backup?.createdAt !== undefined && ` Last backup: ${agoText(partner.backup.createdAt)}.`}
        </p>
      )}
      {copies.length > 0 && (
        <Table class="rows" heads={['Name', 'State', 'Age', 'DNSSEC']}>
          {copies.map(copy => (
            <tr key={`${copy.kind} ${copy.name}`}>
              <td class="breaks">
                {copy.name}{' '}
                <small>
                  {copy.reason === undefined ? copy.kind : <Message text={sentenceText(copy.reason)} />}
                </small>
              </td>
              <td>
                <Badge tone={copyStates[copy.state][0]}>{copyStates[copy.state][1]}</Badge>
              </td>
              <td>{copy.copiedAt !== undefined && `Copied ${agoText(copy.copiedAt)}`}</td>
              <td>{copy.validUntilAt !== undefined && `Signed until ${dayText(copy.validUntilAt)}`}</td>
            </tr>
          ))}
        </Table>
      )}
      <Warnings texts={warningsOf(partner)} />
      <div class="buttons">
        {copies.some(copy => copy.state === 'newer') && <TakeButton partner={partner} />}
        {role === 'host' && state !== 'ended' && quota && <QuotaButton id={id} quota={quota} />}
        {role === 'owner' && state !== 'ended' && <AddButton partner={partner} />}
        <OperationButton
          label="Remove"
          class="small"
          title={name === '' ? 'Revoke the invitation' : `End the partnership with ${name}`}
          isDangerous
          operation="partner.remove"
          shown={partner}
          input={() => ({ partner: id })}
          command={() => ({ command: 'partner remove', arguments: [id] })}
          warningsOf={warningsOf}
          done={name === '' ? 'The invitation is revoked.' : 'The partnership has ended.'}
        >
          <p>{name === '' ? 'No team can use it any more.' : 'Only a new invitation can begin it again.'}</p>
        </OperationButton>
      </div>
    </section>
  )
}

function InviteButton() {
  return (
    <OperationButton
      label="Invite a team"
      title="Offer space to another team"
      confirm="Invite"
      operation="partner.invite"
      input={quotaIn}
      command={values => ({ command: 'partner invite', options: quotaOptionsIn(values) })}
      done={({ invitation, expiresAt }) => (
        <>
          <p>
            Send this to the other team over a private channel. It works once, until {dayText(expiresAt)}.
          </p>
          <Copyable text={invitation} />
          {partnerTrust.map(text => (
            <p key={text}>{text}</p>
          ))}
        </>
      )}
    >
      <QuotaFields quota={usualQuota} />
    </OperationButton>
  )
}

function QuotaButton({ id, quota }: { readonly id: string; readonly quota: Quota }) {
  return (
    <OperationButton
      label="Quota"
      class="small"
      title="Change the quota"
      confirm="Save"
      operation="partner.quota"
      shown={{ quota }}
      input={values => ({ partner: id, ...quotaIn(values) })}
      command={values => ({ command: 'partner quota', arguments: [id], options: quotaOptionsIn(values) })}
      done="The quota is changed."
    >
      <QuotaFields quota={quota} />
    </OperationButton>
  )
}

function QuotaFields({ quota }: { readonly quota: Quota }) {
  return (
    <>
      <Field
        label="Disk on each edge, in GiB"
        name="disk"
        type="number"
        step="any"
        value={quota.diskBytes / gib}
        required
      />
      <Field
        label="Traffic in a month, in GiB"
        name="traffic"
        type="number"
        step="any"
        value={quota.trafficBytes / gib}
        required
      />
    </>
  )
}

/** With `partner`, it changes the domains of that one. */
function AddButton({ partner }: { readonly partner?: Partner }) {
  const domains = partner?.copies
    .filter(({ kind, state }) => kind === 'zone' && state !== 'excluded')
    .map(({ name }) => name)
  const partnerIn = ({ invitation = '' }: FormValues): string => partner?.id ?? invitation
  return (
    <OperationButton
      label={partner ? 'Change' : 'Use an invitation'}
      class={partner ? 'small' : 'main'}
      title={partner ? `Change the domains at ${partner.name}` : 'Let a partner serve your domains'}
      confirm="Continue"
      operation="partner.add"
      shown={partner ?? null}
      input={values => ({
        partner: partnerIn(values),
        domains: domainsIn(values),
        allDomains: values['all'] !== undefined,
        webhook: values['webhook'] || undefined,
      })}
      command={values => ({
        command: 'partner add',
        arguments: [partnerIn(values)],
        options: {
          domain: domainsIn(values),
          'all-domains': values['all'] !== undefined,
          webhook: values['webhook'] || undefined,
        },
      })}
      warningsOf={added => [
        ...warningsOf(added),
        ...added.copies
          .filter(({ state }) => state === 'excluded')
          .map(({ kind, name, reason }) =>
            kind === 'site'
              ? `Only the DNS records of ${name} are copied, because ${reason}.`
              : `${name} is not copied, because ${reason}.`,
          ),
      ]}
      done="The partner is set up."
    >
      {!partner && <Field label="Invitation" name="invitation" rows={3} required />}
      <Field
        label="Domains"
        name="domains"
        rows={3}
        value={domains?.join('\n')}
        hint={!partner && 'Leave it empty for all.'}
      />
      <Check name="all" label="All domains instead, including later ones" isOn={partner?.hasAllDomains} />
      <Field
        label="Webhook (optional)"
        name="webhook"
        hint="The partner notifies this URL when all your servers are down, and can read it."
      />
    </OperationButton>
  )
}

function TakeButton({ partner: { id, name, copies } }: { readonly partner: Partner }) {
  return (
    <OperationButton
      label="Take newer copies"
      class="small"
      title={`Take what is newer at ${name}`}
      confirm="Continue"
      operation="partner.take"
      shown={{ copies }}
      input={({ discard }) => ({ partner: id, discard: discard !== undefined })}
      command={({ discard }) => ({
        command: 'partner take',
        arguments: [id],
        options: { discard: discard !== undefined },
      })}
      warningsOf={copies =>
        copies.flatMap(copy => (copy.error ? `${copy.name} was not taken: ${copy.error}` : []))
      }
      done="The request is finished."
    >
      <p>This network was restored from a backup that is older than these copies.</p>
      <Check name="discard" label="Keep the restored state, and overwrite the copies" />
    </OperationButton>
  )
}
