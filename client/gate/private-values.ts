// Refuses a publication whose public files contain a private value of `.env` or `.dev.vars`. Bundlers copy such values
// into their output silently.

import { createReadStream } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../base/fault.ts'
import { errorCodeOf, readTextFile } from '../../base/io/file.ts'
import type { FolderScan, ScannedFile } from '../../content/io/scan-folder.ts'
import { parseSecretFile } from '../../services/secrets/api/secret-file.ts'

export interface PrivateValueOptions {
  /** Folders to search for files with secrets. */
  readonly secretFolders?: readonly string[]
  /** Names of values that may be published. */
  readonly publicValues?: readonly string[]
}

interface PrivateValue {
  readonly name: string
  readonly file: string
  /** Holds the value as it is, and as scripts, JSON and URLs contain it. */
  readonly forms: readonly Buffer[]
}

const secretFile = /^\.(env|dev\.vars)(\..+)?$/
/** Examples hold no secrets. Encrypted copies and the swap files of editors cannot be read. */
const unreadFile = /\.(example|sample|template|dist|defaults|schema|gpg|age|enc|sw[nop])$/
/** Frameworks give the values with such names to browsers on purpose. */
const publicName = /^(VITE|REACT_APP|GATSBY|VUE_APP)_|(^|_)(PUBLIC|PUBLISHABLE)(_|$)/i
const secretName = /KEY|SECRET|TOKEN|PASS|PWD|PRIVATE|CREDENTIAL|SALT|WEBHOOK/i
const findingsMax = 20

/** `.env` also holds titles, addresses and switches, which pages may show. */
export function isPrivateValue(name: string, value: string): boolean {
  if (publicName.test(name) || value.length < 6) return false
  const url = /^[a-z][\w+.-]*:\/\//i.test(value) ? URL.parse(value) : null
  const hasToken = (text: string): boolean =>
    /(?=[\w+=]*\d)(?=[\w+=]*[a-z])[\w+=]{16,}/i.test(text.replaceAll('-', ''))
  if (url !== null) return url.password !== '' || hasToken(url.username + url.pathname + url.search)
  // A word such as "password" is a placeholder, and occurs in many pages.
  if (secretName.test(name)) return !/^[a-z]{1,11}$/i.test(value)
  return !/[\s@/]/.test(value) && hasToken(value)
}

/** Faults: publish/discloses, config/unreadable, config/invalid. */
export async function refusePrivateValues(
  { files }: FolderScan,
  options: PrivateValueOptions,
): Promise<void> {
  const values = await readPrivateValues(options)
  if (values.length === 0) return
  const findings: { readonly path: string; readonly value: PrivateValue }[] = []
  for (const [path, file] of files) {
    // `--include` names a file with secrets on purpose.
    if (file.key !== undefined || secretFile.test(path) || findings.length >= findingsMax) continue
    for (const value of await valuesIn(file, values)) findings.push({ path, value })
  }
  if (findings.length === 0) return
  const lines = findings.map(
    ({ path, value }) => `${path} contains the value of ${value.name} in ${value.file}`,
  )
  const flags = new Set(findings.map(({ value }) => `--public-value ${value.name}`))
  throw new Fault('publish/discloses', lines.join('\n'), {
    meaning: 'Anyone could read the value, so nothing was sent.',
    hint: `Use the value in server code only. If it is not secret, add ${[...flags].join(' ')}.`,
  })
}

async function readPrivateValues({ secretFolders = [], publicValues = [] }: PrivateValueOptions) {
  const all: (readonly [file: string, name: string, value: string])[] = []
  for (const folder of secretFolders) {
    const names = (await readdir(folder)).filter(name => secretFile.test(name) && !unreadFile.test(name))
    for (const file of names.map(name => join(folder, name))) {
      const text = await readTextFile(file).catch(error => {
        // Python's virtual environments are often called .env.
        if (errorCodeOf(error) === 'EISDIR') return ''
        throw error
      })
      for (const [name, value] of Object.entries(parseSecretFile(text, file).values))
        all.push([file, name, value])
    }
  }
  const allowed = new Set(
    all
      .filter(([, name]) => publicValues.includes(name) || publicName.test(name))
      .map(([, , value]) => value),
  )
  return all
    .filter(([, name, value]) => !allowed.has(value) && isPrivateValue(name, value))
    .map(([file, name, value]): PrivateValue => {
      const forms = new Set([
        value,
        JSON.stringify(value).slice(1, -1),
        encodeURIComponent(value.toWellFormed()),
      ])
      return { name, file, forms: [...forms].map(form => Buffer.from(form)) }
    })
}

async function valuesIn(
  { content, source }: ScannedFile,
  values: readonly PrivateValue[],
): Promise<Set<PrivateValue>> {
  const overlap = Math.max(...values.flatMap(({ forms }) => forms.map(({ length }) => length)))
  const found = new Set<PrivateValue>()
  let tail: Uint8Array = new Uint8Array(0)
  for await (const part of content === undefined
    ? createReadStream(source, { highWaterMark: 1 << 20 })
    : [content]) {
    const bytes = Buffer.concat([tail, part])
    for (const value of values) if (value.forms.some(form => bytes.includes(form))) found.add(value)
    tail = bytes.subarray(-overlap)
  }
  return found
}
