// Changes single values in the text of a settings file. Comments, nesting, former names and the order stay as they are.

import stripJsonComments from 'strip-json-comments'
import type { SettingName, Settings } from './all-settings.ts'
import { renamedSettings } from './earlier-releases/renamed-settings.ts'

type Span = readonly [start: number, end: number]

const tokens = /"(?:[^"\\]|\\.)*"|[{}[\]:,]|[^\s"{}[\]:,]+/g

/** Returns where the value of each setting stands, under its present name. `text` is a valid settings file. */
export function valueSpans(text: string): ReadonlyMap<string, Span> {
  const spans = new Map<string, Span>()
  const parents: string[] = []
  let key = ''
  let isValue = false
  // Comments become white space of the same length.
  for (const { 0: token, index } of stripJsonComments(text).matchAll(tokens)) {
    if (token === '{') parents.push(key)
    else if (token === '}') parents.pop()
    else if (isValue) {
      const path = parents.slice(1).concat(key).join('.')
      const name = (renamedSettings as Record<string, string>)[path] ?? path
      spans.set(name, [index, index + token.length])
    } else if (token.startsWith('"')) key = JSON.parse(token)
    isValue = token === ':'
  }
  return spans
}

/** A setting that the file lacks is added at its end. */
export function withSettings(text: string, changes: Partial<Settings>): string {
  let result = text
  for (const name of Object.keys(changes) as SettingName[]) {
    const value = JSON.stringify(changes[name])
    const span = valueSpans(result).get(name)
    result = span ? result.slice(0, span[0]) + value + result.slice(span[1]) : append(result, name, value)
  }
  return result
}

function append(text: string, name: string, value: string): string {
  const plain = stripJsonComments(text)
  const closeAt = plain.lastIndexOf('}')
  const last = plain.slice(0, closeAt).trimEnd()
  const comma = /[{,]$/.test(last) ? '' : ','
  const comments = text.slice(last.length, closeAt).trimEnd()
  return `${text.slice(0, last.length)}${comma}${comments}\n  "${name}": ${value}\n${text.slice(closeAt)}`
}
