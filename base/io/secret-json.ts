// Parses a JSON file that a person wrote and that contains passwords.

import { Fault } from '../fault.ts'
import { isObject } from '../is-object.ts'
import { keepLastKey, lineOfJsonError, parseJsonText } from '../text/json-with-comments.ts'

/** The Fault config/invalid names the line. The parser's own error is dropped, because it quotes the text. */
export function parseSecretJson(text: string, file: string): Record<string, unknown> {
  let json: unknown
  try {
    json = parseJsonText(text, keepLastKey)
  } catch {
    const cause = text.trim() === '' ? 'the file is empty' : 'invalid JSON'
    throw new Fault('config/invalid', `${file}:${lineOfJsonError(text)}: ${cause}`)
  }
  if (isObject(json)) return json
  throw new Fault('config/invalid', `${file}:1: must be a JSON object`)
}
