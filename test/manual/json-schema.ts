// Converts valibot's schemas to JSON Schema 2020-12. Checks that only code can express are left out.

import { coreOf, type Part, partsOf } from './schema-parts.ts'

export type JsonSchema = { readonly [keyword: string]: unknown }

export const isOptional = (schema: Part): boolean =>
  partsOf(schema).some(({ type }) => type === 'optional' || type === 'nullish')

/** Collects the objects that it meets, so that each is written once. */
export class JsonSchemas {
  readonly named: Record<string, JsonSchema> = {}
  readonly #names = new Map<string, string>()
  readonly #converted = new Map<Part, JsonSchema>()

  /** Describes JSON as it is sent. A new object is named after `name`. */
  ofJson(schema: Part, name: string): JsonSchema {
    const parts = partsOf(schema)
    const end = parts.findIndex(({ type }) => type === 'transform')
    const sent = end < 0 ? parts : parts.slice(0, end)
    return this.#convert(parts, sent, name)
  }

  /** Describes what the text of a parameter means, such as a number. */
  ofParameter(schema: Part, name: string): JsonSchema {
    const parts = partsOf(schema)
    const start = parts.indexOf(coreOf(schema))
    return this.#convert(parts, parts.slice(start), name)
  }

  #convert(all: readonly Part[], parts: readonly Part[], name: string): JsonSchema {
    const core = parts.findLast(({ kind }) => kind === 'schema')!
    const plain = this.#converted.get(core) ?? this.#ofCore(core, name)
    this.#converted.set(core, plain)
    const checked = Object.assign({}, plain, ...parts.map(part => keywordsOf(part, core)))
    const isNullable = all.some(({ type }) => type === 'nullable' || type === 'nullish')
    const usual = all.find(part => part.default !== undefined)?.default
    return {
      ...(isNullable ? { anyOf: [checked, { type: 'null' }] } : checked),
      description: all.findLast(({ type }) => type === 'description')?.description,
      default: typeof usual === 'function' || usual === '' ? undefined : typedAs(core, usual),
    }
  }

  #ofCore(core: Part, name: string): JsonSchema {
    const { type, item, value, options = [] } = core
    switch (type) {
      case 'string':
      case 'number':
      case 'boolean':
      case 'null':
        return { type }
      case 'unknown':
      case 'custom':
        return {}
      case 'literal':
        return { const: core.literal }
      case 'picklist':
        // With a fallback, a later release may send other words.
        return core.fallback === undefined ? { enum: options } : { type: 'string', examples: options }
      case 'array':
        return { type, items: this.ofJson(item!, name) }
      case 'record':
        return { type: 'object', additionalProperties: this.ofJson(value!, name) }
      case 'union':
      case 'variant':
        return { anyOf: options.map(option => this.ofJson(option as Part, name)) }
      case 'object':
      case 'strict_object':
        return this.#reference(this.#ofObject(core), name)
      default:
        throw new Error(`add valibot's type "${type}" to test/manual/json-schema.ts`)
    }
  }

  #ofObject({ type, entries }: Part): JsonSchema {
    const fields = Object.entries(entries!)
    const required = fields.flatMap(([name, field]) => (isOptional(field) ? [] : name))
    return {
      type: 'object',
      properties: Object.fromEntries(fields.map(([name, field]) => [name, this.ofJson(field, name)])),
      required: required.length > 0 ? required : undefined,
      additionalProperties: type === 'strict_object' ? false : undefined,
    }
  }

  #reference(schema: JsonSchema, wanted: string): JsonSchema {
    const name = this.#names.getOrInsertComputed(JSON.stringify(schema), () => {
      const stem = wanted[0]!.toUpperCase() + wanted.slice(1)
      let free = stem
      for (let number = 2; free in this.named; number++) free = `${stem}${number}`
      this.named[free] = schema
      return free
    })
    return { $ref: `#/components/schemas/${name}` }
  }
}

/** The default of a parameter is written as its text. */
const typedAs = ({ type }: Part, value: unknown): unknown =>
  type === 'number' && typeof value === 'string' ? Number(value) : value

function keywordsOf({ type, requirement }: Part, core: Part): JsonSchema {
  const [min, max] = core.type === 'array' ? ['minItems', 'maxItems'] : ['minLength', 'maxLength']
  switch (type) {
    case 'integer':
    case 'safe_integer':
      return { type: 'integer' }
    case 'min_value':
      return { minimum: requirement }
    case 'max_value':
      return Number.isFinite(requirement) ? { maximum: requirement } : {}
    case 'min_length':
      return { [min]: requirement }
    case 'max_length':
      return { [max]: requirement }
    case 'length':
      return { [min]: requirement, [max]: requirement }
    case 'regex': {
      const { source, flags } = requirement as RegExp
      return flags === '' || flags === 'u' ? { pattern: source } : {}
    }
    default:
      return {}
  }
}
