// Decides whether a version may be published (docs/design/publishing.md).
//
// The other files of this folder only report findings. Consent to costs, such as --yes, has no effect here.

import createIgnoreList from 'ignore'
import { Fault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { printableText } from '../../base/text/printable-text.ts'
import type { Ask, AsksFirst, ConsentQuestion } from '../operations/question.ts'
import { allowedPatterns, type Check, exceptionErrors, exceptionFor } from './exceptions.ts'

export interface Finding {
  readonly check: Check
  /** Sentence without a full stop. The paths follow it after a colon. */
  readonly what: string
  /** Relative paths. A folder ends with '/'. */
  readonly paths?: readonly string[]
  /** Sentences that say how to correct the mistake. */
  readonly advice: string
  /** Set if the live version has the same flaw, or if the evidence is too weak to stop. */
  readonly isWarning?: boolean
  /** Set if only a person can judge it. Where nobody can be asked, it is a warning. */
  readonly isQuestion?: boolean
  /** Set if an exception should hold for one command only. */
  readonly isTemporary?: boolean
}

export interface GateOptions extends AsksFirst {
  /** Exceptions to the checks before going live, as in `allow` of inxt.json. */
  readonly allow?: readonly string[] | undefined
  /** Called if a check would stop the version. Without it, the answer is no. */
  readonly askToAllow?: Ask<ConsentQuestion> | undefined
  readonly onWarning?: ((text: string) => void) | undefined
}

const exceptionsShown = 5
const kinds: Readonly<Record<Check, string>> = {
  'ignored-files': 'private',
  'image-secrets': 'private',
  'project-root': 'private',
  'lost-protection': 'unprotected',
  'leftover-files': 'incomplete',
  'lfs-pointers': 'incomplete',
  'no-start-page': 'incomplete',
  'unfinished-merge': 'incomplete',
  'changed-immutable': 'faulty',
  'mistyped-rules': 'faulty',
  'older-commit': 'outdated',
  'other-environment': 'meant for another site',
  'renamed-store': 'faulty',
}
const inWorkflow = 'To pass an option, start this workflow by hand, and put it in the input PUBLISH_OPTIONS.'

/** Faults: publish/stopped, input/declined, and input/invalid for an unknown exception. */
export async function passGate(findings: readonly Finding[], options: GateOptions): Promise<void> {
  const { allow = [], askFirst, askToAllow, onWarning } = options
  const errors = exceptionErrors(allow)
  if (errors.length > 0) throw new Fault('input/invalid', errors.join('\n'))
  const open = findings.flatMap(finding => withoutAllowed(finding, allow) ?? [])
  for (const finding of open) if (finding.isWarning) onWarning?.(paragraphOf(finding))
  const stops = open.filter(({ isWarning, isQuestion }) => !isWarning && !isQuestion)
  const questions = open.filter(({ isQuestion }) => isQuestion)
  if (stops.length > 0 || !askFirst) for (const finding of questions) onWarning?.(paragraphOf(finding))
  else if (questions.length > 0 && !(await askFirst(questionAbout(questions))))
    throw new Fault('input/declined', 'The site stays as it is.')
  if (stops.length === 0 || (await askToAllow?.(questionAbout(stops)))) return
  const advice = new Set(stops.map(finding => finding.advice))
  throw new Fault('publish/stopped', stops.map(headlineOf).join('\n'), {
    meaning: `The version seems to be ${kindsOf(stops)}, so the site stays as it is.`,
    hint: [
      ...advice,
      ...(askToAllow ? [] : [howToAllow(stops)]),
      ...('PUBLISH_OPTIONS' in process.env ? [inWorkflow] : []),
    ].join(' '),
  })
}

/** Returns undefined if nothing of the finding remains. */
export function withoutAllowed<Found extends Finding>(
  finding: Found,
  allow: readonly string[],
): Found | undefined {
  if (allow.includes(finding.check)) return undefined
  if (finding.paths === undefined) return finding
  const isAllowed = matcherOf(allowedPatterns(allow, finding.check))
  const paths = finding.paths.filter(path => !isAllowed(path))
  return paths.length > 0 ? { ...finding, paths } : undefined
}

/** `patterns` have the syntax of .gitignore. */
export function matcherOf(patterns: readonly string[]): (path: string) => boolean {
  const list = createIgnoreList({ ignorecase: false, allowRelativePaths: true }).add([...patterns])
  return path => list.ignores(path)
}

function questionAbout(findings: readonly Finding[]): ConsentQuestion {
  return { kind: 'consent', details: findings.map(paragraphOf), text: 'Publish it anyway?' }
}

function kindsOf(stops: readonly Finding[]): string {
  return new Intl.ListFormat('en-GB').format(new Set(stops.map(({ check }) => kinds[check])))
}

function headlineOf({ what, paths }: Finding): string {
  return printableText(paths ? `${what}: ${listed(paths)}` : what)
}

function paragraphOf(finding: Finding): string {
  return `${headlineOf(finding)}. ${printableText(finding.advice)}`
}

/** Without paths, `leftover-files` is an interrupted or undone build. */
function isTemporary({ check, paths, isTemporary: isMarked }: Finding): boolean {
  if (isMarked) return true
  return check === 'older-commit' || check === 'unfinished-merge' || (check === 'leftover-files' && !paths)
}

function howToAllow(stops: readonly Finding[]): string {
  // A permanent exception would let every later mistake through.
  if (stops.some(isTemporary))
    return `If it is intended, add ${[...new Set(stops.map(({ check }) => `--allow ${check}`))].join(' ')}.`
  const entries = stops.flatMap(({ check, paths }) => {
    if (paths === undefined) return check
    return paths.length > exceptionsShown ? `${check}:PATTERN` : paths.map(path => exceptionFor(check, path))
  })
  const list = [...new Set(entries)].map(entry => JSON.stringify(entry)).join(', ')
  return `If it is intended, add "allow": [${list}] to inxt.json, or pass each entry with --allow.`
}
