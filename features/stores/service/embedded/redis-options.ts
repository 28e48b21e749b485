// The options of SET, GETEX and EXPIRE, and the errors of Redis for wrong ones.

/** The message begins with the code of the error, such as ERR. */
export class RedisError extends Error {}

export const syntaxError = (): RedisError => new RedisError('ERR syntax error')
export const notInteger = (): RedisError => new RedisError('ERR value is not an integer or out of range')

const patternCharactersMax = 1024
const int64Max = 2n ** 63n - 1n

/** Parses as strictly as Redis does: 64 bits, and no spaces, plus sign or leading zeros. */
export function integerOf(text: string): bigint {
  if (!/^(0|-?[1-9]\d{0,18})$/.test(text)) throw notInteger()
  const value = BigInt(text)
  return inRange(value) ? value : fail(notInteger())
}

export function inRange(value: bigint): boolean {
  return value <= int64Max && value >= -int64Max - 1n
}

function fail(error: Error): never {
  throw error
}

/** Refuses spaces, and accepts infinity. */
function floatOf(text: string): number {
  const value = /^[+-]?inf(inity)?$/i.test(text)
    ? Number(`${text[0] === '-' ? '-' : ''}Infinity`)
    : Number(text)
  if (!/^\S+$/.test(text) || Number.isNaN(value)) throw new RedisError('ERR value is not a valid float')
  return value
}

export function floatSum(before: string, by: string): string {
  const sum = floatOf(before) + floatOf(by)
  if (!Number.isFinite(sum)) throw new RedisError('ERR increment would produce NaN or Infinity')
  // Digits beyond the precision of a double are noise: 0.1 + 0.2 is 0.3.
  return `${Number(Number(sum.toFixed(15)).toPrecision(15))}`
}

/** Converts seconds or milliseconds, from now or since the epoch, to a point in time. */
export function timeOf(unit: string, text: string, now: number, command: string): number {
  const amount = integerOf(text)
  const ms = /^p/i.test(unit) ? amount : amount * 1000n
  const at = /at$/i.test(unit) ? ms : ms + BigInt(Math.floor(now))
  if (!inRange(ms) || !inRange(at)) throw new RedisError(`ERR invalid expire time in '${command}' command`)
  return Number(at)
}

/** Works like `timeOf`, but refuses an amount that is not positive. */
export function expiryOf(unit: string, text: string, now: number, command: string): number {
  if (integerOf(text) <= 0n) throw new RedisError(`ERR invalid expire time in '${command}' command`)
  return timeOf(unit, text, now, command)
}

/** Parses the options of EXPIRE. The result says whether a key that expires at `before` may get the time `at`. */
export function parseCondition(args: readonly string[]): (before: number | undefined, at: number) => boolean {
  const options = new Set(args.map(arg => arg.toLowerCase()))
  for (const [i, option] of [...options].entries())
    if (!/^(nx|xx|gt|lt)$/.test(option)) throw new RedisError(`ERR Unsupported option ${args[i]}`)
  const [nx, xx, gt, lt] = ['nx', 'xx', 'gt', 'lt'].map(option => options.has(option))
  if (nx && options.size > 1)
    throw new RedisError('ERR NX and XX, GT or LT options at the same time are not compatible')
  if (gt && lt) throw new RedisError('ERR GT and LT options at the same time are not compatible')
  return (before, at) => {
    if (nx) return before === undefined
    if (xx && before === undefined) return false
    // A key without an expiry counts as having an infinite TTL.
    return gt ? before !== undefined && at > before : !lt || before === undefined || at < before
  }
}

export interface SetOptions {
  readonly expiresAt: number | 'keep' | undefined
  /** Sets only missing keys (`nx`) or only existing ones (`xx`). */
  readonly only: 'nx' | 'xx' | undefined
  readonly returnsOld: boolean
}

export function parseSetOptions(args: readonly string[], now: number): SetOptions {
  let expiresAt: SetOptions['expiresAt']
  let only: SetOptions['only']
  let returnsOld = false
  for (let i = 0; i < args.length; i++) {
    const arg = args[i]!.toLowerCase()
    if (arg === 'get') returnsOld = true
    else if (arg === 'nx' || arg === 'xx') {
      if (only !== undefined && only !== arg) throw syntaxError()
      only = arg
    } else if (expiresAt !== undefined) throw syntaxError()
    else if (arg === 'keepttl') expiresAt = 'keep'
    else if (/^(ex|px|exat|pxat)$/.test(arg) && i + 1 < args.length)
      expiresAt = expiryOf(arg, args[++i]!, now, 'set')
    else throw syntaxError()
  }
  return { expiresAt, only, returnsOld }
}

/**
 * Redis' patterns: `*`, `?`, `[a-c]`, `[^a]` and `\` for the character itself. Not a regular expression, because some
 * patterns would take one forever.
 */
export function globOf(pattern: string): (text: string) => boolean {
  if (pattern.length > patternCharactersMax) throw new RedisError('ERR the pattern is too long')
  const tokens = [...pattern.matchAll(/\\([\s\S])|\[(\^?)((?:\\[\s\S]|[^\]\\])*)\]|([\s\S])/g)].map(
    ([, escaped, not, set, plain]): '*' | ((character: string) => boolean) => {
      if (set !== undefined) {
        const isIn = setOf(set)
        return character => isIn(character) !== (not === '^')
      }
      if (plain === '*') return '*'
      return plain === '?' ? () => true : character => character === (escaped ?? plain)
    },
  )
  return text => matches(tokens, text)
}

/** Parses the characters between square brackets. */
function setOf(set: string): (character: string) => boolean {
  const ranges = [...set.matchAll(/\\?([\s\S])(?:-\\?([\s\S]))?/g)].map(([, from, to = from!]) =>
    from! <= to ? [from!, to] : [to, from!],
  )
  return character => ranges.some(([from, to]) => character >= from! && character <= to!)
}

/** After a mismatch only the last star can take more, so the time is at most pattern times text. */
function matches(tokens: readonly ('*' | ((character: string) => boolean))[], text: string): boolean {
  let token = 0
  let at = 0
  let star = -1
  let starAt = 0
  while (at < text.length) {
    const current = tokens[token]
    if (current === '*') [star, starAt] = [token++, at]
    else if (current?.(text[at]!)) [token, at] = [token + 1, at + 1]
    else if (star < 0) return false
    else [token, at] = [star + 1, ++starAt]
  }
  return tokens.slice(token).every(rest => rest === '*')
}

/** Returns the text that all keys of a pattern begin with. */
export function prefixOf(pattern: string): string {
  return /^[^*?[\\]*/.exec(pattern)![0]
}
