// The keys with which programs act for the team of a private network.

import { useState } from 'preact/hooks'
import type { TeamRights } from '../../client/dashboard/network-overview.ts'
import type { KeyList, ListedKey } from '../../client/keys/list-keys.ts'
import type { NewKey } from '../../client/keys/new-key.ts'
import { CommandButton } from '../controls/command-button.tsx'
import { Check, Copyable, Field, type FormValues } from '../controls/fields.tsx'
import { Choice, Facts, Heading, Table } from '../controls/layout.tsx'
import { OnChange } from '../controls/on-change.tsx'
import { Badge, Empty } from '../controls/states.tsx'
import { agoText, dayText, timeText } from '../format-text.ts'
import { useCommand } from '../wallet/use-command.tsx'
import { Read } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { capitalized, SiteFields, siteOption, sitesText } from './role-fields.tsx'

const scopeTitles: Readonly<Record<NewKey['scopes'][number], string>> = {
  publish: 'Publish and roll back',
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
  ['30d', 'In 30 days'],
  ['90d', 'In 90 days'],
  ['365d', 'In a year'],
  ['', 'Never'],
] as const
const views = [
  [false, 'Valid'],
  [true, 'All'],
] as const

const validFirst = (keys: readonly ListedKey[]): ListedKey[] =>
  [...keys].sort((a, b) => Number(b.state === 'valid') - Number(a.state === 'valid'))

export function Keys() {
  const { rights } = useVisitor().visitor!
  const [hasEnded, setEnded] = useState(false)
  const list = useCommand<KeyList>({ command: 'key list', options: { all: hasEnded } }, { signs: true })
  const empty = (
    <Empty title="There are no keys">
      <p>A build server, a script or a DNS client gets a key of its own.</p>
    </Empty>
  )
  return (
    <OnChange reload={list.reload}>
      <Heading title="Keys" note="Programs use them. A key has at most the rights of its maker.">
        <Choice label="Keys to show" choices={views} value={hasEnded} choose={setEnded} />
        {rights && rights.role !== 'viewer' && <MakeKey sites={rights.sites} />}
      </Heading>
      <section aria-label="List of keys">
        <Read of={list} what="keys">
          {({ keys }) => (
            <Table
              class="rows"
              heads={['Key', 'For', 'Made by', 'Last used', 'Expires', 'Actions']}
              empty={empty}
            >
              {validFirst(keys).map(one => (
                <KeyRow key={`${one.name} ${one.account} ${one.madeAt}`} listed={one} rights={rights} />
              ))}
            </Table>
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
          <CommandButton
            label="Revoke"
            class="small"
            title={`Revoke ${name}`}
            isDangerous
            command={() => ({ command: 'key revoke', arguments: [name] })}
            done={`${name} is revoked.`}
          >
            <p>
              Programs that have this key stop working, and its previews go offline. A live version that it
              has published stays.
            </p>
          </CommandButton>
        )}
      </td>
    </tr>
  )
}

/** Without a scope, the command would choose `publish`. It refuses the empty one. */
function keyOptions(values: FormValues) {
  const scopes = Object.keys(scopeTitles).filter(scope => values[`scope-${scope}`] !== undefined)
  return {
    site: siteOption(values),
    'all-sites': values['reach'] === 'all',
    scope: scopes.join(','),
    expires: values['expires'] || undefined,
  }
}

function MakeKey({ sites }: Pick<TeamRights, 'sites'>) {
  return (
    <CommandButton
      label="New key"
      class="main"
      title="Make a key"
      confirm="Make the key"
      command={values => ({
        command: 'key new',
        arguments: [values['name']?.trim() ?? ''],
        options: keyOptions(values),
      })}
      done={({ token, tsig }: NewKey) => (
        <>
          <p>
            Copy the token now, and store it as the secret <code>INXT_KEY</code>. It is not shown again.
          </p>
          <Copyable text={token} />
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
      <SiteFields sites={sites === 'all' ? [] : sites} isOnlyNamed={sites !== 'all'} />
      <fieldset class="scopes">
        <legend>It may</legend>
        {Object.entries(scopeTitles).map(([scope, label]) => (
          <Check key={scope} name={`scope-${scope}`} label={label} isOn={scope === 'publish'} />
        ))}
      </fieldset>
      <small>Code that a key publishes can read the secrets and stored values of its site.</small>
      <Field label="Expires" name="expires" choices={lifetimes} value="365d" />
    </CommandButton>
  )
}
