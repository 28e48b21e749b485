// Lists the fields of a valibot schema as terms such as `response.members[].host=string!`; `!` means required.

import type { Schema } from '../../base/schema.ts'
import { coreOf, type Part, partsOf } from '../manual/schema-parts.ts'

/** A string in place of a schema is a media type. A field with several types has a term for each. */
export function fieldsOf(schema: Schema | string | undefined, path: string): string[] {
  if (schema === undefined) return []
  if (typeof schema === 'string') return [`${path}=${schema.replaceAll(' ', '')}`]
  return [...new Set(termsOf(schema, path, false))]
}

function termsOf(schema: Part, path: string, isRequired: boolean): string[] {
  const { type, entries = {}, item, value, options, literal } = coreOf(schema)
  const term = (text: unknown): string => `${path}=${`${text}`.replaceAll(' ', '_')}${isRequired ? '!' : ''}`
  if (options !== undefined)
    return options.flatMap(one => (typeof one === 'object' ? termsOf(one, path, isRequired) : term(one)))
  if (type === 'literal') return [term(literal)]
  return [
    term(type.replace(/^(strict|loose)_/, '')),
    ...(item === undefined ? [] : termsOf(item, `${path}[]`, false)),
    ...(value === undefined ? [] : termsOf(value, `${path}.*`, false)),
    ...Object.entries(entries).flatMap(([name, field]) =>
      termsOf(field, `${path}.${name}`, !isOptional(field)),
    ),
  ]
}

const isOptional = (field: Part): boolean => partsOf(field).some(({ type }) => /optional|nullish/.test(type))
