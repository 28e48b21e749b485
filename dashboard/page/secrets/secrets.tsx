// The secrets of a site, and the keys with which other programs may act for it.

import { agoText } from '../../../client/operations/duration-text.ts'
import { Check, Copyable, download, Field } from '../controls/fields.tsx'
import { Card, Facts, Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Badge, Warnings } from '../controls/states.tsx'
import { inxtText } from '../format-amounts.ts'
import { dayText, timeText } from '../format-text.ts'
import { useNetwork } from '../network/network-state.tsx'
import type { SiteProps } from '../sites/site-state.tsx'
import { lateEdgeTexts, liveVersionText, outcomeOf } from '../team/outcome.tsx'
import { ReadCard, useOperation } from '../wallet/use-operation.tsx'
import { useAccountName, useVisitor } from '../wallet/visitor.tsx'

const scopes = {
  logs: 'Read the logs',
  statistics: 'Read the traffic',
  secrets: 'List the names of secrets, and choose the trusted edges',
  values: 'Use the stored values',
  purge: 'Purge the cache',
  command: 'Run commands in the application',
}

export function Secrets({ site: { name, actions } }: SiteProps) {
  const isTeam = useVisitor().visitor!.rights !== null
  return (
    <>
      <SecretList name={name} />
      {isTeam && (
        <Card
          class="wide"
          title="API tokens"
          note="A site can have many, each with its own rights and expiry."
          tools={
            <a class="button" href="#keys">
              All keys
            </a>
          }
        />
      )}
      <DeployKey name={name} />
      {actions.includes('manage') && <PurgeKeys name={name} />}
    </>
  )
}

/** A change needs two edges, unless the visitor accepts one. */
function OneCopy() {
  const { edges } = useNetwork()
  if (edges.length < 2) return null
  return <Check name="oneCopy" label="Continue even if only one edge stores the change" />
}

function SecretList({ name }: { readonly name: string }) {
  const list = useOperation('secret.list', { site: name }, { signs: true })
  const nameOf = useAccountName()
  const set = (label: string, key?: string, isPreview = false, at?: number) => (
    <OperationButton
      needs="secrets"
      label={label}
      class={key ? 'small' : 'main'}
      title={key ? `Replace ${key}` : 'Add a secret'}
      confirm="Save"
      operation="secret.set"
      shown={at === undefined ? null : { at }}
      input={({ key: typed = '', value = '', preview, oneCopy }) => ({
        site: name,
        key: key ?? typed.trim(),
        value,
        isPreview: key ? isPreview : preview !== undefined,
        copies: oneCopy ? 1 : undefined,
      })}
      command={({ key: typed = '', preview, oneCopy }) => ({
        command: 'secret set',
        arguments: [key ?? typed.trim(), name],
        options: { preview: key ? isPreview : preview !== undefined, copies: oneCopy && '1' },
      })}
      done="The secret is saved. Functions get it within ten seconds."
    >
      <p>The edges of the site can read it. The page never shows it again.</p>
      {!key && <Field label="Name" name="key" placeholder="API_KEY" required />}
      <Field label="Value" name="value" rows={3} required />
      {!key && <Check name="preview" label="For previews, instead of the live site" />}
      <OneCopy />
    </OperationButton>
  )
  return (
    <ReadCard
      title="Secrets"
      note="Functions read them from env."
      tools={set('Add a secret')}
      of={list}
      what="secrets"
    >
      {secrets => (
        <Table empty="The site has no secrets" class="rows" heads={['Name', 'For', 'Set', 'Actions']}>
          {secrets.map(({ key, isPreview, at, by }) => (
            <tr key={`${key} ${isPreview}`}>
              <td class="hash">{key}</td>
              <td>
                <Badge tone={isPreview ? 'plain' : 'info'}>{isPreview ? 'Previews' : 'Live site'}</Badge>
              </td>
              <td title={timeText(at)}>
                {agoText(at)} <small>{by && nameOf(by)}</small>
              </td>
              <td class="actions">
                {set('Replace', key, isPreview, at)}
                <OperationButton
                  needs="secrets"
                  label="Delete"
                  class="small"
                  title={`Delete ${key}`}
                  isDangerous
                  operation="secret.delete"
                  shown={{ at }}
                  input={({ oneCopy }) => ({ site: name, key, isPreview, copies: oneCopy ? 1 : undefined })}
                  command={({ oneCopy }) => ({
                    command: 'secret remove',
                    arguments: [key, name],
                    options: { preview: isPreview, copies: oneCopy && '1' },
                  })}
                  done={`${key} is deleted.`}
                >
                  <p>Within ten seconds, functions that need it fail. Its value cannot be restored.</p>
                  <OneCopy />
                </OperationButton>
              </td>
            </tr>
          ))}
        </Table>
      )}
    </ReadCard>
  )
}

function DeployKey({ name }: { readonly name: string }) {
  const { isPrivate } = useNetwork()
  const list = useOperation('deployKey.list', { site: name })
  const [key] = list.result ?? []
  const file = `${name}.deploy-key.json`
  const tools = (
    <>
      {key && (
        <OperationButton
          needs="manage"
          label="Revoke"
          title="Revoke the deploy key"
          isDangerous
          operation="deployKey.revoke"
          shown={key}
          input={() => ({ site: name })}
          command={() => ({ command: 'key deploy revoke', arguments: [name] })}
          done={revoked =>
            outcomeOf(
              'The deploy key is revoked.',
              revoked,
              revoked.liveVersion ? [liveVersionText(name)] : [],
            )
          }
        >
          <p>
            Build servers that have this key can no longer publish {name}. What they have published stays.
          </p>
        </OperationButton>
      )}
      <OperationButton
        needs="manage"
        label="New deploy key"
        title="Create a deploy key"
        confirm="Create the key"
        operation="deployKey.create"
        shown={list.result && (key ?? null)}
        input={({ passphrase, ...boxes }) => ({ site: name, scopes: Object.keys(boxes), passphrase })}
        command={({ passphrase: _, ...boxes }) => ({
          command: 'key deploy new',
          arguments: [name],
          options: { scope: Object.keys(boxes) },
        })}
        done={made => (
          <>
            <p>
              Download the key now, and keep it secret. There is no other copy. A build server publishes with:
            </p>
            <Copyable text={`inxt publish FOLDER ${name} --wallet ${file} --yes`} />
            <button type="button" class="main" onClick={() => download(file, made.fileText)}>
              Download the key
            </button>
            <Warnings texts={lateEdgeTexts(made)} />
          </>
        )}
      >
        <p>
          The key can publish {name}, and its code can then read the secrets and the stored values.
          {key && ' It replaces the current key.'} It may also:
        </p>
        <div>
          {Object.entries(scopes).map(([scope, label]) => (
            <Check key={scope} name={scope} label={label} />
          ))}
        </div>
        {!isPrivate && (
          <Field
            label="Passphrase of the key"
            name="passphrase"
            type="password"
            minLength={8}
            hint="The key gets 0.01 ETH from your wallet for its gas."
            required
          />
        )}
      </OperationButton>
    </>
  )
  return (
    <ReadCard
      title="Deploy key"
      note="With it, a build server publishes this site and no other."
      tools={tools}
      of={list}
      what="deploy key"
    >
      {() =>
        key && (
          <Facts
            rows={[
              ['Key', <code key="key">{key.address}</code>],
              ['Scopes', ['publish', ...key.scopes].join(', ')],
              !isPrivate && ['Balance', `${inxtText(key.ethWei)} ETH`],
            ]}
          />
        )
      }
    </ReadCard>
  )
}

function PurgeKeys({ name }: { readonly name: string }) {
  const tools = (
    <>
      <OperationButton
        needs="manage"
        label="Revoke all"
        title="Revoke all purge keys"
        isDangerous
        operation="purgeKey.revoke"
        input={() => ({ site: name })}
        command={() => ({ command: 'key purge', arguments: [name], options: { revoke: true } })}
        done="All purge keys are revoked."
      >
        <p>Within ten seconds, edges refuse every purge key of {name} issued so far.</p>
      </OperationButton>
      <OperationButton
        needs="manage"
        label="New purge key"
        title="Create a purge key"
        confirm="Create the key"
        operation="purgeKey.create"
        input={() => ({ site: name, days: 365 })}
        command={() => ({ command: 'key purge', arguments: [name] })}
        done={({ key, url, untilAt }) => (
          <>
            <p>The key is valid until {dayText(untilAt)}, and is not shown again.</p>
            <Copyable text={key} />
            <Copyable text={`curl -H "Authorization: Bearer $KEY" --json '{"urls": ["/"]}' ${url}`} />
          </>
        )}
      >
        <p>Anyone with the key can purge the cache of {name} for a year, and can do nothing else.</p>
      </OperationButton>
    </>
  )
  return (
    <Card
      class="wide"
      title="Purge keys"
      note="With one, your application purges pages when they change."
      tools={tools}
    />
  )
}
