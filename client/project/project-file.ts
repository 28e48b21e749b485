// `inxt.json`: what a project publishes, and where, so that `inxt publish` needs no arguments.

import stripJsonComments from 'strip-json-comments'
import { Fault } from '../../base/fault.ts'
import { parseJsonText } from '../../base/text/json-with-comments.ts'
import { parseNamedPaths } from '../../edge/sites/smoke-test-paths.ts'
import { exceptionErrors } from '../gate/exceptions.ts'

export interface ProjectFile {
  /** Relative to the project file. By default determined by the project's framework or host. */
  readonly folder?: string
  readonly name?: string
  /** Folder of the project in a monorepo, relative to the project file. */
  readonly root?: string
  /** Origin for which the site is built, or `auto` for its address in the network. */
  readonly url?: string
  /** Shell command that creates the folder, run in `root`. */
  readonly build?: string
  /** Lets an incremental build find its earlier output, which is then published too. False for any other. */
  readonly keepOutput?: boolean
  /** Git branch that goes live. Any other checkout becomes a preview. */
  readonly productionBranch?: string
  /** Default for --env. */
  readonly env?: string
  /** Patterns in .gitignore syntax. */
  readonly ignore?: readonly string[]
  /** Names in `.env` whose values may appear in public files. */
  readonly publicValues?: readonly string[]
  /** Exceptions to the checks before going live. */
  readonly allow?: readonly string[]
  /** Paths that smoke tests request, instead of the most requested ones. */
  readonly smokeTest?: readonly string[]
  /** Every publication of the project is encrypted, as with --encrypt. */
  readonly encrypt?: boolean
  /** Name of an added network, or path of a profile. */
  readonly network?: string
  /** Suffix that the network must have, to prevent a publication to another one. */
  readonly suffix?: string
}

export const projectFileName = 'inxt.json'
const texts = [
  'folder',
  'name',
  'build',
  'env',
  'network',
  'suffix',
  'productionBranch',
  'root',
  'url',
] as const
const otherKeys = ['ignore', 'publicValues', 'smokeTest', 'encrypt', 'keepOutput', 'allow']
const patternsMax = 1000

/** `source` is the path, for errors. Fault config/invalid with a line for each error. */
export function parseProject(text: string, source: string): ProjectFile {
  const fail = (errors: readonly string[]): never => {
    throw new Fault('config/invalid', errors.map(error => `${source}: ${error}`).join('\n'), {
      hint: 'Correct the file, or write a new one with `inxt init --force`.',
    })
  }
  let json: unknown
  try {
    json = parseJsonText(text)
  } catch (error) {
    return fail([(error as Error).message])
  }
  if (typeof json !== 'object' || json === null || Array.isArray(json))
    return fail(['it is not a JSON object'])
  const errors = Object.entries(json).flatMap(([key, value]) => {
    if (key === '$schema') return []
    if (key === 'ignore' || key === 'publicValues') return listErrors(key, value)
    if (key === 'allow') return allowErrors(value)
    if (key === 'smokeTest') return pathErrors(value)
    if (key === 'productionBranch' && typeof value === 'string' && !isBranchName(value))
      return ['"productionBranch" must be the name of one git branch, such as "main"']
    if (key === 'url' && typeof value === 'string' && value !== 'auto' && !isOrigin(value))
      return ['"url" must be "auto", or a URL without a path, such as "https://example.com"']
    if (key === 'encrypt' || key === 'keepOutput')
      return typeof value === 'boolean' ? [] : [`"${key}" must be true or false`]
    if (!texts.some(name => name === key))
      return [`"${key}" is unknown; use ${[...texts, ...otherKeys].join(', ')}`]
    return typeof value === 'string' && value !== '' ? [] : [`"${key}" must be a string`]
  })
  // Such a pattern would silently leave nothing out.
  if (JSON.stringify(json).includes('\ufffd')) errors.push('it is not in UTF-8')
  return errors.length > 0 ? fail(errors) : (json as ProjectFile)
}

/** Sets a key in the text of a valid file, and keeps its comments and layout. */
export function withEntry(
  text: string,
  key: 'productionBranch' | 'keepOutput',
  value: string | boolean,
): string {
  // Comments become spaces, so positions stay.
  const plain = stripJsonComments(text)
  const entry = `"${key}": ${JSON.stringify(value)}`
  const present = new RegExp(String.raw`"${key}"\s*:\s*("(?:[^"\\]|\\.)*"|true|false)`).exec(plain)
  if (present !== null)
    return text.slice(0, present.index) + entry + text.slice(present.index + present[0].length)
  const start = plain.indexOf('{') + 1
  const indent = /\r?\n[ \t]*/.exec(text.slice(start))?.[0] ?? ''
  return text.slice(0, start) + indent + entry + (plain.includes('"') ? ',' : '') + text.slice(start)
}

/** Refuses patterns, full refs and the characters that git forbids, none of which could ever match. */
export function isBranchName(text: string): boolean {
  return /^(?!refs\/|-)[^\p{Cc}\s~^:?*[\\]{1,255}$/u.test(text)
}

/** The origin becomes part of a shell command, and a URL's host may contain `$` and `&`. */
function isOrigin(text: string): boolean {
  return /^https?:\/\/[\w.-]+(:\d+)?\/$/.test(URL.parse(text)?.href ?? '')
}

function pathErrors(value: unknown): string[] {
  const errors = listErrors('smokeTest', value)
  if (errors.length > 0) return errors
  return parseNamedPaths((value as string[]).join('\n')).errors.map(error => `"smokeTest": ${error}`)
}

function allowErrors(value: unknown): string[] {
  const errors = listErrors('allow', value)
  return errors.length > 0 ? errors : exceptionErrors(value as string[]).map(error => `"allow": ${error}`)
}

function listErrors(key: string, value: unknown): string[] {
  if (!Array.isArray(value) || value.some(one => typeof one !== 'string'))
    return [`"${key}" must be a list of strings`]
  return value.length > patternsMax
    ? [`"${key}" has ${value.length} entries; the limit is ${patternsMax}`]
    : []
}
