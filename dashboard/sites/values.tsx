// The key-value store of a site: its keys, each value, and the addresses for Redis clients.

import { useState } from 'preact/hooks'
import type { RedisAccess, StoredValue } from '../../client/dashboard/command-results.ts'
import type { ListedValues } from '../../client/site-values.ts'
import { CommandButton } from '../controls/command-button.tsx'
import { Check, Copyable, download, Field, submitting } from '../controls/fields.tsx'
import { Card, Pager, Table } from '../controls/layout.tsx'
import { OnChange } from '../controls/on-change.tsx'
import { Empty } from '../controls/states.tsx'
import { bytesText, timeText } from '../format-text.ts'
import { useCommand } from '../wallet/use-command.tsx'
import { Read } from '../wallet/use-operation.tsx'
import type { SiteProps } from './site-state.tsx'

const pageSize = 50

export function Values({ site: { name } }: SiteProps) {
  const [{ prefix, pages }, setRange] = useState({ prefix: '', pages: [] as readonly string[] })
  const options = { prefix, after: pages.at(-1), limit: `${pageSize}` }
  const list = useCommand<ListedValues>({ command: 'kv list', arguments: [name], options }, { signs: true })
  const search = submitting(({ prefix = '' }) => {
    setRange({ prefix, pages: [] })
    list.reload()
  })
  const add = (
    <CommandButton
      label="Add a value"
      class="main"
      title="Add a value"
      confirm="Save"
      command={({ key = '', value = '' }) => ({ command: 'kv put', arguments: [key, name], input: value })}
      done="The value is stored."
    >
      <p>Functions see it at once. A value with the same key is replaced.</p>
      <Field label="Key" name="key" required />
      <Field label="Value" name="value" rows={6} />
    </CommandButton>
  )
  return (
    <>
      <OnChange reload={list.reload}>
        <Card class="wide" title="Stored values" note="Functions use them as env.KV." tools={add}>
          <form class="toolbar" onSubmit={search}>
            <input
              type="search"
              name="prefix"
              aria-label="Beginning of the key"
              placeholder="Beginning of the key"
            />
            <button type="submit">Search</button>
          </form>
          <Read of={list} what="keys">
            {({ keys }) =>
              keys.length === 0 ? (
                <Empty title={prefix ? 'No key begins so' : 'The store is empty'} />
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
            <CommandButton
              label="Open"
              class="small"
              title={key}
              confirm="Save"
              review={({ value, before }) =>
                value === undefined || value === before ? [] : [`~ ${key} gets the text above`]
              }
              command={({ value = '' }) => ({ command: 'kv put', arguments: [key, name], input: value })}
              done="The value is stored."
            >
              <Value name={name} valueKey={key} />
            </CommandButton>
            <CommandButton
              label="Delete"
              class="small"
              title={`Delete ${key}`}
              isDangerous
              command={() => ({ command: 'kv delete', arguments: [key, name] })}
              done="The key is deleted."
            >
              <p>Functions and Redis clients lose this value at once. It cannot be restored.</p>
            </CommandButton>
          </td>
        </tr>
      ))}
    </Table>
  )
}

function Value({ name, valueKey }: { readonly name: string; readonly valueKey: string }) {
  const value = useCommand<StoredValue>({ command: 'kv get', arguments: [valueKey, name] }, { isKept: false })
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
                hint="It is saved as a string, also in place of a Redis hash."
              />
            </>
          )
        const bytes = Uint8Array.from(atob(base64), character => character.charCodeAt(0))
        return (
          <>
            <p>The page cannot edit these {bytesText(bytes.length)} without changing other bytes.</p>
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
      <CommandButton
        needs="manage"
        label="Revoke all"
        title="Revoke all Redis passwords"
        isDangerous
        command={() => ({ command: 'redis', arguments: [name], options: { revoke: true } })}
        done="All passwords are revoked."
      >
        <p>
          Within a minute, edges refuse every password of {name} that was made until now. The values stay.
        </p>
      </CommandButton>
      <CommandButton
        label="New password"
        title="Make a Redis password"
        confirm="Show the addresses"
        command={({ tls }) => ({ command: 'redis', arguments: [name], options: { tls: tls !== undefined } })}
        done={({ urls }: RedisAccess) => (
          <>
            <p>Each address contains a password, and is not shown again. One address is enough.</p>
            {urls.map(url => (
              <Copyable key={url} text={url} />
            ))}
          </>
        )}
      >
        <p>Whoever has the password can read and change all values of {name} for 90 days.</p>
        <Check name="tls" label="Encrypt the connection with TLS" isOn />
      </CommandButton>
    </>
  )
}
