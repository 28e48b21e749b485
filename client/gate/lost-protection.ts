// Finds protection that a site had at its former host, and would lack here. It stops a site that is live already, too.

import { basename, dirname, join } from 'node:path'
import createIgnoreList from 'ignore'
import { fileText } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { readOptionalText } from '../../base/io/file.ts'
import { keepLastKey, parseJsonText } from '../../base/text/json-with-comments.ts'
import type { FolderScan } from '../../content/io/scan-folder.ts'
import { cloudflareScript, vercelFiles } from '../project/host-files.ts'
import type { Flaw } from './flaw.ts'

export interface LostProtection {
  /** File or key that gave the protection. An exception names it. */
  readonly name: string
  readonly what: string
  readonly advice: string
}

export interface FormerHost {
  /** Protection that the readers of the project have found and cannot keep. */
  readonly lostProtections?: readonly LostProtection[] | undefined
  /** Paths of files with rules that no reader applies. They need not exist. */
  readonly unreadRules?: readonly string[] | undefined
}

/** Whether the text of a file withholds any of these paths, which are relative to its folder. */
type Restricts = (text: string, paths: readonly string[]) => boolean

const restrictions = new Map<string, Restricts>([
  ['.htaccess', restrictsAtApache],
  ['_redirects', text => /\s4\d\d!\s.*\bcountry=/i.test(text)],
  ['firebase.json', restrictsAtFirebase],
  [
    'netlify.toml',
    text => /\b(role\s*=|basic-auth|edge_functions\s*\]|status\s*=\s*4(?!04)|force\s*=\s*true)/i.test(text),
  ],
  ...[...vercelFiles, 'now.json'].map(file => [file, restrictsAtVercel] as const),
  [cloudflareScript, text => /\brunWorkerFirst\b/.test(text)],
  [
    'web.config',
    text => /<(authorization|ipSecurity|hiddenSegments|(basic|windows)Authentication)\b/i.test(text),
  ],
  [
    'staticwebapp.config.json',
    text =>
      /"(allowedRoles"\s*:\s*\[(?![^\]]*"anonymous")|allowedIpRanges"|requiredHeaders")/i.test(text) ||
      /\{(?=[^{}]*"route"\s*:\s*"(?!\/\.auth\/))[^{}]*"statusCode"\s*:\s*"?4/.test(text),
  ],
])
const securityHeader = /content-security-policy|x-frame-options|x-robots-tag/i

export function flawOf({ name, what, advice }: LostProtection): Flaw {
  return { check: 'lost-protection', what, paths: [name], advice, isCertain: true, isIn: async () => false }
}

export async function findLostProtection(
  folder: string,
  scan: FolderScan,
  { lostProtections = [], unreadRules = [] }: FormerHost,
): Promise<Flaw[]> {
  const paths = [...scan.files.keys()]
  const skipped = scan.skipped.filter(({ reason }) => reason === 'hidden').map(({ path }) => path)
  const own = [...paths, ...skipped].filter(path => restrictions.has(basename(path)))
  // Only Apache and IIS read rules in subfolders.
  const applying = own.filter(path => !path.includes('/') || /\.(htaccess|config)$/.test(path))
  const files = [
    ...unreadRules.map(file => [basename(file), file] as const),
    ...applying.map(path => [path, join(folder, path)] as const),
  ]
  const found = new Map<string, LostProtection>()
  for (const [name, file] of files) {
    const generated = scan.files.get(name)?.content
    const whole = generated ? fileText(generated) : await readOptionalText(file).catch(withoutFault)
    const text = (whole ?? '').replace(/^\s*#.*/gm, '')
    const prefix = name.includes('/') ? `${dirname(name)}/` : ''
    const below = paths.flatMap(path => (path.startsWith(prefix) ? path.slice(prefix.length) : []))
    if (below.length > 0 && restrictions.get(basename(name))!(text, below))
      found.set(name, {
        name,
        what: 'Edges ignore the rules by which this file withholds pages',
        advice: 'Leave those pages out with .inxtignore, or protect them in _proxy.json.',
      })
    else if (securityHeader.test(text) && !scan.files.has('_headers'))
      found.set(name, {
        name,
        what: 'Edges ignore the security headers of this file',
        advice: 'Write them in _headers.',
      })
  }
  return [...lostProtections, ...found.values()].map(flawOf)
}

/** Many templates deny backups and dotfiles, which matters only if the site has any. */
function restrictsAtApache(text: string, paths: readonly string[]): boolean {
  const denials = [
    /^\s*(require\s+(?!\s|all\s+granted)|deny\s+from|redirect(match)?\s+40[13]\b)/im,
    /^\s*order\s+allow,\s*deny(?![^<]*allow\s+from\s+all)/im,
  ]
  const matches = (source: string, texts: readonly string[]): boolean => {
    try {
      const expression = new RegExp(source.replace('(?i)', ''), 'i')
      return texts.some(one => expression.test(one))
    } catch {
      return true
    }
  }
  const names = paths.map(path => basename(path))
  const sections = /<Files(Match|\s+~)?\s+["']?(.*?)["']?>.*?<\/Files(?:Match)?>/gis
  const applying = text.replace(sections, (whole, isExpression, pattern: string) => {
    const source = isExpression ? pattern : `^${pattern.replaceAll('.', '\\.').replace(/[*?]/g, '.*')}$`
    return matches(source, names) ? whole : ''
  })
  const forbidding = applying.matchAll(
    /^\s*RewriteRule\s+"?(\S+?)"?\s+\S+\s+\[(?:[^\]]*,)?(?:F|R=40[13])[,\]]/gim,
  )
  return (
    denials.some(denial => denial.test(applying)) ||
    [...forbidding].some(([, source]) => matches(source!, paths))
  )
}

/** Vercel's redirects take precedence over files. Takes JSON, TOML or a script. */
function restrictsAtVercel(text: string, paths: readonly string[]): boolean {
  if (/\b(has|missing|mitigate|proxy)("?\s*:|\s*=|\])/.test(text)) return true
  const [, redirects = ''] = /\bredirects\b(.*?)(\b(rewrites|headers)\b|$)/s.exec(text) ?? []
  const folders = redirects.matchAll(/\bsource"?\s*[:=]\s*["']\/([^"':(]+\/)(?::\w+[*+]|\(\.[*+]\))["']/g)
  return [...folders].some(([, folder]) => paths.some(path => path.startsWith(folder!)))
}

/** Firebase uploads no file that `ignore` matches, and its redirects take precedence over files. */
function restrictsAtFirebase(text: string, paths: readonly string[]): boolean {
  let hosting: unknown
  try {
    hosting = Object(parseJsonText(text, keepLastKey)).hosting
  } catch {
    return false
  }
  const patterns = [hosting].flat().flatMap(site => {
    const { ignore = [], redirects = [] } = Object(site)
    return [ignore, [redirects].flat().map(rule => Object(rule).source?.replace?.(/:\w+\*?/g, '*'))].flat()
  })
  const list = createIgnoreList({ allowRelativePaths: true }).add(
    patterns.filter(one => typeof one === 'string'),
  )
  return paths.some(path => path !== 'firebase.json' && list.ignores(path))
}
