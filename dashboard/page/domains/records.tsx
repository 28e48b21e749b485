// The DNS records of a domain. Each change shows its difference before it is saved, and can be undone.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { agoText } from '../../../client/operations/duration-text.ts'
import type { ResultOf } from '../../server/operations/all-operations.ts'
import { Check, download, Field, type FormValues, Search } from '../controls/fields.tsx'
import { Card, Table } from '../controls/layout.tsx'
import { Difference } from '../controls/lists.tsx'
import { OnChange } from '../controls/on-change.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Badge, Empty, Problem, Warnings } from '../controls/states.tsx'
import { timeText } from '../format-text.ts'
import { readableData } from '../record-text.ts'
import { Targets } from '../sites/site-health.tsx'
import { useAction } from '../wallet/action.tsx'
import { Read, useOperation } from '../wallet/use-operation.tsx'
import { ReplaceButton } from './replace-button.tsx'

type DnsRecord = ResultOf<'dns.list'>['records'][number]
type ShownRecord = DnsRecord & { readonly isImplied?: boolean }
type DnsChange = ResultOf<'dns.history'>['changes'][number]

interface ZoneProps {
  readonly domain: string
}

const examples: Readonly<Record<string, string>> = {
  A: '192.0.2.1',
  AAAA: '2001:db8::1',
  CNAME: 'host.example.net',
  ALIAS: 'host.example.net',
  SITE: 'mysite',
  MX: '10 mail.example.com',
  TXT: 'v=spf1 mx -all',
  CAA: '0 issue "letsencrypt.org"',
  SRV: '0 5 5060 sip.example.com',
  NS: 'ns1.example.net',
  PTR: 'host.example.net',
  DS: '12345 13 2 0b9f…',
  HTTPS: '1 . alpn=h2',
  TLSA: '3 1 1 0b9f…',
}
const families = [
  ['', 'IPv4 and IPv6'],
  ['4', 'IPv4 only'],
  ['6', 'IPv6 only'],
] as const
const recordsShown = 200
const linesShown = 12
const changesMax = 1000
/** The edges make the SOA record, and the list of records leaves it out too. */
const withoutSoa = (lines: readonly string[]): string[] => lines.filter(line => !/^. @ \d+ SOA /.test(line))

const DropMx = () => (
  <Check name="dropMx" label="Continue even if a name loses its last MX record or its mail server" />
)
/** Types whose records can decide where mail arrives. */
const mailTypes = ['MX', 'A', 'AAAA', 'ALIAS', 'CNAME', 'SITE', 'NS']
const dropsMx = ({ dropMx }: FormValues): boolean => dropMx !== undefined

/** `choice` selects another domain. */
export function Records({ domain, choice }: ZoneProps & { readonly choice?: ComponentChildren }) {
  const list = useOperation('dns.list', { domain })
  const [count, setCount] = useState(20)
  const history = useOperation('dns.history', { domain, count })
  const subdomains = list.result?.subdomains ?? []
  const exporting = useAction()
  const [exportWarnings, setExportWarnings] = useState<readonly string[]>([])
  const reload = (): void => {
    list.reload()
    history.reload()
  }
  const save = async (): Promise<void> => {
    const result = await exporting.perform('dns.export', { domain })
    setExportWarnings(result?.warnings ?? [])
    // Each character of the result stands for one byte.
    if (result)
      download(
        `${domain.replaceAll('/', '_')}.zone`,
        Uint8Array.from(result.zoneFile, character => character.charCodeAt(0)),
      )
  }
  const tools = (
    <>
      {choice}
      <ReplaceButton domain={domain} />
      <button type="button" onClick={save}>
        Export
      </button>
      <RecordButton domain={domain} />
    </>
  )
  return (
    <OnChange reload={reload}>
      <Card
        class="wide"
        title={`Records of ${domain}`}
        note={
          list.result?.implied.length
            ? 'Implied records follow from the claim of the domain, and give way to address records.'
            : undefined
        }
        tools={tools}
      >
        <Problem text={exporting.error} />
        <Warnings texts={exportWarnings} />
        <Read of={list} what="records">
          {({ records, implied }) =>
            records.length + implied.length === 0 ? (
              <Empty title="The domain has no records" />
            ) : (
              <RecordTable
                domain={domain}
                records={[...implied.map(one => ({ ...one, isImplied: true })), ...records]}
              />
            )
          }
        </Read>
        {subdomains.length > 0 && (
          <p class="none breaks">
            The edges keep the NS and DS records of {subdomains.join(', ')} by themselves.
          </p>
        )}
      </Card>
      <Targets matches={target => target.domain === domain} />
      {list.result && <Problem text={history.error} retry={history.reload} />}
      {history.result && history.result.changes.length > 0 && (
        <Card class="wide" title="History">
          <History domain={domain} changes={history.result.changes} />
          {history.result.changes.length === count && count < changesMax && (
            <button type="button" onClick={() => setCount(changesMax)}>
              Show earlier changes
            </button>
          )}
        </Card>
      )}
    </OnChange>
  )
}

function RecordTable({ domain, records }: ZoneProps & { readonly records: readonly ShownRecord[] }) {
  const [search, setSearch] = useState('')
  const found = records.filter(({ name, type, data }) =>
    `${name} ${type} ${readableData(type, data)}`.toLowerCase().includes(search),
  )
  return (
    <>
      {(records.length > 10 || search !== '') && (
        <div class="toolbar">
          <Search label="Search records" search={setSearch} />
        </div>
      )}
      <Table class="rows" heads={['Name', 'Type', 'Data', 'TTL:number', 'Actions']}>
        {found.slice(0, recordsShown).map(record => {
          const { name, type, data, ttlS, weight, check, isBackup, near, family, isImplied } = record
          const choices = [
            weight !== undefined && `weight ${weight}`,
            check,
            isBackup && 'backup',
            near && `near ${near}`,
            family && `IPv${family} only`,
          ]
          return (
            <tr key={`${name} ${type} ${data}`}>
              <td class="record-name">
                <b>{name}</b>
              </td>
              <td>
                <Badge tone="info">{type}</Badge> {isImplied && <Badge>Implied</Badge>}
              </td>
              <td class="hash">
                {readableData(type, data)} <small>{choices.filter(Boolean).join(', ')}</small>
              </td>
              <td class="number soft">{ttlS} s</td>
              <td class="actions">
                {!isImplied && <RecordButton domain={domain} record={record} />}
                <OperationButton
                  needs="dns"
                  label="Delete"
                  class="small"
                  title={`Delete ${name} ${type}`}
                  isDangerous
                  operation="dns.remove"
                  shown={record}
                  input={values => ({ domain, name, type, data, dropMx: dropsMx(values) })}
                  command={values => ({
                    command: 'domain dns remove',
                    arguments: [domain, name, type, data],
                    options: { 'drop-mx': dropsMx(values) },
                  })}
                  done="The record is deleted."
                >
                  <p>
                    Resolvers may keep the record for {ttlS} more seconds.
                    {type === 'SITE' && ` The host no longer shows the site ${data}.`}
                  </p>
                  <Difference lines={[`- ${name} ${ttlS} ${type} ${data}`]} />
                  {mailTypes.includes(type) && <DropMx />}
                </OperationButton>
              </td>
            </tr>
          )
        })}
      </Table>
      {found.length > recordsShown && (
        <p class="none">Search to see the other {found.length - recordsShown} records.</p>
      )}
    </>
  )
}

function RecordButton({ domain, record }: ZoneProps & { readonly record?: DnsRecord }) {
  const input = ({
    name = '',
    type = '',
    data = '',
    ttl,
    weight,
    check,
    near,
    backup,
    family,
    dropMx,
    replaces,
  }: FormValues) => ({
    domain,
    name: name.trim(),
    type,
    data: data.trim(),
    ttlS: ttl ? Number(ttl) : undefined,
    weight: weight ? Number(weight) : undefined,
    check: check || undefined,
    near: near || undefined,
    isBackup: backup !== undefined,
    family: family ? (Number(family) as 4 | 6) : undefined,
    insteadOf: record?.data,
    edited: record,
    replaces: replaces !== undefined,
    dropMx: dropMx !== undefined,
  })
  const command = (values: FormValues) => {
    const { name, type, data, ttlS, weight, check, near, isBackup, family, insteadOf } = input(values)
    const choice = { weight: weight?.toString(), check, near, backup: isBackup }
    const options = { ttl: ttlS?.toString(), ...choice, family: family?.toString(), 'instead-of': insteadOf }
    return {
      command: values['replaces'] ? 'domain dns set' : 'domain dns add',
      arguments: [domain, name, type, data],
      options: { ...options, 'drop-mx': dropsMx(values) },
    }
  }
  return (
    <OperationButton
      needs="dns"
      label={record ? 'Edit' : 'Add a record'}
      class={record ? 'small' : 'main'}
      title={record ? `Edit ${record.name} ${record.type}` : `Add a record to ${domain}`}
      confirm="Save"
      operation="dns.add"
      input={(values, shown) => ({ ...input(values), shown })}
      review={(values, perform) => perform('dns.add', { ...input(values), dryRun: true })}
      command={command}
      done="The record is saved."
    >
      <RecordFields record={record} />
    </OperationButton>
  )
}

function RecordFields({ record }: { readonly record: DnsRecord | undefined }) {
  const [type, setType] = useState(record?.type ?? 'A')
  const types = record ? [record.type] : Object.keys(examples)
  const hasChoice = record && (record.weight ?? record.check ?? record.isBackup ?? record.near) !== undefined
  return (
    <>
      <div
        class="fields"
        onChange={({ currentTarget }) => setType(currentTarget.querySelector('select')!.value)}
      >
        <Field
          label="Name"
          name="name"
          value={record?.name}
          placeholder="www, or @"
          readOnly={record !== undefined}
          required
        />
        <Field label="Type" name="type" choices={types.map(one => [one, one])} />
        <Field
          label="TTL in seconds"
          name="ttl"
          type="number"
          min={0}
          value={record?.ttlS}
          placeholder="300"
        />
      </div>
      <Field
        label="Data"
        name="data"
        value={record && readableData(record.type, record.data)}
        placeholder={examples[type] ?? ''}
        required
      />
      {type === 'ALIAS' && (
        <Field label="Addresses" name="family" choices={families} value={record?.family} />
      )}
      {['A', 'AAAA', 'ALIAS'].includes(type) && (
        <details open={hasChoice === true}>
          <summary>Choose among several servers</summary>
          <div class="fields">
            <Field label="Weight" name="weight" type="number" min={0} max={9999} value={record?.weight} />
            <Field label="Health check" name="check" value={record?.check} placeholder="http:80/health" />
            <Field label="Nearest edge" name="near" value={record?.near} placeholder="203.0.113.7" />
          </div>
          <Check name="backup" label="Use it only while all others fail" isOn={record?.isBackup} />
        </details>
      )}
      {!record && (
        <Check name="replaces" label="Replace existing records of this type, or that lead elsewhere" />
      )}
      {mailTypes.includes(type) && <DropMx />}
    </>
  )
}

function History({ domain, changes }: ZoneProps & { readonly changes: readonly DnsChange[] }) {
  return (
    <Table class="rows" heads={['When', 'Change', 'Actions']}>
      {changes.map(({ id, at, by, note, difference }) => {
        const lines = withoutSoa(difference)
        return (
          <tr key={id}>
            <td class="day" title={timeText(at)}>
              {agoText(at)} <small>{by}</small>
            </td>
            <td class="fills">
              {lines.length === 0 ? note : <Difference lines={lines.slice(0, linesShown)} />}
              {lines.length > linesShown && <small>and {lines.length - linesShown} more</small>}
            </td>
            <td class="actions">
              {lines.length > 0 && (
                <OperationButton
                  needs="dns"
                  label="Undo"
                  class="small"
                  title={`Undo the change ${id.slice(0, 8)}`}
                  operation="dns.undo"
                  input={(values, shown) => ({ domain, change: id, dropMx: dropsMx(values), shown })}
                  review={(values, perform) =>
                    perform('dns.undo', { domain, change: id, dropMx: dropsMx(values), dryRun: true })
                  }
                  command={values => ({
                    command: 'domain dns undo',
                    arguments: [domain, id.slice(0, 16)],
                    options: { 'drop-mx': dropsMx(values) },
                  })}
                  done="The change is undone."
                >
                  <p>A new change reverts this one. Later changes stay.</p>
                  {lines.some(line => mailTypes.includes(line.split(' ')[3]!)) && <DropMx />}
                </OperationButton>
              )}
            </td>
          </tr>
        )
      })}
    </Table>
  )
}
