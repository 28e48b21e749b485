// Saves all requests that match a search as a file, and says what the file lacks.

import { useEffect, useState } from 'preact/hooks'
import { sizeText } from '../../../base/bytes.ts'
import type { InputOf, ResultOf } from '../../server/operations/all-operations.ts'
import { download } from '../controls/fields.tsx'
import { Problem, Warnings } from '../controls/states.tsx'
import { countText } from '../format-text.ts'
import { useVisitor } from '../wallet/visitor.tsx'

type Input = InputOf<'site.exportRequests'>
type Result = ResultOf<'site.exportRequests'>

const formats = [
  ['csv', 'Export CSV'],
  ['jsonl', 'Export JSON lines'],
] as const

export function ExportRequests({ search }: { readonly search: Omit<Input, 'format'> }) {
  const { act } = useVisitor()
  const [running, run] = useState<Input>()
  const [state, setState] = useState<{ bytes?: number; result?: Result; problem?: Error }>({})
  useEffect(() => {
    if (running === undefined) return undefined
    const left = new AbortController()
    // The browser can keep a Blob on disk.
    const parts: Blob[] = []
    let bytes = 0
    const onLines = (received: readonly object[]): void => {
      parts.push(new Blob(received.map(part => (part as { text: string }).text)))
      setState({ bytes: (bytes += parts.at(-1)!.size) })
    }
    setState({ bytes })
    act<Result>(
      'operation',
      { name: 'site.exportRequests', input: running },
      { signal: left.signal, onLines },
    )
      .then(
        result => {
          const name = `${result.site}-requests${result.isComplete ? '' : '-incomplete'}.${running.format}`
          download(name, new Blob(parts))
          setState({ result })
        },
        problem => setState(left.signal.aborted ? {} : { problem }),
      )
      .finally(() => run(undefined))
    return () => left.abort()
  }, [running])
  const { bytes, result, problem } = state
  return (
    <>
      <div class="toolbar">
        {formats.map(([format, label]) => (
          <button key={format} type="button" disabled={!!running} onClick={() => run({ ...search, format })}>
            {label}
          </button>
        ))}
        <span role="status" class="soft">
          {bytes !== undefined && `Exporting… ${sizeText(bytes)}`}
          {result && `Saved ${countText(result.lines, 'line')}.`}
        </span>
      </div>
      <Problem text={problem} />
      <Warnings
        texts={result?.notes.length ? [['The export is incomplete.', ...result.notes].join('\n')] : []}
      />
    </>
  )
}
