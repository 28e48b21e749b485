// Decides which names of a folder belong to the site that is published or served from it.
//
// Hidden names are left out, except .well-known (RFC 8615), which has to be public. Names that usually contain secrets
// are left out even if hidden names are included; only `include` publishes them, one by one. An ignore file has the
// syntax of .gitignore.

import { readFileSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import createIgnoreList from 'ignore'
import { fileText } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { fileLimits, isSystemError, tooLarge, unreadable } from '../../base/io/file.ts'
import { ignoreMistake, withoutTrailingSpace } from '../ignore-mistake.ts'
import { isSqliteFile } from './sqlite-files.ts'

export interface SelectionOptions {
  /** Includes names that begin with a dot. */
  readonly hidden?: boolean
  /** Paths within the folder that are always included. */
  readonly include?: readonly string[]
  /** Patterns in .gitignore syntax, in addition to the ignore file. */
  readonly ignore?: readonly string[]
  /** Patterns of files to exclude without a report, such as server code. */
  readonly omitted?: readonly string[]
  /** Real paths of files bundled into the functions. They are published only if a page refers to them. */
  readonly bundled?: readonly string[]
  /** Files to add to the site, replacing any with the same path. */
  readonly generated?: ReadonlyMap<string, Uint8Array>
  /** Whether the folder is untrusted, so that its functions may import only its own files. */
  readonly isConfined?: boolean
}

export type SkipReason = 'hidden' | 'secret' | 'ignored'

export interface Candidate {
  /** Relative to the folder, separated by '/'. */
  readonly path: string
  /** Target of a symbolic link; otherwise equal to `path`. */
  readonly target: string
  readonly isFolder: boolean
  /** File to read the content from. */
  readonly source: string
  readonly sizeBytes: number
}

export interface Selection {
  isIncluded(path: string): boolean
  isOmitted(path: string): boolean
  /** Returns true for a folder that contains an included path. */
  leadsToIncluded(path: string): boolean
  /** Returns undefined for a name that belongs to the site. */
  reasonToSkip(candidate: Candidate): SkipReason | undefined
}

export const ignoreFile = '.inxtignore'
/** An ignore file can include them again, such as `!node_modules/`. */
const ignoredByDefault = ['node_modules/', '.DS_Store', 'Thumbs.db', 'desktop.ini', ignoreFile]
/** Expo exports the fonts and images of packages below this folder. */
const packageAssets = 'assets/node_modules/'

const secretNames = new RegExp(
  [
    String.raw`^\.env(\..*)?$|\.env$`,
    String.raw`^\.(git|hg|svn|bzr|ssh|gnupg|aws|azure|gcloud|docker|kube|inxt(-aside)?|terraform|vault-token)$`,
    String.raw`^\.(npmrc|yarnrc(\.yml)?|pypirc|netrc|pgpass|my\.cnf|htpasswd|git-credentials|s3cfg|boto)$`,
    String.raw`^\.dev\.vars(\..*)?$`,
    String.raw`^\.[a-z]*_history$`,
    '^id_(rsa|dsa|ecdsa|ed25519)(_sk)?$',
    String.raw`\.(p12|pfx|jks|keystore|ppk|kdbx)$`,
    '^utc--.*--[0-9a-f]{40}$',
    String.raw`^env\.(local|dev|development|staging|prod|production)$`,
    String.raw`\.(tfstate((\.\d+)?\.backup|\.json)?|tfvars(\.json)?)$|(^|\.)tfplan$`,
    String.raw`^wp-config\.(php(\.txt)?|bak|old)$`,
    String.raw`^(backup|dump)\.(sql|rdb)$|^db\.sqlite3$`,
  ].join('|'),
  'i',
)
/** Editors and people name a copy by an ending. */
const originalOf = (name: string): string => name.replace(/(~|\.(bak|backup|old|orig|save|swp))$/i, '')
export const isSecretName = (name: string): boolean =>
  secretNames.test(name) || secretNames.test(originalOf(name))

/** Such a file may also contain a public certificate, a presentation or data, so its content decides. */
const mayBePrivateKey = /\.(pem|key|private|asc|json)$|(^|\/)[^./]+$/i
/** Larger files are not keys. */
const keyFileBytesMax = 64 * 1024
/** Matches PEM and OpenPGP keys, BIND keys, and Ethereum wallets. */
const privateKeyMark = /-----BEGIN [A-Z ]*PRIVATE KEY( BLOCK)?-----|^Private-key-format: |"kdfparams"\s*:/

const packedDump = /\.(sql\.((tar\.)?(br|gz|bz2|xz|zst)|tgz|zip|7z)|(pg)?dump(\.gz)?)$/i
/** Nobody writes a larger file by hand. */
const handwrittenBytesMax = 1024 * 1024
const rowsMark = /(^|;)[ \t]*(INSERT\s|REPLACE\s+INTO\b)|\bFROM stdin;/im

/**
 * Returns whether a file is secret, or the pattern that its text has if so. A schema has no rows, and a page that a
 * crawler has saved as `index.php` has no code.
 */
export function secretMarkOf(copy: string, sizeBytes: number): RegExp | boolean {
  const path = originalOf(copy)
  if (/\.(my|p)?sql$/i.test(path)) return sizeBytes > handwrittenBytesMax || rowsMark
  if (/\.(php\d?|phtml|inc)$/i.test(path)) return sizeBytes <= handwrittenBytesMax && /<\?(php\b|=|\s)/i
  if (packedDump.test(path)) return true
  return sizeBytes <= keyFileBytesMax && mayBePrivateKey.test(path) && privateKeyMark
}

function hasSecretContent({ target, sizeBytes, source }: Candidate): boolean {
  const mark = secretMarkOf(target, sizeBytes)
  return typeof mark === 'boolean' ? mark : mark.test(fileText(readFileSync(source)))
}

/** Checks the target too: a link with a harmless name would publish a secret otherwise. */
function createSecretCheck(): (candidate: Candidate) => boolean {
  /** Files come folder by folder, so the names of the folders are tested once for all of their files. */
  let last = { folder: '', isSecret: false }
  const isInSecretFolder = (folder: string): boolean => {
    if (folder !== last.folder) last = { folder, isSecret: folder.split('/').some(isSecretName) }
    return last.isSecret
  }
  return candidate => {
    const { path, target, isFolder } = candidate
    const name = nameOf(target)
    if (isSecretName(name) || isInSecretFolder(target.slice(0, target.length - name.length))) return true
    if (path !== target && isSecretName(nameOf(path))) return true
    return !isFolder && hasSecretContent(candidate)
  }
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

/** The library tests every pattern for each path. Sites without patterns of their own need one comparison. */
function createIgnoreCheck(patterns: readonly string[], ignoreText: string): (path: string) => boolean {
  if (patterns.length === 0 && ignoreText === '') {
    const names = new Set(ignoredByDefault.map(name => name.toLowerCase()))
    return path =>
      path !== packageAssets &&
      names.has(path.slice(path.lastIndexOf('/', path.length - 2) + 1).toLowerCase())
  }
  const ignore = createIgnoreList()
    .add(ignoredByDefault)
    .add(`!/${packageAssets}`)
    .add([...patterns, ...ignoreText.split('\n')].map(withoutTrailingSpace))
  return path => ignore.ignores(path)
}

/** Faults: config/unreadable and config/invalid for an ignore file that cannot be read or is not in UTF-8. */
export function createSelection(folder: string, options: SelectionOptions): Selection {
  const { hidden = false, include = [], ignore: patterns = [], omitted = [] } = options
  const omissions = createIgnoreList({ ignorecase: false, allowRelativePaths: true }).add(omitted)
  const isIgnored = createIgnoreCheck(patterns, readIgnoreFile(folder))
  const isSecret = createSecretCheck()
  const included = new Set(include.map(path => path.replace(/^(\.?\/)+|\/+$/g, '')))
  // Naming the folder is enough, because builds give a database a new name with each change.
  const isWithheldDatabase = ({ path, isFolder, source, sizeBytes }: Candidate): boolean =>
    !isFolder && isSqliteFile(source, sizeBytes) && !included.has(posix.dirname(path))
  const otherReason = ({ path, isFolder }: Candidate): SkipReason | undefined => {
    const isInIncluded = included.size > 0 && [...included].some(one => path.startsWith(`${one}/`))
    if (!isInIncluded && isIgnored(isFolder ? `${path}/` : path)) return 'ignored'
    const name = nameOf(path)
    return !hidden && name.startsWith('.') && name !== '.well-known' ? 'hidden' : undefined
  }
  return {
    isIncluded: path => included.has(path),
    isOmitted: path => omitted.length > 0 && omissions.ignores(path),
    reasonToSkip(candidate) {
      try {
        return isSecret(candidate) || isWithheldDatabase(candidate) ? 'secret' : otherReason(candidate)
      } catch (cause) {
        // A file that is left out anyway may be locked, or gone. One without permission cannot be published either.
        const reason = otherReason(candidate)
        if (reason !== undefined || (isSystemError(cause) && cause.code === 'EACCES')) return reason
        throw unreadable(candidate.source, cause)
      }
    },
    leadsToIncluded: path => [...included].some(one => one.startsWith(`${path}/`)),
  }
}

export interface MistypedPattern {
  readonly pattern: string
  /** Begins with the place of the pattern. */
  readonly what: string
}

/** Returns the patterns that would not leave out what they are meant to. Faults as `createSelection`. */
export function ignoreMistakes(folder: string, { ignore = [] }: SelectionOptions): MistypedPattern[] {
  const lines = readIgnoreFile(folder).split('\n')
  return [...lines, ...ignore].flatMap((pattern, i) => {
    const what = ignoreMistake(pattern)
    const place = i < lines.length ? `${ignoreFile}:${i + 1}` : 'ignore'
    return what === undefined ? [] : { pattern, what: `${place}: ${what}` }
  })
}

function readIgnoreFile(folder: string): string {
  const file = join(folder, ignoreFile)
  const text = fileText(contentOf(file))
  // Patterns in another encoding would match nothing.
  if (/[\0\ufffd]/.test(text))
    throw new Fault('config/invalid', `${file} is not in UTF-8: save it in this encoding`)
  return text.replace(/\r\n?/g, '\n')
}

function contentOf(file: string): Buffer {
  try {
    const stats = statSync(file)
    if (stats.size > fileLimits.text) throw tooLarge(file, fileLimits.text)
    // A pipe or a device would never end.
    return stats.isFile() || stats.isDirectory() ? readFileSync(file) : Buffer.alloc(0)
  } catch (cause) {
    if (cause instanceof Fault) throw cause
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return Buffer.alloc(0)
    throw unreadable(file, cause)
  }
}
