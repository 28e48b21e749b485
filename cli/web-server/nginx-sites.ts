// Finds the sites of nginx in the output of `nginx -T`: their names, and where they listen.

import { execFile } from 'node:child_process'
import { dirname, matchesGlob, resolve } from 'node:path'
import { promisify } from 'node:util'
import { Fault } from '../../base/fault.ts'

export interface Listen {
  readonly file: string
  /** `*` or `[::]` for all addresses. */
  readonly address: string
  readonly port: number
  /** Options such as `ssl`. */
  readonly options: readonly string[]
  /** The lines of the file on which it stands. Empty for the default of nginx. */
  readonly lines: string
}

export interface NginxSite {
  readonly file: string
  /** Host names, wildcards and regular expressions, as written. */
  readonly names: readonly string[]
  /** Only those over TCP. */
  readonly listens: readonly Listen[]
  /** Includes the directives of its locations, and the inherited ones. */
  readonly directives: readonly Directive[]
}

export interface NginxSetup {
  readonly mainFile: string
  /** The folder of sites that nginx reads last. */
  readonly siteFolder: string
  readonly sites: readonly NginxSite[]
  /** Files with a `stream` block, of which nginx allows one. */
  readonly streamFiles: readonly string[]
}

export interface Directive {
  readonly file: string
  readonly words: readonly string[]
  readonly lines: string
  readonly block: Directive[]
}

const tokenPattern = /#.*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[{};]|(?:\$\{\w+\}|\\.|[^\s{};])+/g
const unquoted = (word: string): string => word.replace(/^(["'])(.*)\1$/s, '$2')

/** Faults: tool/missing, config/invalid. */
export async function readNginxSetup(): Promise<NginxSetup> {
  const env = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin` }
  const { stdout } = await promisify(execFile)('nginx', ['-T'], {
    env,
    maxBuffer: 64 << 20,
    timeout: 60_000,
  }).catch(({ code, stderr, message }) => {
    if (code === 'ENOENT')
      throw new Fault('tool/missing', 'nginx is not installed', { hint: 'Run this on the server.' })
    throw new Fault('config/invalid', `\`nginx -T\` failed: ${(stderr || message).trim().slice(-1000)}`, {
      meaning: 'The sites of nginx could not be read.',
      hint: 'Run this command with sudo, once `sudo nginx -t` finds no error.',
    })
  })
  return parseNginxSetup(stdout)
}

/** Fault config/invalid. */
export function parseNginxSetup(dump: string): NginxSetup {
  const [, ...parts] = dump.split(/^# configuration file (.*):$/m)
  const files = new Map<string, Directive[]>()
  for (let i = 0; i < parts.length; i += 2) files.set(resolve(parts[i]!), parseFile(parts[i]!, parts[i + 1]!))
  const [mainFile = ''] = files.keys()
  const patternOf = ({ words }: Directive): string => resolve(dirname(mainFile), unquoted(words[1] ?? ''))
  const withIncluded = (directives: readonly Directive[]): Directive[] =>
    directives.flatMap(one => {
      if (one.words[0] !== 'include') return one
      const pattern = patternOf(one)
      if (!/[*?[]/.test(pattern)) return withIncluded(files.get(pattern) ?? [])
      return [...files].flatMap(([file, inner]) => (matchesGlob(file, pattern) ? withIncluded(inner) : []))
    })
  const named = (name: string, directives: readonly Directive[]): Directive[] =>
    withIncluded(directives).filter(({ words }) => words[0] === name)
  const withNested = (directives: readonly Directive[]): Directive[] =>
    withIncluded(directives).flatMap(one => [one, ...withNested(one.block)])
  const main = files.get(mainFile) ?? []
  const http = named('http', main).flatMap(({ block }) => block)
  const lastFolder = http
    .filter(({ words }) => words[0] === 'include')
    .map(patternOf)
    .findLast(pattern => /\/\*(\.conf)?$/.test(pattern))
  if (lastFolder === undefined)
    throw new Fault('config/invalid', 'nginx includes no folder of sites', {
      hint: 'Add `include /etc/nginx/conf.d/*.conf;` at the end of the block `http` in nginx.conf.',
    })
  const inherited = withIncluded(http)
  const sites = named('server', http).map(({ file, block }) => {
    const listens = named('listen', block)
    const implied = { file, address: '*', port: 80, options: [], lines: '' }
    return {
      file,
      names: named('server_name', block)
        .flatMap(({ words }) => words.slice(1).map(unquoted))
        .filter(isHostPattern),
      listens: listens.length === 0 ? [implied] : listens.flatMap(parseListen),
      directives: [...inherited, ...withNested(block)],
    }
  })
  const streamFiles = named('stream', main).map(({ file }) => file)
  return { mainFile, siteFolder: dirname(lastFolder), sites, streamFiles }
}

/** Names such as `_` and `localhost` match no visitor. */
const isHostPattern = (name: string): boolean => /^(~[^\p{C}]+|[\w*-]*\.[\w.*-]+)$/u.test(name)

function parseFile(file: string, text: string): Directive[] {
  const open: Directive[][] = [[]]
  let words: string[] = []
  let start = 0
  for (const { 0: token, index } of text.matchAll(tokenPattern)) {
    if (token.startsWith('#')) continue
    if (words.length === 0) start = text.lastIndexOf('\n', index) + 1
    if (!'{};'.includes(token)) {
      words.push(token)
      continue
    }
    const end = text.indexOf('\n', index)
    const directive = { file, words, lines: text.slice(start, end === -1 ? undefined : end), block: [] }
    words = []
    if (token !== '}') open.at(-1)!.push(directive)
    if (token === '{') open.push(directive.block)
    if (token === '}' && open.length > 1) open.pop()
  }
  return open[0]!
}

function parseListen({ file, words, lines }: Directive): Listen[] {
  const place = unquoted(words[1] ?? '')
  if (place.startsWith('unix:') || words.includes('quic')) return []
  const written = { file, options: words.slice(2), lines }
  if (/^\d+$/.test(place)) return [{ ...written, address: '*', port: Number(place) }]
  const [, address = place, port = 80] = /^(.*):(\d+)$/.exec(place) ?? []
  return [{ ...written, address: address === '0.0.0.0' ? '*' : address, port: Number(port) }]
}
