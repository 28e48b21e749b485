// The SQL databases of a site: their sizes, a console, and their restore points.

import { useRef, useState } from 'preact/hooks'
import { sizeText } from '../../../base/bytes.ts'
import { Field, type FormValues, submitting } from '../../../dashboard/page/controls/fields.tsx'
import { Table } from '../../../dashboard/page/controls/layout.tsx'
import { OnChange, useOnChange } from '../../../dashboard/page/controls/on-change.tsx'
import { OperationButton } from '../../../dashboard/page/controls/operation-button.tsx'
import { Empty } from '../../../dashboard/page/controls/states.tsx'
import { countText, timeText } from '../../../dashboard/page/format-text.ts'
import { type SiteData, useDataChoice } from '../../../dashboard/page/sites/data-choice.tsx'
import type { SiteProps } from '../../../dashboard/page/sites/site-state.tsx'
import { ActionSteps, useAction } from '../../../dashboard/page/wallet/action.tsx'
import { ReadCard, useOperation } from '../../../dashboard/page/wallet/use-operation.tsx'
import type { ResultOf } from '../../../dashboard/server/operations/all-operations.ts'
import { HomeEdge } from './home-edge.tsx'

type Rows = ResultOf<'database.query'>

export function Databases({ site }: SiteProps) {
  const { data, choice } = useDataChoice(site.name)
  const list = useOperation('database.list', data, { signs: true })
  const points = useOperation('database.points', data, { signs: true })
  return (
    <>
      <OnChange reload={points.reload}>
        <ReadCard
          title="Databases"
          note="Functions use them as they use D1."
          tools={
            <>
              {choice}
              {!!list.result?.length && <Migrate data={data} databases={list.result} />}
            </>
          }
          of={list}
          what="databases"
        >
          {databases =>
            databases.length === 0 ? (
              <Empty title="There is no database">
                <p>
                  Name one in <code>_functions.json</code> or in Wrangler's file, and publish.
                </p>
              </Empty>
            ) : (
              <Console key={`${data.isPreview}`} data={data} databases={databases} />
            )
          }
        </ReadCard>
      </OnChange>
      <OnChange reload={list.reload}>
        <ReadCard
          title="Restore points"
          note="Edges keep them for seven days."
          of={points}
          what="restore points"
        >
          {found => (
            <Table
              class="rows"
              heads={['Time', 'Database', 'Size:number', 'Actions']}
              empty="There is no restore point"
            >
              {found.toReversed().map(({ id, database, bytes, text }) => (
                <tr key={`${database} ${id}`}>
                  <td class="time">{timeText(Date.parse(id))}</td>
                  <td class="breaks">
                    {database} <small>{text}</small>
                  </td>
                  <td class="number">{sizeText(bytes)}</td>
                  <td class="actions">
                    <OperationButton
                      label="Restore"
                      class="small"
                      title={`Restore ${database}`}
                      isDangerous
                      operation="database.restore"
                      input={() => ({ ...data, database, point: id })}
                      command={() => ({
                        command: 'db restore',
                        arguments: [data.site],
                        options: { database, to: id, preview: data.isPreview },
                      })}
                      done="The database is restored."
                    >
                      <p>
                        The database returns to its state {text}. Its current state becomes a restore point.
                      </p>
                    </OperationButton>
                  </td>
                </tr>
              ))}
            </Table>
          )}
        </ReadCard>
      </OnChange>
      <HomeEdge name={site.name} />
    </>
  )
}

interface DatabasesProps {
  readonly data: SiteData
  readonly databases: ResultOf<'database.list'>
}

function Migrate({ data, databases }: DatabasesProps) {
  const chooser = useRef<HTMLInputElement>(null)
  const files = useRef<{ name: string; sql: string }[]>([])
  const input = ({ database = '' }: FormValues) => ({ ...data, database, files: files.current })
  return (
    <OperationButton
      label="Apply migrations"
      title="Apply migrations"
      confirm="Apply"
      operation="database.migrate"
      input={input}
      review={async (values, perform) => {
        const read = async (file: File) => ({ name: file.name, sql: await file.text() })
        files.current = await Promise.all([...chooser.current!.files!].map(read))
        const plan = await perform('database.migrate', { ...input(values), dryRun: true })
        return plan && { difference: plan.missing.map(name => `+ ${name}`) }
      }}
      command={({ database }) => ({
        command: 'db migrate',
        arguments: [data.site],
        options: { database, preview: data.isPreview },
      })}
      done="The migrations are applied."
    >
      <p>Each file runs only once in a database. The current state becomes a restore point.</p>
      <Field label="Database" name="database" choices={databases.map(({ name }) => [name, name])} />
      <label>
        Files of the folder migrations <input ref={chooser} type="file" accept=".sql" multiple required />
      </label>
    </OperationButton>
  )
}

function Console({ data, databases }: DatabasesProps) {
  const action = useAction()
  const onChange = useOnChange()
  const [rows, setRows] = useState<Rows>()
  const choices = databases.map(({ name, bytes }) => [name, `${name} (${sizeText(bytes)})`] as const)
  const run = submitting(async ({ database = '', sql = '' }) => {
    const result = await action.perform('database.query', { ...data, database, sql })
    setRows(result)
    if (result?.columns.length === 0 || result?.changes) onChange()
  })
  return (
    <form class="stack" onSubmit={run}>
      <Field label="Database" name="database" choices={choices} />
      <Field
        label="SQL"
        name="sql"
        rows={4}
        required
        value="SELECT name, sql FROM sqlite_master WHERE type = 'table'"
        hint="The statements run as one transaction. Changes take effect at once."
      />
      <div class="toolbar">
        <button type="submit" class="main" disabled={action.isRunning}>
          Run
        </button>
      </div>
      <ActionSteps action={action} />
      {rows && <Result {...rows} />}
    </form>
  )
}

function Result({ columns, rows, rowCount, changes }: Rows) {
  const cell = (value: Rows['rows'][number][number]) =>
    typeof value === 'object' ? (
      <span class="soft">{value ? `BLOB, ${sizeText(value.length)}` : 'NULL'}</span>
    ) : (
      value
    )
  return (
    <>
      <p class="soft" role="status">
        {countText(rowCount, 'row')} returned, {changes} changed.
        {rowCount > rows.length && ` The first ${rows.length} are shown.`}
      </p>
      {rows.length > 0 && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboards scroll the table
        <div class="result" tabIndex={0}>
          <table>
            <thead>
              <tr>
                {columns.map((name, i) => (
                  <th key={i}>{name}</th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map((row, i) => (
                <tr key={i}>
                  {row.map((value, at) => (
                    <td key={at}>{cell(value)}</td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </>
  )
}
