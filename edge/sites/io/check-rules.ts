// Validates the rules of a site (`_redirects`, `_headers`, `_proxy.json`) before it is published or served: the
// publisher sees an error in them, not the visitor.
//
// The rule files are parsed as an edge parses them, and redirects are followed through the folder, which also finds
// redirect loops and rewrites to missing files. All errors are reported at once, each with file and line.

import { join } from 'node:path'
import { fileText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { fileLimits, readBytes } from '../../../base/io/file.ts'
import { csvNote, looksLikeCsv } from '../../../base/text/csv.ts'
import { checkProxySettings } from '../check-proxy-settings.ts'
import { checkedFiles, findingText, mistakesIn } from '../file-mistakes.ts'
import { proxyFileName } from '../proxy-file.ts'
import { findRedirectLoops } from '../redirect-loops.ts'
import type { LineError } from '../redirects.ts'
import { type RuleError, type RuleFile, readRules, ruleFiles, type SiteRules } from '../rule-files.ts'
import { restricts } from '../unguarded-rewrites.ts'

const shownMax = 100

/** Files in which other hosts look for rules. */
const otherRuleFiles = [
  'netlify.toml',
  'vercel.json',
  'vercel.toml',
  'now.json',
  'firebase.json',
  'staticwebapp.config.json',
  'web.config',
  '_routes.json',
]

/**
 * `files` are the paths that the site will have, joined by '/'. Throws Fault config/invalid with a line
 * `FILE:LINE: WHAT` for each error, or config/unreadable. `isTeam` is called if rules restrict access.
 */
export async function checkRules(
  folder: string,
  files: ReadonlySet<string>,
  generated?: ReadonlyMap<string, Uint8Array>,
  isTeam: () => Promise<boolean> = async () => false,
): Promise<CheckedRules> {
  const published = checkedFiles.filter(name => files.has(name))
  const read = async (name: string) =>
    (await readBytes(join(folder, name), fileLimits.json)) ?? new Uint8Array()
  const given = await Promise.all(
    published.map(async name => [name, generated?.get(name) ?? (await read(name))] as const),
  )
  const { rules, errors, notes } = readRules(Object.fromEntries(given), { keepsValidLines: true })
  const loops = findRedirectLoops(rules.redirects, segments => isServed(files, segments.join('/')))
  const inFile = (file: RuleFile, found: readonly LineError[]) => found.map(one => ({ file, ...one }))
  const proxy = checkProxySettings(rules, files, rules.proxy?.file.access.some(restricts) && (await isTeam()))
  const inProxyFile = (what: string): RuleError => ({ file: proxyFileName, line: 0, what })
  const all = [...errors, ...inFile('_redirects', loops.errors), ...proxy.errors.map(inProxyFile)].sort(
    byLine,
  )
  const texts = given.map(([file, bytes]) => [file, fileText(bytes)] as const)
  if (all.length > 0) {
    const tables = texts.filter(
      ([name, text]) =>
        !name.endsWith('.json') && looksLikeCsv(text) && errors.some(({ file }) => file === name),
    )
    throw new Fault(
      'config/invalid',
      [...listOf(all), ...tables.map(([file]) => `${file}: ${csvNote}`)].join('\n'),
    )
  }
  const mistakes = texts.flatMap(([file, text]) => mistakesIn(file, text).map(one => ({ file, ...one })))
  const overlaps = inFile('_headers', rules.headers.overlaps())
  const allNotes = [
    ...notes,
    ...inFile('_redirects', loops.notes),
    ...overlaps,
    ...mistakes.filter(({ isMinor }) => isMinor),
    ...proxy.notes.map(inProxyFile),
  ].sort(byLine)
  return {
    ...rules,
    notes: [...listOf(allNotes), ...withoutEffect(files)],
    mistakes: listOf(mistakes.filter(({ isMinor }) => !isMinor)),
  }
}

const similarNames = ruleFiles.map(
  rule => [rule, new RegExp(`^_?${rule.slice(1)}$|^${rule}(\\.txt|c)$`, 'i')] as const,
)

/** Files that look like rules but are published as any other file. */
function withoutEffect(files: ReadonlySet<string>): string[] {
  const misnamed = [...files].flatMap(name => {
    const [meant] = similarNames.find(([rule, similar]) => name !== rule && similar.test(name)) ?? []
    return meant === undefined ? [] : `${name} has no effect: rename it to ${meant}`
  })
  const program = [...files].find(name => name === '_worker.js' || /^functions\/.*\.m?js$/.test(name))
  const functions =
    program === undefined || files.has('_functions.json')
      ? []
      : [`${program} runs only if you add a file _functions.json with the content {}`]
  const migrations =
    files.has('_functions.json') && [...files].some(name => /^migrations\/[^/]+\.sql$/.test(name))
      ? [
          'migrations/ is public unless .inxtignore lists it. In a plain folder, only `inxt db migrate` applies it',
        ]
      : []
  const others = otherRuleFiles
    .filter(name => files.has(name) && !(name === '_routes.json' && files.has('_functions.json')))
    .map(name => `${name} has no effect here: write its rules in _redirects and _headers`)
  return [...misnamed, ...functions, ...migrations, ...others]
}

export interface CheckedRules extends SiteRules {
  /** Skipped lines and other warnings, with file and line. */
  readonly notes: readonly string[]
  /** Valid lines that cannot do what was meant. */
  readonly mistakes: readonly string[]
}

type Finding = LineError & { readonly file: string }

function byLine(a: Finding, b: Finding): number {
  return a.file === b.file ? a.line - b.line : a.file < b.file ? 1 : -1
}

/** One line for the publisher: the number of rules, and the other hosts that will receive requests of visitors. */
export function rulesText({ redirects, headers, proxy }: SiteRules): string {
  const parts = [
    [redirects.rules.length, 'rule in _redirects', 'rules in _redirects'],
    [headers.blocks, 'path in _headers', 'paths in _headers'],
    [proxy?.file.cache.length ?? 0, 'cache rule', 'cache rules'],
    [proxy?.file.access.length ?? 0, 'access rule', 'access rules'],
  ] as const
  const counts = parts
    .filter(([count]) => count > 0)
    .map(([count, one, many]) => `${count} ${count === 1 ? one : many}`)
  const origins = redirects.origins.length === 0 ? [] : [`answers from ${redirects.origins.join(', ')}`]
  return [...counts, ...origins].join(', ')
}

function isServed(files: ReadonlySet<string>, path: string): boolean {
  const names = path === '' ? ['index.html'] : [path, `${path}.html`, `${path}/index.html`]
  return names.some(name => files.has(name))
}

function listOf(all: readonly Finding[]): string[] {
  const shown = all.slice(0, shownMax).map(one => findingText(one.file, one))
  return all.length > shownMax ? [...shown, `and ${all.length - shownMax} more`] : shown
}
