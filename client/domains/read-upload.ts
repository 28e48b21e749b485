// Reads an export that somebody else has sent. Neither its name nor its text can make this machine open a file.

import { Fault } from '../../base/fault.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { decodeZoneText } from '../../resolver/zone/zone-file-encoding.ts'
import { type ExportFile, readExportFile } from './export-files.ts'
import { zoneNameOf } from './export-name.ts'
import { readExport } from './read-export.ts'

export interface Upload {
  /** Only a name, for messages and as a hint to the zone. */
  readonly file: string
  readonly content: Uint8Array
}

/** One line of `$GENERATE` can be as much work as many megabytes of records. */
const refusedDirective = /^\$(INCLUDE|GENERATE)\b/im

/** Without `domain`, the export tells the name of its zone. Faults: config/invalid, bytes/too-large. */
export function readUpload({ file, content }: Upload, domain?: string): ExportFile {
  const source = { file, text: Buffer.from(content).toString('latin1') }
  const [directive] = refusedDirective.exec(decodeZoneText(source.text)) ?? []
  if (directive !== undefined)
    throw new Fault('config/invalid', `${file} has ${directive}, which an uploaded file cannot use`, {
      hint: 'Import it in a terminal, with `inxt domain add` or `inxt domain import`.',
    })
  const name = domain ?? zoneNameOf(source)
  return { domain: name, zone: readExport(source, parseName(name)), included: [] }
}

/** Reads an upload if there is one, and otherwise the file. Faults: config/*, bytes/too-large. */
export function readExportOf(
  { file, content }: { readonly file?: string | undefined; readonly content?: Uint8Array | undefined },
  domain: string | undefined,
): ExportFile | undefined {
  if (content !== undefined) return readUpload({ file: file ?? 'the upload', content }, domain)
  return file === undefined ? undefined : readExportFile(file, domain)
}
