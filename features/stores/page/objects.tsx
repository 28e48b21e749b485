// The buckets of a site and their objects.

import { useCallback, useState } from 'preact/hooks'
import { sizeText } from '../../../base/bytes.ts'
import { objectBytesMax } from '../../../dashboard/overviews/action-events.ts'
import { download, Field, submitting } from '../../../dashboard/page/controls/fields.tsx'
import { Pager, Table } from '../../../dashboard/page/controls/layout.tsx'
import { OnChange } from '../../../dashboard/page/controls/on-change.tsx'
import { OperationButton } from '../../../dashboard/page/controls/operation-button.tsx'
import { Empty, Problem } from '../../../dashboard/page/controls/states.tsx'
import { timeText } from '../../../dashboard/page/format-text.ts'
import { type SiteData, useDataChoice } from '../../../dashboard/page/sites/data-choice.tsx'
import type { SiteProps } from '../../../dashboard/page/sites/site-state.tsx'
import { ActionSteps, useAction } from '../../../dashboard/page/wallet/action.tsx'
import { Read, ReadCard, useOperation } from '../../../dashboard/page/wallet/use-operation.tsx'

const limitText = `This page transfers objects of up to ${sizeText(objectBytesMax)}.`

export function Objects({ site }: SiteProps) {
  const { data, choice } = useDataChoice(site.name)
  const [wanted, want] = useState({ bucket: '', prefix: '', pages: [] as readonly string[] })
  const buckets = useOperation('bucket.list', data, { signs: true })
  const isWanted = buckets.result?.includes(wanted.bucket)
  const bucket = (isWanted ? wanted.bucket : buckets.result?.[0]) ?? ''
  const { prefix } = wanted
  const pages = isWanted ? wanted.pages : []
  const list = useOperation(
    'object.list',
    bucket ? { ...data, bucket, prefix, after: pages.at(-1) } : undefined,
    { signs: true },
  )
  const action = useAction()
  const save = async (key: string): Promise<void> => {
    const found = await action.perform('object.get', { ...data, bucket, key })
    if (found)
      download(
        key.split('/').at(-1)!,
        Uint8Array.from(atob(found.base64), one => one.charCodeAt(0)),
      )
  }
  const tools = (
    <>
      {choice}
      <Upload data={data} bucket={bucket} />
    </>
  )
  return (
    <OnChange reload={list.reload}>
      <ReadCard
        title="Objects"
        note="Functions use buckets as they use R2."
        tools={tools}
        of={buckets}
        what="buckets"
      >
        {names =>
          names.length === 0 ? (
            <Empty title="No bucket has an object" />
          ) : (
            <>
              <form
                class="toolbar"
                onSubmit={submitting(({ prefix = '' }) => want({ bucket, prefix, pages: [] }))}
              >
                <select
                  aria-label="Bucket"
                  value={bucket}
                  onChange={event => want({ bucket: event.currentTarget.value, prefix, pages: [] })}
                >
                  {names.map(name => (
                    <option key={name} value={name}>
                      {name}
                    </option>
                  ))}
                </select>
                <input
                  type="search"
                  name="prefix"
                  defaultValue={prefix}
                  aria-label="Key prefix"
                  placeholder="Key prefix"
                />
                <button type="submit">Search</button>
              </form>
              <Read of={list} what="objects">
                {({ objects }) => (
                  <Table
                    class="rows"
                    heads={['Key', 'Size:number', 'Uploaded:optional', 'Actions']}
                    empty={prefix ? 'No key matches' : 'The bucket is empty'}
                  >
                    {objects.map(({ key, sizeBytes, uploadedAt }) => (
                      <tr key={key}>
                        <td class="hash">{key}</td>
                        <td class="number">{sizeText(sizeBytes)}</td>
                        <td class="time optional">{timeText(uploadedAt)}</td>
                        <td class="actions">
                          <button
                            type="button"
                            class="small"
                            title={limitText}
                            disabled={sizeBytes > objectBytesMax}
                            onClick={() => save(key)}
                          >
                            Download
                          </button>
                          <OperationButton
                            label="Delete"
                            class="small"
                            title={`Delete ${key}`}
                            isDangerous
                            operation="object.delete"
                            shown={{ sizeBytes, uploadedAt }}
                            input={() => ({ ...data, bucket, key })}
                            command={() => ({
                              command: 'bucket delete',
                              arguments: [`${bucket}/${key}`, data.site],
                              options: { preview: data.isPreview },
                            })}
                            done="The object is deleted."
                          >
                            <p>Functions lose this object at once. Only a backup can restore it.</p>
                          </OperationButton>
                        </td>
                      </tr>
                    ))}
                  </Table>
                )}
              </Read>
              <Pager
                starts={pages}
                next={list.result?.next}
                turn={turned => want({ bucket, prefix, pages: turned })}
              />
              <ActionSteps action={action} />
            </>
          )
        }
      </ReadCard>
    </OnChange>
  )
}

function Upload({ data, bucket }: { readonly data: SiteData; readonly bucket: string }) {
  const [chosen, setChosen] = useState<{ readonly file: File; readonly base64: string }>()
  const [problem, setProblem] = useState('')
  const choose = (file: File | undefined): void => {
    setChosen(undefined)
    setProblem(file && file.size > objectBytesMax ? limitText : '')
    if (file === undefined || file.size > objectBytesMax) return
    const reader = new FileReader()
    reader.onload = () => setChosen({ file, base64: `${reader.result}`.split(',')[1] ?? '' })
    reader.onerror = () => setProblem(`${file.name} cannot be read.`)
    reader.readAsDataURL(file)
  }
  // The state outlives the dialog.
  const forget = useCallback(() => choose(undefined), [])
  const name = chosen?.file.name ?? 'FILE'
  return (
    <OperationButton
      label="Upload"
      class="main"
      title="Upload an object"
      isWaiting={chosen === undefined}
      operation="object.put"
      shown={null}
      input={({ bucket = '', key }) => ({
        ...data,
        bucket,
        key: key || name,
        base64: chosen!.base64,
        contentType: chosen!.file.type || undefined,
      })}
      command={({ bucket, key }) => ({
        command: 'bucket put',
        arguments: [`${bucket}/${key || name}`, name, data.site],
        options: { preview: data.isPreview },
      })}
      done="The object is stored."
    >
      <label>
        File{' '}
        <input ref={forget} type="file" required onChange={event => choose(event.currentTarget.files?.[0])} />
      </label>
      <Problem text={problem} />
      <Field label="Bucket" name="bucket" value={bucket} required />
      <Field label="Key" name="key" hint="Empty: the name of the file." />
    </OperationButton>
  )
}
