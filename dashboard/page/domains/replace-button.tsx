// Replaces all records of a domain with those of an exported file, after showing the difference.

import { useState } from 'preact/hooks'
import type { FormValues } from '../controls/fields.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import {
  ChoiceFields,
  choicesOf,
  type ExportedFile,
  FilesInput,
  type ImportChoices,
  optionsOf,
} from './import-fields.tsx'

interface ReplaceProps {
  readonly domain: string
  /** Without it, the dialog asks for a file. */
  readonly file?: ExportedFile
  readonly choices?: ImportChoices
  readonly onDone?: () => void
}

export function ReplaceButton({ domain, file: given, choices, onDone }: ReplaceProps) {
  const [chosen, choose] = useState<readonly ExportedFile[]>([])
  const file = given ?? chosen[0]
  const input = (values: FormValues) => ({ domain, file: file!, ...choicesOf(values) })
  return (
    <OperationButton
      needs="dns"
      label={given ? 'Compare' : 'Import'}
      class={given ? 'small' : ''}
      title={`Replace the records of ${domain}`}
      confirm="Replace"
      isDangerous
      isWaiting={file === undefined}
      subject={file}
      operation="domain.import"
      input={(values, shown) => ({ ...input(values), shown })}
      review={(values, perform) => perform('domain.import', { ...input(values), dryRun: true })}
      command={values => ({
        command: 'domain import',
        arguments: [domain, file?.name ?? 'FILE'],
        options: optionsOf(choicesOf(values)),
      })}
      done={() => {
        onDone?.()
        return 'The records are replaced.'
      }}
    >
      <p>The file replaces all records of the domain. You see the difference first.</p>
      {given === undefined && <FilesInput files={chosen} choose={choose} isSingle />}
      <ChoiceFields {...choices} />
    </OperationButton>
  )
}
