// The fields of an import: the exported files, and what becomes of records that depend on the old provider.

import { useState } from 'preact/hooks'
import { sizeText } from '../../../base/bytes.ts'
import { zoneUploads } from '../../overviews/zone-uploads.ts'
import type { InputOf } from '../../server/operations/all-operations.ts'
import { DropZone } from '../controls/drop-zone.tsx'
import { Check, Field, type FormValues } from '../controls/fields.tsx'
import { Problem } from '../controls/states.tsx'
import { countText } from '../format-text.ts'
import { droppedFiles, type SiteFile } from '../sites/site-files.tsx'

export type ExportedFile = InputOf<'domain.import'>['file']
export type ImportChoices = Pick<InputOf<'domain.import'>, 'proxied' | 'dropMx'>

const { filesMax, bytesMax, nameCharsMax } = zoneUploads

const proxyChoices = [
  ['', 'Do not import such a zone'],
  ['origin', 'Put their servers behind the edges, with TLS'],
  ['origin-http', 'Put their servers behind the edges, without TLS'],
  ['direct', 'Publish the addresses of their servers'],
] as const

export function choicesOf({ proxied, dropMx }: FormValues): ImportChoices {
  return { proxied: (proxied || undefined) as ImportChoices['proxied'], dropMx: dropMx !== undefined }
}

export const optionsOf = ({ proxied, dropMx }: ImportChoices) => ({
  unsigned: true,
  proxied,
  'drop-mx': dropMx,
})

export function ChoiceFields({ proxied, dropMx }: ImportChoices) {
  return (
    <>
      <Field label="Hosts behind Cloudflare's proxy" name="proxied" choices={proxyChoices} value={proxied} />
      <Check name="dropMx" label="Import even if a domain loses its mail" isOn={dropMx} />
    </>
  )
}

/** Rejects with an error for the visitor. */
async function readFiles(files: readonly SiteFile[], countMax: number): Promise<ExportedFile[]> {
  const bytes = files.reduce((sum, { file }) => sum + file.size, 0)
  if (files.length > countMax) throw new Error(`Choose at most ${countText(countMax, 'file')}.`)
  if (bytes > bytesMax)
    throw new Error(
      `The page imports up to ${sizeText(bytesMax)} at once, and this is ${sizeText(bytes)}. ` +
        'In a terminal, `inxt domain add` and `inxt domain import` take more.',
    )
  const read = ({ path, file }: SiteFile): Promise<ExportedFile> =>
    new Promise((resolve, reject) => {
      const reader = new FileReader()
      reader.onload = () =>
        resolve({ name: path.slice(-nameCharsMax), base64: `${reader.result}`.split(',').at(-1)! })
      reader.onerror = () => reject(new Error(`${path} cannot be read.`))
      // The type of the file would become a part of the URL.
      reader.readAsDataURL(file.slice(0, file.size, 'application/octet-stream'))
    })
  return await Promise.all(files.map(read))
}

interface FilesInputProps {
  readonly files: readonly ExportedFile[]
  readonly choose: (files: readonly ExportedFile[]) => void
  readonly isSingle?: boolean
}

export function FilesInput({ files, choose, isSingle = false }: FilesInputProps) {
  const [problem, setProblem] = useState('')
  const take = async (chosen: Promise<readonly SiteFile[]> | readonly SiteFile[]): Promise<void> => {
    setProblem('')
    try {
      choose(await readFiles(await chosen, isSingle ? 1 : filesMax))
    } catch (error) {
      choose([])
      setProblem((error as Error).message)
    }
  }
  const chosen = files.length === 1 ? files[0]!.name : countText(files.length, 'file')
  const wanted = isSingle ? 'an exported file' : 'the exported files or their folder'
  return (
    <>
      <DropZone
        drop={data => take(droppedFiles(data))}
        choose={list => take([...list].map(file => ({ path: file.name, file })))}
        input={{ multiple: !isSingle }}
      >
        <span class="breaks">
          {files.length === 0 ? `Drop ${wanted} here, or` : `${chosen} chosen. Drop again, or`}
        </span>
        <span class="link">choose {isSingle ? 'a file' : 'files'}</span>
      </DropZone>
      <Problem text={problem} />
    </>
  )
}
