// The commands of Redis for hashes. A hash is one value, so each change writes all of it.

import { fromUtf8, utf8 } from '../../../../base/bytes.ts'
import type { StoredValue } from '../../../../services/key-value/value-store.ts'
import type { Reply } from '../redis-protocol.ts'
import { floatSum, globOf, inRange, integerOf, RedisError, syntaxError } from './redis-options.ts'
import {
  type CommandContext,
  type CommandRow,
  change,
  hashMetadata,
  keyOf,
  plain,
  type Run,
  typeOf,
  wrongType,
} from './redis-values.ts'

/** Values by field name as a latin1 string, because a Map compares Buffers by identity. */
type Fields = Map<string, Uint8Array>
type ReadonlyFields = ReadonlyMap<string, Uint8Array>

/** HRANDFIELD returns at most this many repeated fields. */
const randomMax = 10_000

const fieldOf = (arg: Buffer | undefined): string => arg!.toString('latin1')
const bytesOf = (field: string): Buffer => Buffer.from(field, 'latin1')

/** Bytes that are not UTF-8 are stored as base64. */
type Stored = string | { readonly base64: string }

const storedOf = (bytes: Uint8Array): Stored =>
  fromUtf8(bytes) ?? { base64: Buffer.from(bytes).toString('base64') }
const bytesIn = (stored: Stored): Buffer =>
  typeof stored === 'string' ? Buffer.from(stored) : Buffer.from(`${stored.base64}`, 'base64')

/** Decoded hashes are cached, because a large hash is often read field by field. */
const decoded = new WeakMap<Uint8Array, ReadonlyFields>()

/** The stored form is a JSON object, or a list of pairs if a field is not UTF-8. */
export function fieldsOf(stored: StoredValue | undefined): ReadonlyFields {
  if (stored === undefined) return new Map()
  if (typeOf(stored) !== 'hash') throw wrongType()
  const known = decoded.get(stored.value!)
  if (known !== undefined) return known
  const fields = parse(stored)
  decoded.set(stored.value!, fields)
  return fields
}

function parse(stored: StoredValue): ReadonlyFields {
  try {
    const parsed: Record<string, Stored> | [Stored, Stored][] = JSON.parse(
      Buffer.from(stored.value!).toString(),
    )
    const entries = Array.isArray(parsed) ? parsed : Object.entries(parsed)
    return new Map(entries.map(([field, value]) => [fieldOf(bytesIn(field)), bytesIn(value)]))
  } catch {
    // A function may write anything under this metadata.
    throw wrongType()
  }
}

export function encodeFields(fields: Fields): Uint8Array {
  const entries = [...fields].map(([field, value]) => [storedOf(bytesOf(field)), storedOf(value)] as const)
  const isText = entries.every(([field]) => typeof field === 'string')
  return utf8(JSON.stringify(isText ? Object.fromEntries(entries) : entries))
}

const read = async ({ values, site }: CommandContext, key: Buffer | undefined): Promise<ReadonlyFields> =>
  fieldsOf(await values.get(site, keyOf(key)))

/** `apply` changes the fields. Nothing is written if it changes none. A hash without fields is deleted. */
const edit = (
  context: CommandContext,
  key: Buffer | undefined,
  apply: (fields: Fields) => { readonly result: Reply; readonly isChanged: boolean },
): Promise<Reply> =>
  change(context, key, current => {
    const fields: Fields = new Map(fieldsOf(current))
    const { result, isChanged } = apply(fields)
    if (!isChanged) return [undefined, result]
    if (fields.size === 0) return [{ ...plain, value: undefined }, result]
    const value = encodeFields(fields)
    decoded.set(value, fields)
    return [{ value, metadata: hashMetadata, expiresAt: current?.expiresAt }, result]
  })

const set =
  (name: string, reply: (added: number) => Reply): Run =>
  async (context, [key, ...args]) => {
    if (args.length === 0 || args.length % 2 !== 0)
      throw new RedisError(`ERR wrong number of arguments for '${name}' command`)
    return edit(context, key, fields => {
      const before = fields.size
      for (let i = 0; i < args.length; i += 2) fields.set(fieldOf(args[i]), args[i + 1]!)
      return { result: reply(fields.size - before), isChanged: true }
    })
  }

const setMissing: Run = (context, [key, field, value]) =>
  edit(context, key, fields => {
    const isMissing = !fields.has(fieldOf(field))
    if (isMissing) fields.set(fieldOf(field), value!)
    return { result: isMissing ? 1 : 0, isChanged: isMissing }
  })

const remove: Run = (context, [key, ...names]) =>
  edit(context, key, fields => {
    const removed = names.filter(name => fields.delete(fieldOf(name))).length
    return { result: removed, isChanged: removed > 0 }
  })

/** `sum` returns the new text of the field. */
const add =
  (sum: (before: string, by: string) => string, isNumber: boolean): Run =>
  (context, [key, field, by]) =>
    edit(context, key, fields => {
      const before = fields.get(fieldOf(field))
      const text = sum(before === undefined ? '0' : Buffer.from(before).toString(), by!.toString())
      fields.set(fieldOf(field), utf8(text))
      return { result: isNumber ? BigInt(text) : text, isChanged: true }
    })

function integerSum(before: string, by: string): string {
  const amount = integerOf(by)
  if (!/^-?\d+$/.test(before)) throw new RedisError('ERR hash value is not an integer')
  const sum = integerOf(before) + amount
  if (!inRange(sum)) throw new RedisError('ERR increment or decrement would overflow')
  return `${sum}`
}

function hashFloatSum(before: string, by: string): string {
  if (before.trim() === '' || Number.isNaN(Number(before)))
    throw new RedisError('ERR hash value is not a float')
  if (/^[+-]?inf/i.test(by)) throw new RedisError('ERR value is NaN or Infinity')
  return floatSum(before, by)
}

/** Returns all fields at once, because a hash has at most 1 MB. */
const scan: Run = async (context, [key, cursor, ...args]) => {
  if (!/^\d{1,20}$/.test(cursor!.toString())) throw new RedisError('ERR invalid cursor')
  let pattern = '*'
  for (let i = 0; i < args.length; i += 2) {
    const name = args[i]!.toString().toLowerCase()
    const value = args[i + 1]?.toString('latin1')
    if (value === undefined || !/^(match|count)$/.test(name)) throw syntaxError()
    if (name === 'match') pattern = value
    else if (integerOf(value) < 1n) throw syntaxError()
  }
  const glob = globOf(pattern)
  const found = [...(await read(context, key))].filter(([field]) => glob(field))
  return ['0', found.flatMap(([field, value]) => [bytesOf(field), value])]
}

function shuffled<Item>(items: readonly Item[], random: () => number): Item[] {
  return items
    .map(item => ({ item, place: random() }))
    .sort((a, b) => a.place - b.place)
    .map(({ item }) => item)
}

/** With a negative count, fields may repeat. */
const pickRandom: Run = async (context, [key, count, ...options]) => {
  const isWithValues = options.length === 1 && /^withvalues$/i.test(options[0]!.toString())
  if (options.length > 0 && !isWithValues) throw syntaxError()
  const wanted = count === undefined ? 1 : Number(integerOf(count.toString()))
  if (wanted < -randomMax) throw new RedisError('ERR value is out of range')
  const fields = [...(await read(context, key))].map(([field, value]) => [bytesOf(field), value] as const)
  const pick = () => fields[Math.floor(context.random() * fields.length)]
  if (count === undefined) return pick()?.[0] ?? null
  const entries =
    wanted >= 0
      ? shuffled(fields, context.random).slice(0, wanted)
      : fields.length === 0
        ? []
        : Array.from({ length: -wanted }, () => pick()!)
  return isWithValues ? { rows: entries } : entries.map(([field]) => field)
}

/** Makes a command that only reads the fields. */
const look =
  (result: (fields: ReadonlyFields, names: readonly Buffer[]) => Reply): Run =>
  async (context, [key, ...names]) =>
    result(await read(context, key), names)

export const hashCommands: readonly CommandRow[] = [
  ['hget', 3, look((fields, [name]) => fields.get(fieldOf(name)) ?? null)],
  ['hmget', -3, look((fields, names) => names.map(name => fields.get(fieldOf(name)) ?? null))],
  ['hgetall', 2, look(fields => ({ pairs: [...fields].map(([field, value]) => [bytesOf(field), value]) }))],
  ['hkeys', 2, look(fields => [...fields.keys()].map(bytesOf))],
  ['hvals', 2, look(fields => [...fields.values()])],
  ['hlen', 2, look(fields => fields.size)],
  ['hexists', 3, look((fields, [name]) => (fields.has(fieldOf(name)) ? 1 : 0))],
  ['hstrlen', 3, look((fields, [name]) => fields.get(fieldOf(name))?.length ?? 0)],
  ['hscan', -3, scan],
  ['hrandfield', -2, pickRandom],
  ['hset', -4, set('hset', added => added)],
  ['hmset', -4, set('hmset', () => ({ status: 'OK' }))],
  ['hsetnx', 4, setMissing],
  ['hdel', -3, remove],
  ['hincrby', 4, add(integerSum, true)],
  ['hincrbyfloat', 4, add(hashFloatSum, false)],
]
