// Reads what a service of a Compose file mounts: volumes, files beside the Compose file, secrets and configs.

import { createHash } from 'node:crypto'
import { isObject } from '../../../../base/is-object.ts'
import { type Volume, volumePattern } from '../application.ts'
import type { TmpfsOptions } from '../tmpfs-options.ts'
import type { ComposeProject } from './compose-project.ts'
import { readTmpfsOptions, tmpfsWordsOf } from './compose-tmpfs.ts'
import { type ComposeObject, entriesOf, isOn, tableOf, textOf } from './compose-values.ts'

/** A user's file, folder or inline text that is copied to the machine. */
export interface ComposeCopy {
  readonly from: { readonly path: string } | { readonly text: string }
  readonly path: string
  readonly isReadOnly: boolean
}

export interface Mounts {
  readonly temporary: readonly string[]
  readonly tmpfsOptions?: readonly TmpfsOptions[]
  readonly volumes: readonly Volume[]
  /** Mount points of anonymous volumes, which no other service shares. */
  readonly unnamed: readonly string[]
  readonly copies: readonly ComposeCopy[]
}

type Report = (key: string, what: string) => void

/** Every system has these files, and containers mount them to get its time zone. */
const timeZoneFiles = ['/etc/localtime', '/etc/timezone']
/** The images of databases only read the scripts there, and their manuals mount them without `:ro`. */
const scriptFolders = /^\/docker-entrypoint(-initdb)?\.d(\/|$)/
const machinePaths = /^\/($|(var\/)?run\b|dev\b|proc\b|sys\b|etc\b|lib\b|boot\b|var\/(lib|log)\b)/

export function readMounts(service: ComposeObject, project: ComposeProject, report: Report): Mounts {
  const temporary: string[] = []
  const tmpfsOptions: TmpfsOptions[] = []
  const addTmpfs = (key: string, path: string, words: readonly string[]): void => {
    const options = readTmpfsOptions(path, words, what => report(key, what))
    temporary.push(path)
    if (options !== undefined) tmpfsOptions.push(options)
  }
  for (const entry of entriesOf(service['tmpfs'])) {
    const [path, ...words] = `${entry}`.split(/[:,]/)
    addTmpfs('tmpfs', path!, words)
  }
  const volumes: Volume[] = []
  const unnamed: string[] = []
  const copies: ComposeCopy[] = []
  for (const entry of entriesOf(service['volumes'])) {
    const { type, source, path, isReadOnly } = isObject(entry)
      ? longForm(entry, report)
      : shortForm(`${entry}`)
    const { driver = 'local', driver_opts, external } = tableOf(tableOf(project.root['volumes'])[source])
    if (!path.startsWith('/')) report('volumes', `${path} is not an absolute path`)
    else if (type === 'tmpfs') addTmpfs('volumes', path, tmpfsWordsOf(tableOf(entry)))
    else if (type === 'bind' && machinePaths.test(source) && !timeZoneFiles.includes(source))
      report('volumes', `${source} belongs to the machine`)
    else if (type === 'bind') {
      const isOnlyRead = scriptFolders.test(path) || timeZoneFiles.includes(source)
      copies.push({ from: { path: source }, path, isReadOnly: isReadOnly || isOnlyRead })
    } else if (type !== 'volume') report('volumes', `the type ${type} is not supported`)
    else if (source === '') unnamed.push(path)
    else if (driver !== 'local' || driver_opts !== undefined || isOn(external))
      report('volumes', `${source} is external or has a driver, so its data exists on your machine only`)
    else {
      const name = volumePattern.test(source) ? source : volumeNameFor(source)
      volumes.push({ name, path, ...(isReadOnly && { isReadOnly }) })
    }
  }
  for (const kind of ['secrets', 'configs'] as const)
    copies.push(...entriesOf(service[kind]).flatMap(entry => readFileEntry(kind, entry, project, report)))
  return { temporary, ...(tmpfsOptions.length > 0 && { tmpfsOptions }), volumes, unnamed, copies }
}

/** Returns a valid name of a volume, which is the same for the same text in every deployment. */
export function volumeNameFor(text: string): string {
  const words = text.toLowerCase().match(/[a-z0-9]+/g) ?? ['volume']
  return `${words.join('-').slice(0, 30)}-${createHash('sha256').update(text).digest('hex').slice(0, 8)}`
}

function shortForm(text: string) {
  // A path of Windows has a colon after its drive.
  const [first = '', second, options = ''] = text.split(/(?<!^[a-z](?=:\\)):/i)
  const source = second === undefined ? '' : first
  return {
    type: /^([./~]|[a-z]:\\)/i.test(source) ? 'bind' : 'volume',
    source,
    path: withoutLastSlash(second ?? first),
    isReadOnly: options.split(',').includes('ro'),
  }
}

function longForm(entry: ComposeObject, report: Report): ReturnType<typeof shortForm> {
  if (tableOf(entry['volume'])['subpath'] !== undefined) report('volumes', 'subpath is not supported')
  return {
    type: textOf(entry['type']) ?? 'volume',
    source: textOf(entry['source']) ?? '',
    path: withoutLastSlash(textOf(entry['target']) ?? ''),
    isReadOnly: isOn(entry['read_only']),
  }
}

export function withoutLastSlash(path: string): string {
  return path.replace(/(?<=.)\/$/, '')
}

function readFileEntry(
  kind: 'secrets' | 'configs',
  entry: unknown,
  { root, variables, notes }: ComposeProject,
  report: Report,
): ComposeCopy[] {
  const name = textOf(entry) ?? `${tableOf(entry)['source']}`
  const target = textOf(tableOf(entry)['target']) ?? name
  const path = target.startsWith('/') ? target : `${kind === 'secrets' ? '/run/secrets' : ''}/${target}`
  const ignored = ['uid', 'gid', 'mode'].filter(key => key in tableOf(entry))
  if (ignored.length > 0)
    notes.push(`${kind}.${name}: ${ignored.join(', ')} ignored; every user of the container can read ${path}`)
  const { file, content, environment } = tableOf(tableOf(root[kind])[name])
  const text = textOf(content) ?? (environment === undefined ? undefined : variables.get(`${environment}`))
  if (file !== undefined) return [{ from: { path: `${file}` }, path, isReadOnly: true }]
  if (text !== undefined) return [{ from: { text }, path, isReadOnly: true }]
  report(kind, `${name} needs "file", "content", or an "environment" variable that is set`)
  return []
}
