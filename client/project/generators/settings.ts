// Reads a few settings of a generator. A file with errors has none: the generator itself reports them better.

import { readFileSync, statSync } from 'node:fs'
import { parse as parseToml } from 'smol-toml'
import stripJsonComments from 'strip-json-comments'
import { fileText } from '../../../base/bytes.ts'

const bytesMax = 2 * 1024 * 1024

export type Settings = Readonly<Record<string, unknown>>

/** Returns '' for anything but a readable file of a plausible size. */
export function textOf(path: string): string {
  try {
    const stats = statSync(path)
    return stats.isFile() && stats.size <= bytesMax ? fileText(readFileSync(path)) : ''
  } catch {
    return ''
  }
}

/** Reads TOML, YAML or JSON. The top-level keys are in lower case, because Hugo accepts any. */
export async function readSettings(path: string): Promise<Settings> {
  const text = textOf(path).replace(/\r\n?/g, '\n')
  if (text === '') return {}
  try {
    const value = path.endsWith('.toml')
      ? parseToml(text)
      : await parseYaml(path.endsWith('.json') ? stripJsonComments(text) : text)
    return Object.fromEntries(Object.entries(value ?? {}).map(([key, one]) => [key.toLowerCase(), one]))
  } catch {
    return {}
  }
}

/** Accepts repeated keys and the tags of Python. */
async function parseYaml(text: string): Promise<unknown> {
  const { parseDocument } = await import('yaml')
  return parseDocument(text, { logLevel: 'silent', uniqueKeys: false }).toJS()
}

export function asTable(value: unknown): Settings {
  return typeof value === 'object' && value !== null ? (value as Settings) : {}
}

export function asText(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value : undefined
}

/** Returns JavaScript without the comments that begin a line. */
export function codeOf(path: string): string {
  return textOf(path).replace(/^[ \t]*(\/\/.*|\/\*[\s\S]*?(\*\/|(?![\s\S])))/gm, '')
}

/** Also finds the path in `base: isLive ? '/repo/' : '/'`. */
export function basePathOf(code: string, key: string): string | undefined {
  const value = new RegExp(`\\b${key}["']?\\s*:([^,}]{0,200})`).exec(code)?.[1] ?? ''
  return literalOf(code, key) ?? /["'`](\/[\w./-]+)["'`]/.exec(value)?.[1]
}

/** Returns the string of the first `key: 'text'` or `key: resolve(__dirname, 'text')` in JavaScript. */
export function literalOf(code: string, key: string): string | undefined {
  const inOwnFolder = /(?:[\w.]+\((?:__dirname|import\.meta\.dirname),\s*)?/.source
  const string = /["'`]([^"'`$\n]+)["'`]\)?\s*[,}/]/.source
  return new RegExp(`\\b${key}["']?\\s*:\\s*${inOwnFolder}${string}`).exec(code)?.[1]
}
