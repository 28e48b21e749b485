// Asks the resolver's own parsers whether they accept an entry, because one wrong entry invalidates a configuration.

import * as v from 'valibot'
import { isFault } from '../../base/fault.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { foldCase, nameText, parseName, rootName } from '../../resolver/wire/name.ts'
import { readMaster } from '../../resolver/zone/parse-zone-file.ts'
import { line } from '../api/settings.ts'
import { createBlockedNames } from '../filter/blocked-names.ts'
import { readBlockList } from '../filter/parse-block-lists.ts'
import { createMatcher } from '../filter/regular-expressions.ts'

/** Returns a test that adds each rule to one list, so that the limits of a list count too. */
export function createRuleTest(): (rule: string) => boolean {
  const rules = createBlockedNames('', createMatcher())
  return rule => v.is(line, rule) && runToEnd(readBlockList(rule, rules)).firstInvalid === undefined
}

/** A rule has no room for slashes and spaces, so they are written by their codes. */
export function expressionRule(expression: string): string {
  const codes: Record<string, string> = { '/': '\\x2f', ' ': '\\x20' }
  return `/${expression.replace(/\\?(.)/g, (whole, character: string) => codes[character] ?? whole)}/`
}

export function isRecord(text: string): boolean {
  if (!v.is(line, text)) return false
  const bytes = Buffer.from(`${text}\n`).toString('latin1')
  const { records, errors } = readMaster(bytes, { origin: rootName, file: '', defaultTtlS: 60 })
  return records.length === 1 && errors.length === 0
}

/** Returns the name in lower-case ASCII, without the final dot. The first label may be an asterisk. */
export function hostNameIn(text: string): string | undefined {
  try {
    const name = nameText(foldCase(parseName(text))).slice(0, -1)
    return /^(\*\.)?[\w-]+(\.[\w-]+)*$/.test(name) ? name : undefined
  } catch (error) {
    if (!isFault(error, 'name/invalid')) throw error
    return undefined
  }
}
