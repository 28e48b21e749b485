// Changes single values in the text of a settings file. Comments, nesting and the order stay as they are.

import stripJsonComments from 'strip-json-comments'
import { type JsonKey, keysOf } from '../base/text/json-with-comments.ts'
import type { SettingName, Settings } from './all-settings.ts'

const pathOf = ({ parent, name }: JsonKey): string => (parent ? `${pathOf(parent)}.${name}` : name)

/** Returns where the value of each setting stands. `text` is a valid settings file. */
export function valueSpans(text: string): ReadonlyMap<string, JsonKey['span']> {
  const spans = new Map<string, JsonKey['span']>()
  for (const key of keysOf(text)) if (text[key.span[0]] !== '{') spans.set(pathOf(key), key.span)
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
