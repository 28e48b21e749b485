// `inxt edge contents` and `inxt edge extract`: list a backup, and take one thing out of it.

import { rmSync } from 'node:fs'
import { chmod, lstat, mkdtemp, rename } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { isSystemError, unwritten } from '../../../base/io/file.ts'
import { typedLine } from '../../../base/io/shell.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import * as features from '../../../features/saved-items.ts'
import { standardStream } from '../../../services/backups/io/archive.ts'
import { copiedSites, copiedZones } from '../../backups/saved-copies.ts'
import { savedSites } from '../../backups/saved-sites.ts'
import { savedZones } from '../../backups/saved-zones.ts'
import {
  type Extracted,
  notInBackup,
  type SavedItem,
  type UnpackedBackup,
  unpackBackup,
} from '../../backups/unpacked-backup.ts'
import { markFailed } from '../../standard-streams.ts'
import { createTerminal, printJson } from '../../terminal.ts'

interface Reader {
  /** Without `site`, returns the items of all sites. */
  read(backup: UnpackedBackup, site?: string): Promise<SavedItem[]>
  /** Replaces `read` in a list of the contents. */
  list?(backup: UnpackedBackup): Promise<{ name: string }[]>
  /** By default, the files of sites are unpacked, and no volumes. */
  unpack?(file: string, site: string, stack: AsyncDisposableStack): Promise<UnpackedBackup>
}

const readers: Readonly<Record<string, Reader>> = {
  site: { read: async backup => [...(await savedSites(backup)), ...(await copiedSites(backup))] },
  zone: { read: async backup => [...(await savedZones(backup)), ...(await copiedZones(backup))] },
  ...features,
}

/** The order of the list of contents. Other kinds follow. */
const firstKinds = ['site', 'database', 'bucket', 'zone']

interface Wanted {
  readonly kind: string
  readonly name: string
  readonly output: string
}

const shownMax = 20

const timeOf = (createdAt: string): string => `${printableText(createdAt.slice(0, 16)).replace('T', ' ')} UTC`

export async function edgeContents(file: string, options: { json: boolean }): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const backup = await unpackBackup(file, false, stack)
  const items: { kind: string; name: string }[] = []
  for (const kind of new Set([...firstKinds, ...Object.keys(readers)])) {
    const { read, list = read } = readers[kind] ?? {}
    for (const name of ((await list?.(backup)) ?? []).map(item => item.name).sort())
      items.push({ kind, name })
  }
  const { createdAt, without, lost } = backup.manifest
  const { suffix } = backup.addresses
  if (lost.length > 0) markFailed()
  if (options.json) return printJson({ createdAt, suffix, items, without, lost })
  const { line, table } = createTerminal()
  const verdict = lost.length > 0 ? 'is incomplete' : 'has been verified'
  line(`\n  This backup of ${suffix} from ${timeOf(createdAt)} ${verdict}.`)
  for (const part of without) line(`  It does not contain ${printableText(part)}.`)
  line()
  table(
    ['kind', 'name'],
    items.map(({ kind, name }) => [kind, name]),
  )
  line()
}

export async function edgeExtract(
  file: string,
  { kind, name, output }: Wanted,
  options: { json: boolean },
): Promise<void> {
  if (output === standardStream || (await lstat(output).catch(() => undefined)) !== undefined) {
    const what = output === standardStream ? 'The output cannot be a stream.' : `${output} exists already.`
    throw new Fault('input/invalid', what, { hint: 'Specify a new file or folder.' })
  }
  await using stack = new AsyncDisposableStack()
  // The name of a reverse zone may have a slash of its own (RFC 2317).
  const subjectOf = (text: string): string => text.split(kind === 'zone' ? /\/(?=0x[0-9a-f]{40}$)/ : '/')[0]!
  const site = subjectOf(name)
  const reader = readers[kind]
  if (reader === undefined)
    throw new Fault('input/invalid', `this program was built without the feature for a ${kind}`)
  const backup = await (reader.unpack?.(file, site, stack) ?? unpackBackup(file, true, stack))
  const related = (await reader.read(backup, site)).filter(item => subjectOf(item.name) === site)
  // The name of a site is enough for its only database, bucket or volume.
  const item = name === site && related.length === 1 ? related[0] : related.find(one => one.name === name)
  if (item === undefined) {
    const others = related.length > 0 ? `, but ${related.map(one => one.name).join(', ')}` : ''
    throw notInBackup(backup.manifest, `the backup has no ${kind} ${name}${others}`)
  }
  const { lost = [], command: wordsFor } = await extractWhole(item, output).catch(error => {
    throw isSystemError(error) ? unwritten(output, error) : error
  })
  const command = typedLine(['inxt', ...wordsFor(/^\.{0,2}\//.test(output) ? output : `./${output}`)])
  const { createdAt } = backup.manifest
  if (lost.length > 0) markFailed()
  if (options.json) return printJson({ kind, name: item.name, createdAt, output, lost, command })
  const { line, paint } = createTerminal()
  line(`\n  The ${kind} ${item.name} from ${timeOf(createdAt)} is in ${output}.`)
  if (lost.length > 0) {
    const more = lost.length > shownMax ? ` and ${lost.length - shownMax} more, which --json lists` : ''
    line(
      `  It is ${paint('red', 'incomplete')}, and lacks ${printableText(lost.slice(0, shownMax).join(', '))}${more}.`,
    )
  }
  line(`  A member can restore it with: ${paint('cyan', printableText(command))}\n`)
}

/** The output appears when it is finished, and only its owner can read it. */
async function extractWhole(item: SavedItem, output: string): Promise<Extracted> {
  const stage = await mkdtemp(join(dirname(output), '.inxt-extract-'))
  const remove = (): void => rmSync(stage, { recursive: true, force: true })
  process.on('exit', remove)
  try {
    const draft = join(stage, 'draft')
    const extracted = await item.extract(draft)
    await chmod(draft, (await lstat(draft)).mode & 0o700)
    await rename(draft, output)
    return extracted
  } finally {
    process.off('exit', remove)
    remove()
  }
}
