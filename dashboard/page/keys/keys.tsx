// The keys with which programs act for the team of a private network.

import { useState } from 'preact/hooks'
import type { ListedKey } from '../../../client/keys/list-keys.ts'
import type { NewKey } from '../../../client/keys/new-key.ts'
import type { RevokedKey } from '../../../client/keys/revoke-key.ts'
import { agoText } from '../../../client/operations/duration-text.ts'
import type { TeamRights } from '../../overviews/network-overview.ts'
import { Check, Copyable, Field, type FormValues } from '../controls/fields.tsx'
import { Choice, Facts, Heading, Table } from '../controls/layout.tsx'
import { OnChange } from '../controls/on-change.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Badge, Empty, Warnings } from '../controls/states.tsx'
import { dayText, timeText } from '../format-text.ts'
import { lateEdgeTexts, liveVersionText, outcomeOf, textIf } from '../team/outcome.tsx'
import { capitalized, SiteFields, siteOption, sitesText, wordsIn } from '../team/role-fields.tsx'
import { Read, useOperation } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'

const scopeTitles: Readonly<Record<NewKey['scopes'][number], string>> = {
  publish: 'Publish and roll back',
  'publish-previews': 'Publish previews',
  previews: 'See previews',
  logs: 'Read logs',
  statistics: 'Read traffic',
  secrets: 'Change secrets',
  values: 'Use stored values',
  command: 'Run commands in apps',
  purge: 'Purge the cache',
  pin: 'Pin content',
  services: 'Register services',
  dns: 'Change DNS records',
}
const lifetimes = [
  ['30', 'In 30 days'],
  ['90', 'In 90 days'],
  ['365', 'In a year'],
  ['', 'Never'],
] as const
const views = [
  [false, 'Valid'],
  [true, 'All'],
] as const

const validFirst = (keys: readonly ListedKey[]): ListedKey[] =>
  [...keys].sort((a, b) => Number(b.state === 'valid') - Number(a.state === 'valid'))

/** A new key takes over the row of the one that it replaces, so that a click during a reload still opens its dialog. */
function rowKeyOf(listed: ListedKey): string {
  const { name, kind, state, account, madeBy, madeAt } = listed
  return state === 'valid' ? `${name} ${kind} ${madeBy} ${sitesText(listed)}` : `${name} ${account} ${madeAt}`
}

export function Keys() {
  const { rights } = useVisitor().visitor!
  const [hasEnded, setEnded] = useState(false)
  const list = useOperation('key.list', { hasEnded }, { signs: true })
  const empty = (
    <Empty title="There are no keys">
      <p>A build server, a script or a DNS client gets a key of its own.</p>
    </Empty>
  )
  return (
    <OnChange reload={list.reload}>
      <Heading
        title="Keys"
        note="API tokens and other keys for programs. A key has at most the rights of its creator."
      >
        <Choice label="Keys to show" choices={views} value={hasEnded} choose={setEnded} />
        {rights && rights.role !== 'viewer' && <MakeKey sites={rights.sites} />}
      </Heading>
      <section aria-label="List of keys">
        <Read of={list} what="keys">
          {({ keys, warnings }) => (
            <>
              <Warnings texts={warnings} />
              <Table
                class="rows"
                heads={['Key', 'For', 'Made by', 'Last used', 'Expires', 'Actions']}
                empty={empty}
              >
                {validFirst(keys).map(one => (
                  <KeyRow key={rowKeyOf(one)} listed={one} rights={rights} />
                ))}
              </Table>
            </>
          )}
        </Read>
      </section>
    </OnChange>
  )
}

/** The keys of single sites and domains are listed only for those that the visitor has a right to. */
function mayRevoke({ kind, account, state }: ListedKey, rights: TeamRights | null): boolean {
  if (state !== 'valid') return false
  if (kind !== 'key') return rights?.role !== 'viewer'
  return rights !== null && (rights.role === 'administrator' || rights.keys.includes(account!))
}

function KeyRow({ listed, rights }: { readonly listed: ListedKey; readonly rights: TeamRights | null }) {
  const { name, account, scopes, state, untilAt, madeBy, madeAt, usedAt } = listed
  return (
    <tr>
      <td class="breaks">
        <b>{name}</b>
      </td>
      <td class="breaks">
        {sitesText(listed)} <small>{scopes.join(', ')}</small>
      </td>
      <td>
        {madeBy} <small>{madeAt !== null && dayText(madeAt)}</small>
      </td>
      <td title={usedAt === null ? undefined : timeText(usedAt)}>
        {usedAt === null ? (
          <span class="soft">{account === null ? 'Not recorded' : 'Never used'}</span>
        ) : (
          agoText(usedAt)
        )}
      </td>
      <td class="day">
        {state !== 'valid' ? (
          <Badge>{capitalized(state)}</Badge>
        ) : untilAt === null ? (
          'No expiry'
        ) : (
          dayText(untilAt)
        )}
      </td>
      <td class="actions">
        {mayRevoke(listed, rights) && (
          <OperationButton
            label="Revoke"
            class="small"
            title={`Revoke ${name}`}
            isDangerous
            operation="key.revoke"
            shown={listed}
            input={() => ({ name })}
            command={() => ({ command: 'key revoke', arguments: [name] })}
            done={revoked => outcomeOf(`${name} is revoked.`, revoked, leftTexts(revoked))}
          >
            <WhatEnds listed={listed} />
          </OperationButton>
        )}
      </td>
    </tr>
  )
}

function WhatEnds({ listed }: { readonly listed: ListedKey }) {
  const { account, scopes, usedAt } = listed
  const never = account === null ? 'Its uses are not recorded.' : 'It was never used.'
  return (
    <>
      <p>
        Programs that have this key lose these rights to <b>{sitesText(listed).replace(/^All/, 'all')}</b>:
      </p>
      <ul class="ends" aria-label="What ends">
        {scopes.map(scope => (
          <li key={scope}>{scopeTitles[scope as keyof typeof scopeTitles] ?? scope}</li>
        ))}
      </ul>
      <p>
        {usedAt === null ? never : `It was last used ${agoText(usedAt)}.`} A revoked key cannot be restored.
      </p>
      {scopes.includes('publish') && (
        <p>Its previews go offline. A live version that it has published stays.</p>
      )}
    </>
  )
}

function leftTexts({ liveVersions, unreadSites, stoppedTransfers }: RevokedKey): string[] {
  return [
    ...liveVersions.map(({ site, cid, follows }) =>
      cid === null
        ? `${site} still ${follows}, and this key may have chosen its version. ` +
          `\`inxt follow ${site} --stop\` ends this.`
        : liveVersionText(site),
    ),
    ...textIf(unreadSites, list => `It is unknown who published the live version of ${list}.`),
    ...textIf(stoppedTransfers, list => `Zone transfers with ${list} stop until they get another key.`),
  ]
}

const scopesIn = (values: FormValues): string[] =>
  Object.keys(scopeTitles).filter(scope => values[`scope-${scope}`] !== undefined)

function keyOptions(values: FormValues) {
  return {
    site: siteOption(values),
    domain: wordsIn(values['domains']),
    'all-sites': values['reach'] === 'all',
    scope: scopesIn(values).join(','),
    expires: values['expires'] ? `${values['expires']}d` : undefined,
  }
}

function MakeKey({ sites }: Pick<TeamRights, 'sites'>) {
  return (
    <OperationButton
      label="New key"
      class="main"
      title="Create a key"
      confirm="Create the key"
      operation="key.create"
      input={values => ({
        name: values['name']?.trim() ?? '',
        sites: values['reach'] === 'all' ? 'all' : siteOption(values),
        domains: wordsIn(values['domains']),
        scopes: scopesIn(values),
        days: Number(values['expires']) || undefined,
      })}
      command={values => ({
        command: 'key new',
        arguments: [values['name']?.trim() ?? ''],
        options: keyOptions(values),
      })}
      done={({ token, tsig, warnings, ...change }) => (
        <>
          <p>
            Copy the token now, and store it as the secret <code>INXT_KEY</code>. It is not shown again.
          </p>
          <Copyable text={token} />
          <Warnings texts={[...lateEdgeTexts(change), ...warnings]} />
          {tsig && (
            <Facts
              rows={[
                ['TSIG key', `${tsig.name} (${tsig.algorithm})`],
                ['TSIG secret', <Copyable key="secret" text={tsig.secret} />],
              ]}
            />
          )}
        </>
      )}
    >
      <Field label="Name" name="name" placeholder="github-actions" required />
      <SiteFields sites={sites === 'all' ? [] : sites} domains={[]} isOnlyNamed={sites !== 'all'} />
      <fieldset class="scopes">
        <legend>It may</legend>
        {Object.entries(scopeTitles).map(([scope, label]) => (
          <Check key={scope} name={`scope-${scope}`} label={label} isOn={scope === 'publish'} />
        ))}
      </fieldset>
      <small>Code that a key publishes can read the secrets and stored values of its site.</small>
      <Field label="Expires" name="expires" choices={lifetimes} value="365" />
    </OperationButton>
  )
}
