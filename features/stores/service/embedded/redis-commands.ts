// The commands of Redis for strings, counters and expiry, over the values of one site. What is missing is refused as
// Redis refuses unknown commands.

import { utf8 } from '../../../../base/bytes.ts'
import type { StoredValue } from '../../../../services/key-value/value-store.ts'
import type { Reply } from '../redis-protocol.ts'
import { bitCommands } from './redis-bits.ts'
import { hashCommands } from './redis-hashes.ts'
import {
  expiryOf,
  floatSum,
  globOf,
  inRange,
  integerOf,
  parseCondition,
  parseSetOptions,
  prefixOf,
  RedisError,
  syntaxError,
  timeOf,
} from './redis-options.ts'
import {
  type Command,
  type CommandContext,
  type CommandRow,
  change,
  keyOf,
  plain,
  type Run,
  textOf,
  tooLong,
  typeOf,
  valueBytesMax,
} from './redis-values.ts'

const ok = { status: 'OK' }
const scanCount = 10
const keysMax = 10_000

const textsOf = (args: readonly Buffer[]): string[] => args.map(arg => arg.toString())

const get: Run = async ({ values, site }, [key]) => textOf(await values.get(site, keyOf(key))) ?? null

const set: Run = async (context, [key, value, ...options]) => {
  const { expiresAt, only, returnsOld } = parseSetOptions(textsOf(options), context.now())
  return change(context, key, current => {
    const isAllowed = only === undefined || (only === 'xx') === (current !== undefined)
    const expiry = expiresAt === 'keep' ? current?.expiresAt : expiresAt
    const next = isAllowed ? { value: value!, metadata: undefined, expiresAt: expiry } : undefined
    return [next, returnsOld ? (textOf(current) ?? null) : isAllowed ? ok : null]
  })
}

const add = (context: CommandContext, key: Buffer | undefined, by: bigint): Promise<Reply> =>
  change(context, key, current => {
    const sum = integerOf(Buffer.from(textOf(current) ?? utf8('0')).toString()) + by
    if (!inRange(sum)) throw new RedisError('ERR increment or decrement would overflow')
    return [{ ...plain, ...current, value: utf8(`${sum}`) }, sum]
  })

const addFloat: Run = (context, [key, by]) =>
  change(context, key, current => {
    const before = Buffer.from(textOf(current) ?? utf8('0')).toString()
    const text = floatSum(before, by!.toString())
    return [{ ...plain, ...current, value: utf8(text) }, text]
  })

const remove: Run = async (context, keys) => {
  const found = await Promise.all(
    keys.map(key =>
      change(context, key, current => [current && { ...plain, value: undefined }, current ? 1 : 0]),
    ),
  )
  return found.reduce((sum, one) => sum + one, 0)
}

/** `unit` is an option of SET, such as `ex`. */
const expire =
  (unit: string, name: string): Run =>
  async (context, [key, amount, ...options]) => {
    const isMet = parseCondition(textsOf(options))
    const at = timeOf(unit, amount!.toString(), context.now(), name)
    return change(context, key, current => {
      if (current === undefined || !isMet(current.expiresAt, at)) return [undefined, 0]
      const isOver = at <= context.now()
      return [
        isOver ? { ...plain, value: undefined } : { ...current, value: current.value, expiresAt: at },
        1,
      ]
    })
  }

const timeLeft =
  (unitMs: number, isPoint = false): Run =>
  async ({ values, site, now }, [key]) => {
    const found = await values.get(site, keyOf(key))
    if (found === undefined) return -2
    if (found.expiresAt === undefined) return -1
    const ms = isPoint ? found.expiresAt : found.expiresAt - now()
    return isPoint ? Math.floor(ms / unitMs) : Math.round(ms / unitMs)
  }

async function listKeys({ values, site }: CommandContext, pattern: string): Promise<string[]> {
  const glob = globOf(pattern)
  const found: string[] = []
  for (let after: string | undefined = ''; after !== undefined;) {
    const page = await values.list(site, { prefix: prefixOf(pattern), after, countMax: 1000 })
    found.push(...page.keys.map(({ key }) => key).filter(key => glob(key)))
    if (found.length > keysMax) throw new RedisError(`ERR more than ${keysMax} keys: use SCAN`)
    after = page.next
  }
  return found
}

/** Removes the keys of this site only. */
const removeAll: Run = async ({ values, site }, [mode]) => {
  if (mode !== undefined && !/^(a?sync)$/i.test(mode.toString())) throw syntaxError()
  for (let after: string | undefined = ''; after !== undefined;) {
    const page = await values.list(site, { prefix: '', after, countMax: 1000 })
    for (const { key } of page.keys) await values.delete(site, key)
    after = page.next
  }
  return ok
}

const scan: Run = async (context, [cursor, ...args]) => {
  const text = cursor!.toString()
  if (!/^\d{1,20}$/.test(text)) throw new RedisError('ERR invalid cursor')
  let pattern = '*'
  let count = scanCount
  let type = 'any'
  for (let i = 0; i < args.length; i += 2) {
    const name = args[i]!.toString().toLowerCase()
    const value = args[i + 1]?.toString()
    if (value === undefined) throw syntaxError()
    if (name === 'match') pattern = value
    else if (name === 'type') type = value.toLowerCase()
    else if (name === 'count') count = Math.min(1000, Number(integerOf(value)))
    else throw syntaxError()
  }
  if (count < 1) throw syntaxError()
  const after = text === '0' ? '' : context.afterOf(text)
  if (after === undefined) return ['0', []]
  const page = await context.values.list(context.site, { prefix: prefixOf(pattern), after, countMax: count })
  const glob = globOf(pattern)
  const found = page.keys.filter(one => glob(one.key) && (type === 'any' || type === typeOf(one)))
  const keys = found.map(({ key }) => key)
  return [page.next === undefined ? '0' : `${context.cursorOf(page.next)}`, keys]
}

const getAndExpire: Run = async (context, [key, ...options]) => {
  const [unit, amount] = textsOf(options)
  if (unit === undefined) return get(context, [key!])
  const isPersist = /^persist$/i.test(unit) && options.length === 1
  if (!isPersist && !(/^(ex|px|exat|pxat)$/i.test(unit) && options.length === 2)) throw syntaxError()
  const expiresAt = isPersist ? undefined : expiryOf(unit, amount!, context.now(), 'getex')
  return change(context, key, current => [
    current && { ...current, value: current.value, expiresAt },
    textOf(current) ?? null,
  ])
}

const setAll: Run = async (context, args) => {
  if (args.length % 2 !== 0) throw new RedisError("ERR wrong number of arguments for 'mset' command")
  const pairs = Array.from({ length: args.length / 2 }, (_, i) => [args[2 * i]!, args[2 * i + 1]!])
  // The last one of equal keys wins.
  const last = new Map(pairs.map(pair => [keyOf(pair[0]), pair]))
  await Promise.all([...last.values()].map(pair => set(context, pair)))
  return ok
}

const setFor =
  (unit: string, name: string): Run =>
  async (context, [key, amount, value]) => {
    const expiresAt = expiryOf(unit, amount!.toString(), context.now(), name)
    return change(context, key, () => [{ value: value!, metadata: undefined, expiresAt }, ok])
  }

const append: Run = (context, [key, more]) =>
  change(context, key, current => {
    const value = Buffer.concat([textOf(current) ?? Buffer.alloc(0), more!])
    return [{ ...plain, ...current, value }, value.length]
  })

/** Both ends belong to the range; negative ones count from the end of the value. */
const getRange: Run = async (context, [key, first, last]) => {
  const [from, to] = [integerOf(first!.toString()), integerOf(last!.toString())]
  const value = ((await get(context, [key!])) ?? Buffer.alloc(0)) as Uint8Array
  const size = BigInt(value.length)
  const place = (at: bigint): bigint => (at >= 0n ? at : at + size > 0n ? at + size : 0n)
  if (from < 0n && to < 0n && from > to) return ''
  const end = place(to) >= size ? size : place(to) + 1n
  return place(from) >= end ? '' : value.subarray(Number(place(from)), Number(end))
}

const setRange: Run = async (context, [key, offset, part]) => {
  const at = integerOf(offset!.toString())
  if (at < 0n) throw new RedisError('ERR offset is out of range')
  if (part!.length > 0 && at + BigInt(part!.length) > valueBytesMax) throw tooLong()
  return change(context, key, current => {
    const before = textOf(current) ?? new Uint8Array()
    if (part!.length === 0) return [undefined, before.length]
    const value = new Uint8Array(Math.max(before.length, Number(at) + part!.length))
    value.set(before)
    value.set(part!, Number(at))
    return [{ ...plain, ...current, value }, value.length]
  })
}

/** MGET returns null for a key of another type, and no error. */
async function textOrNull(value: Promise<StoredValue | undefined>): Promise<Reply> {
  const found = await value
  return typeOf(found) === 'string' ? found!.value! : null
}

const countExisting: Run = async ({ values, site }, keys) =>
  (await Promise.all(keys.map(key => values.get(site, keyOf(key))))).filter(Boolean).length

const rows: readonly CommandRow[] = [
  ...hashCommands,
  ...bitCommands,
  ['get', 2, get],
  [
    'mget',
    -2,
    ({ values, site }, keys) => Promise.all(keys.map(key => textOrNull(values.get(site, keyOf(key))))),
  ],
  ['strlen', 2, async (context, key) => ((await get(context, key)) as Uint8Array | null)?.length ?? 0],
  ['exists', -2, countExisting],
  // Every read counts as use.
  ['touch', -2, countExisting],
  ['type', 2, async ({ values, site }, [key]) => ({ status: typeOf(await values.get(site, keyOf(key))) })],
  ['ttl', 2, timeLeft(1000)],
  ['pttl', 2, timeLeft(1)],
  ['expiretime', 2, timeLeft(1000, true)],
  ['pexpiretime', 2, timeLeft(1, true)],
  ['scan', -2, scan],
  ['keys', 2, (context, [pattern]) => listKeys(context, pattern!.toString())],
  ['dbsize', 1, async context => (await listKeys(context, '*')).length],
  ['set', -3, set],
  ['setex', 4, setFor('ex', 'setex')],
  ['psetex', 4, setFor('px', 'psetex')],
  [
    'setnx',
    3,
    async (context, args) => ((await set(context, [...args, Buffer.from('nx')])) === null ? 0 : 1),
  ],
  ['mset', -3, setAll],
  ['getset', 3, (context, args) => set(context, [...args, Buffer.from('get')])],
  ['getex', -2, getAndExpire],
  [
    'getdel',
    2,
    (context, [key]) =>
      change(context, key, now => [now && { ...plain, value: undefined }, textOf(now) ?? null]),
  ],
  ['append', 3, append],
  ['getrange', 4, getRange],
  ['substr', 4, getRange],
  ['setrange', 4, setRange],
  ['incr', 2, (context, [key]) => add(context, key, 1n)],
  ['decr', 2, (context, [key]) => add(context, key, -1n)],
  ['incrby', 3, async (context, [key, by]) => add(context, key, integerOf(by!.toString()))],
  ['decrby', 3, async (context, [key, by]) => add(context, key, -integerOf(by!.toString()))],
  ['incrbyfloat', 3, addFloat],
  ['del', -2, remove],
  ['unlink', -2, remove],
  ['flushdb', -1, removeAll],
  ['flushall', -1, removeAll],
  ['expire', -3, expire('ex', 'expire')],
  ['pexpire', -3, expire('px', 'pexpire')],
  ['expireat', -3, expire('exat', 'expireat')],
  ['pexpireat', -3, expire('pxat', 'pexpireat')],
  [
    'persist',
    2,
    (context, [key]) =>
      change(context, key, now =>
        now?.expiresAt === undefined
          ? [undefined, 0]
          : [{ ...now, value: now.value, expiresAt: undefined }, 1],
      ),
  ],
]

export const commands: ReadonlyMap<string, Command> = new Map(
  rows.map(([name, arity, run]) => [name, { arity, run }]),
)
