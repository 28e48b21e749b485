// The key-value store of a site: its keys, each value, and the addresses for Redis clients.

import { useState } from 'preact/hooks'
import { sizeText } from '../../../base/bytes.ts'
import { Check, Copyable, download, Field, submitting } from '../../../dashboard/page/controls/fields.tsx'
import { Card, Pager, Table } from '../../../dashboard/page/controls/layout.tsx'
import { OnChange } from '../../../dashboard/page/controls/on-change.tsx'
import { OperationButton, useShown } from '../../../dashboard/page/controls/operation-button.tsx'
import { Empty, Warnings } from '../../../dashboard/page/controls/states.tsx'
import { timeText } from '../../../dashboard/page/format-text.ts'
import type { SiteProps } from '../../../dashboard/page/sites/site-state.tsx'
import { Read, useOperation } from '../../../dashboard/page/wallet/use-operation.tsx'
import type { ListedValues } from '../client/site-values.ts'
import { HomeEdge } from './home-edge.tsx'

const pageSize = 50

export function Values({ site: { name } }: SiteProps) {
  const [{ prefix, pages }, setRange] = useState({ prefix: '', pages: [] as readonly string[] })
  const range = { site: name, prefix, after: pages.at(-1), limit: pageSize }
  const list = useOperation('value.list', range, { signs: true })
  const search = submitting(({ prefix = '' }) => {
    setRange({ prefix, pages: [] })
    list.reload()
  })
  const add = (
    <OperationButton
      label="Add a value"
      class="main"
      title="Add a value"
      confirm="Save"
      operation="value.put"
      shown={null}
      input={({ key = '', value = '' }) => ({ site: name, key, value })}
      command={({ key = '' }) => ({ command: 'kv put', arguments: [key, name] })}
      done="The value is stored."
    >
      <p>Functions see it at once.</p>
      <Field label="Key" name="key" required />
      <Field label="Value" name="value" rows={6} />
    </OperationButton>
  )
  return (
    <>
      <OnChange reload={list.reload}>
        <Card class="wide" title="Stored values" note="Functions use them as env.KV." tools={add}>
          <form class="toolbar" onSubmit={search}>
            <input type="search" name="prefix" aria-label="Key prefix" placeholder="Key prefix" />
            <button type="submit">Search</button>
          </form>
          <Read of={list} what="keys">
            {({ keys }) =>
              keys.length === 0 ? (
                <Empty title={prefix ? 'No key has this prefix' : 'The store is empty'} />
              ) : (
                <Keys name={name} keys={keys} />
              )
            }
          </Read>
          <Pager
            starts={pages}
            next={list.result?.next}
            turn={turned => setRange({ prefix, pages: turned })}
          />
        </Card>
      </OnChange>
      <Card
        class="wide"
        title="Redis"
        note="Any Redis client can use the same store."
        tools={<Redis name={name} />}
      />
      <HomeEdge name={name} />
    </>
  )
}

function Keys({ name, keys }: Pick<ListedValues, 'keys'> & { readonly name: string }) {
  return (
    <Table class="rows" heads={['Key', 'Expires', 'Actions']}>
      {keys.map(({ key, expiresAt }) => (
        <tr key={key}>
          <td class="hash">{key}</td>
          <td class="soft">{expiresAt === undefined ? 'never' : timeText(expiresAt)}</td>
          <td class="actions">
            <OperationButton
              label="Open"
              class="small"
              title={key}
              confirm="Save"
              review={({ value, before }) => ({
                difference: value === undefined || value === before ? [] : [`~ ${key} gets the text above`],
              })}
              operation="value.put"
              shown="inside"
              input={({ value = '' }) => ({ site: name, key, value })}
              command={() => ({ command: 'kv put', arguments: [key, name] })}
              done="The value is stored."
            >
              <Value name={name} valueKey={key} />
            </OperationButton>
            <OperationButton
              label="Delete"
              class="small"
              title={`Delete ${key}`}
              isDangerous
              operation="value.delete"
              shown="inside"
              input={() => ({ site: name, key })}
              command={() => ({ command: 'kv delete', arguments: [key, name] })}
              done="The key is deleted."
            >
              <p>Functions and Redis clients lose this value at once. It cannot be restored.</p>
              <Value name={name} valueKey={key} isReadOnly />
            </OperationButton>
          </td>
        </tr>
      ))}
    </Table>
  )
}

interface ValueProps {
  readonly name: string
  readonly valueKey: string
  readonly isReadOnly?: boolean
}

function Value({ name, valueKey, isReadOnly = false }: ValueProps) {
  const value = useOperation('value.get', { site: name, key: valueKey }, { isKept: false })
  const digest = value.error?.code === 'input/invalid' ? '' : value.result?.digest
  useShown(digest === undefined ? undefined : { digest })
  return (
    <Read of={value} what="value">
      {({ text, base64 }) => {
        // A text area would drop carriage returns.
        if (text !== null && !text.includes('\r'))
          return (
            <>
              <input type="hidden" name="before" value={text} />
              <Field
                label="Value"
                name="value"
                rows={10}
                value={text}
                readOnly={isReadOnly}
                hint={!isReadOnly && 'It is saved as a string, also in place of a Redis hash.'}
              />
            </>
          )
        const bytes = Uint8Array.from(atob(base64), character => character.charCodeAt(0))
        return (
          <>
            <p>The page cannot edit these {sizeText(bytes.length)} without changing other bytes.</p>
            <button type="button" onClick={() => download('value', bytes)}>
              Download the value
            </button>
          </>
        )
      }}
    </Read>
  )
}

function Redis({ name }: { readonly name: string }) {
  return (
    <>
      <OperationButton
        needs="manage"
        label="Revoke all"
        title="Revoke all Redis passwords"
        isDangerous
        operation="redis.revoke"
        input={() => ({ site: name })}
        command={() => ({ command: 'redis', arguments: [name], options: { revoke: true } })}
        done="All passwords are revoked."
      >
        <p>Within a minute, edges refuse every password of {name} issued so far. The values stay.</p>
      </OperationButton>
      <OperationButton
        label="New password"
        title="Create a Redis password"
        confirm="Show the addresses"
        operation="redis.create"
        input={({ tls }) => ({ site: name, tls: tls !== undefined })}
        command={({ tls }) => ({ command: 'redis', arguments: [name], options: { tls: tls !== undefined } })}
        done={({ urls, edgeCount }) => (
          <>
            <p>Each address contains a password, and is not shown again. One address is enough.</p>
            {urls.map(url => (
              <Copyable key={url} text={url} />
            ))}
            {edgeCount === 2 && (
              <Warnings texts={[`${name} has two edges, so its store stops while one of them is down.`]} />
            )}
          </>
        )}
      >
        <p>Anyone with the password can read and change all values of {name} for 90 days.</p>
        <Check name="tls" label="Encrypt the connection with TLS" isOn />
      </OperationButton>
    </>
  )
}
