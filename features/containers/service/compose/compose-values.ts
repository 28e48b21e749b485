// The forms in which Compose files write values.

import { isObject } from '../../../../base/is-object.ts'

export type ComposeObject = Readonly<Record<string, unknown>>

/** Converts numbers and booleans to strings too. */
export function textOf(value: unknown): string | undefined {
  return ['string', 'number', 'boolean'].includes(typeof value) ? `${value}` : undefined
}

/** Returns undefined unless the value is a list of strings. */
export function listOf(value: unknown): string[] | undefined {
  const texts = Array.isArray(value) ? value.map(textOf) : undefined
  return texts?.every(text => text !== undefined) ? texts : undefined
}

/** Accepts one value, or a list of values. */
export function entriesOf(value: unknown): unknown[] {
  return value === undefined || value === null ? [] : [value].flat()
}

export function tableOf(value: unknown): ComposeObject {
  return isObject(value) ? value : {}
}

/** Also accepts a boolean as a string, which interpolation produces. */
export function isOn(value: unknown): boolean {
  return /^(true|yes|on|y)$/i.test(`${value}`)
}

/** Accepts a map, or a list of `NAME=VALUE`. A name without a value takes it from `variables`, or is left out. */
export function pairsOf(
  value: unknown,
  variables: ReadonlyMap<string, string>,
): Map<string, string | undefined> {
  const pairs = isObject(value)
    ? Object.entries(value).map(([name, text]) => [name, textOf(text)] as const)
    : entriesOf(value).map(entry => `${entry}`.split(/=(.*)/s))
  return new Map(pairs.map(([name, text]) => [name!, text ?? variables.get(name!)]))
}

export function definedPairs(pairs: Iterable<readonly [string, string | undefined]>): Record<string, string> {
  return Object.fromEntries([...new Map(pairs)].filter(([, text]) => text !== undefined)) as Record<
    string,
    string
  >
}

/**
 * Splits a command as Compose does it. Unlike in a shell and in shlex, a backslash escapes any character within double
 * quotes, and `\n` is a line break. Returns undefined if a quote is not closed.
 */
export function wordsOf(text: string): string[] | undefined {
  const words: string[] = []
  let word: string | undefined
  let quote = ''
  for (let at = 0; at < text.length; at++) {
    const one = text[at]!
    if (one === '\\' && quote !== "'") word = (word ?? '') + unescaped(text[++at] ?? '')
    else if (quote === '' ? `"'`.includes(one) : one === quote) [word, quote] = [word ?? '', quote ? '' : one]
    else if (quote !== '' || !/\s/.test(one)) word = (word ?? '') + one
    else if (word !== undefined) {
      words.push(word)
      word = undefined
    }
  }
  return quote === '' ? words.concat(word ?? []) : undefined
}

function unescaped(character: string): string {
  return character === 'n' ? '\n' : character === 't' ? '\t' : character
}

const unitsMs: Readonly<Record<string, number>> = { us: 0.001, ms: 1, s: 1000, m: 60_000, h: 3_600_000 }

/** Accepts durations such as `1m30s`. */
export function durationMs(value: unknown): number | undefined {
  const parts = [...`${value}`.slice(0, 40).matchAll(/(\d+(?:\.\d+)?)(us|ms|s|m|h)/gy)]
  if (parts.map(([all]) => all).join('') !== value) return undefined
  return Math.round(parts.reduce((sum, [, amount, unit]) => sum + Number(amount) * unitsMs[unit!]!, 0))
}

const units: Readonly<Record<string, number>> = { b: 1, k: 1024, m: 1024 ** 2, g: 1024 ** 3, t: 1024 ** 4 }

/** Accepts `256m`, `1g` or a number of bytes. */
export function sizeBytes(value: unknown): number | undefined {
  const [, amount, unit = 'b'] = /^(\d+(?:\.\d+)?)\s*([bkmgt]?)i?b?$/i.exec(`${value}`) ?? []
  if (amount === undefined) return undefined
  return Math.round(Number(amount) * units[(unit || 'b').toLowerCase()]!)
}
