// Checks JSON from outside against valibot schemas, and derives types from them.

import * as v from 'valibot'
import { Fault, type FaultCode } from './fault.ts'
import { jsonValue } from './json-value.ts'

export type Schema = v.GenericSchema

type DeepReadonly<T> = T extends Uint8Array
  ? T
  : T extends string | number | bigint | boolean | null | undefined
    ? T
    : unknown extends T
      ? T
      : { readonly [Key in keyof T]: DeepReadonly<T[Key]> }

/** The value that a schema returns. */
export type Infer<S extends Schema> = DeepReadonly<v.InferOutput<S>>
/** The value that a schema accepts. */
export type InferInput<S extends Schema> = DeepReadonly<v.InferInput<S>>

/** Adds the sentence that openapi.json shows for a field. */
export function about<S extends Schema>(schema: S, description: string) {
  return v.pipe(schema, v.description(description))
}

export const nonNegative = v.pipe(v.number(), v.finite(), v.minValue(0))
export const wholeNumber = v.pipe(v.number(), v.safeInteger(), v.minValue(0))

/** `0x` and the bytes in lower-case hexadecimal digits. */
export function hex(bytes: number) {
  const digits = 2 * bytes
  return v.pipe(
    v.string(),
    v.regex(new RegExp(`^0x[0-9a-f]{${digits}}$`), `must be 0x and ${digits} hex digits`),
  )
}

/** One of the known values. A value that a newer release added is read as `fallback`. */
export function knownWord<const Word extends string>(words: readonly Word[], fallback: NoInfer<Word>) {
  return v.pipe(v.string(), v.fallback(v.picklist(words), fallback))
}

export const listUpTo = <S extends Schema>(item: S, lengthMax: number) =>
  v.pipe(v.array(item), v.maxLength(lengthMax))

/** An object with any number of keys. `v.record` would silently drop the keys "constructor" and "prototype". */
export function recordOf<Value>(
  key: v.GenericSchema<string>,
  value: v.GenericSchema<Value>,
): v.GenericSchema<Record<string, Value>> {
  const isValid = (input: unknown): boolean =>
    typeof input === 'object' &&
    input !== null &&
    !Array.isArray(input) &&
    Object.entries(input).every(entry => v.is(key, entry[0]) && v.is(value, entry[1]))
  return v.custom<Record<string, Value>>(isValid, 'has an invalid key or value')
}

const shownMax = 200

/** Returns the checked value, or throws a Fault that names `subject` and the first wrong field. */
export function parse<S extends Schema>(
  schema: S,
  value: unknown,
  code: FaultCode,
  subject: string,
): Infer<S> {
  const result = v.safeParse(schema, value, { abortEarly: true, message: explain })
  if (result.success) return result.output as Infer<S>
  const [issue] = result.issues
  const path = v.getDotPath(issue)?.slice(0, shownMax)
  // People type such input into forms and options, and have never seen its structure.
  const field = path && (code === 'input/invalid' ? fieldInWords(issue) : `"${path}"`)
  throw new Fault(code, `${subject}${field ? `: ${field}` : ''} ${issue.message}`)
}

/** Returns `"name" of entry 3 of "clients"` for the path `settings.clients.2.name`. */
function fieldInWords({ path }: v.BaseIssue<unknown>): string {
  const words = path!.flatMap(({ key }, i) => {
    if (typeof key === 'number') return `entry ${key + 1}`
    return typeof path![i + 1]?.key === 'string' ? [] : `"${`${key}`.slice(0, shownMax)}"`
  })
  return words.reverse().join(' of ')
}

/** Like `parse`, for the text of JSON. */
export function parseJson<S extends Schema>(
  schema: S,
  text: string,
  code: FaultCode,
  subject: string,
): Infer<S> {
  return parse(schema, jsonValue(text, code, subject), code, subject)
}

const typeNames: Readonly<Record<string, string>> = {
  array: 'a list',
  boolean: 'true or false',
  number: 'a number',
  object: 'an object',
  record: 'an object',
  string: 'a string',
}

/** The wrong value is never quoted, because it may be large or secret. */
export function explain({ kind, type, input, expected, requirement }: v.BaseIssue<unknown>): string {
  if (kind === 'schema' && input === undefined) return 'is missing'
  if (kind === 'schema') return `must be ${typeNames[type] ?? expected}`
  const unit = typeof input === 'string' ? 'characters' : 'entries'
  if (type === 'max_length') return `must have at most ${requirement} ${unit}`
  if (type === 'min_length')
    return requirement === 1 ? 'must not be empty' : `must have at least ${requirement} ${unit}`
  if (type === 'min_value') return `must be at least ${requirement}`
  if (type === 'max_value') return `must be at most ${requirement}`
  return type.endsWith('integer') ? 'must be a whole number' : 'is not valid'
}
